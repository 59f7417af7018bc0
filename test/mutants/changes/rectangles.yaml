# Faults that each remove one rule on which the wall clearance of rectangular rovers rests.
the gate ignores the rectangle:
  file: safety/gate.py
  old: 'share *= self._passage.share(share * forward, share * yaw_rate)'
  new: 'pass'
  origin: docs/specification/guarantees.md
  guarantee: S16
the gate forgets its commands:
  file: safety/gate.py
  old: 'self._passage.momentum.note(share * linear[0], share * yaw_rate)'
  new: 'pass'
  origin: docs/specification/guarantees.md
  guarantee: S16
the shield's gate has no rectangle:
  file: safety/shield.py
  old: 'CommandGate(config, self.filter.passage,'
  new: 'CommandGate(config, None,'
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores the command timeout:
  file: safety/body/momentum.py
  old: 'period + vehicle.silence'
  new: 'period'
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores braking:
  file: safety/body/momentum.py
  old: ' + self._vehicle.stopping(fastest)'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores the age of the odometry:
  file: safety/body/momentum.py
  old: 'self._age * fastest + '
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores the arcs between its headings:
  file: safety/body/shape.py
  old: 'sagitta + HEADING_ERROR * way'
  new: 'HEADING_ERROR * way'
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores reversing:
  file: safety/body/shape.py
  old: ' - travel.backward * fan'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores the heading error:
  file: safety/body/shape.py
  old: 'HEADING_ERROR * self.radius + SLIP'
  new: 'SLIP'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores the position error:
  file: safety/body/shape.py
  old: 'self.sway + vehicle.uncertainty'
  new: 'self.sway'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores odometry noise:
  file: safety/body/rule.py
  old: 'margin + NOISE'
  new: 'margin'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle drives onto unseen floor:
  file: safety/body/rule.py
  old: 'not floor.contains(hull, margin)'
  new: 'False'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores new returns:
  file: safety/body/rule.py
  old: 'return SCAN  # it may'
  new: 'pass  # it may'
  origin: docs/specification/guarantees.md
  guarantee: S16
the seen floor ignores the scanner's error:
  file: safety/body/floor.py
  old: 'else None), model.error)'
  new: 'else None), 0.0)'
  origin: docs/specification/guarantees.md
  guarantee: S16
passage mode ends without room:
  file: safety/body/rule.py
  old: ' and self._has_room(segment, clearance):'
  new: ':'
  origin: docs/specification/guarantees.md
  guarantee: S16
passage mode ends beside unseen floor:
  file: safety/body/rule.py
  old: 'floor.contains(segment, needed)'
  new: 'True'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle presumes its circle free in a door:
  file: safety/body/rule.py
  old: 'if self._is_placed and not'
  new: 'if False and not'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle believes a pose that has jumped:
  file: robot/tracking/tracking.py
  old: 'if pose is not None and body.off is None:'
  new: 'if pose is not None:'
  origin: docs/specification/guarantees.md
  guarantee: S16
the tick sends a command that the gate has not recorded:
  file: robot/agent.py
  old: 'gate.let_through('
  new: 'gate.share('
  origin: docs/specification/guarantees.md
  guarantee: S16
