# Faults that each remove one rule on which the clearance of a rover's true body rests.
the gate ignores the rectangle:
  file: safety/rules/rovers/body/check.py
  old: return share * self.share(share * linear[0], share * yaw_rate) if self.is_checking else share
  new: return share
  origin: docs/specification/guarantees.md
  guarantee: S16
the gate forgets its commands:
  file: safety/rules/rovers/body/check.py
  old: self.momentum.note(share * linear[0], share * yaw_rate)
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S16
the shield's gate has no rectangle:
  file: safety/rules/rovers/rule.py
  old: return self.body.let_through(linear, yaw_rate, share)
  new: return share
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores the command timeout:
  file: safety/rules/rovers/body/momentum.py
  old: 'period + vehicle.silence'
  new: 'period'
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores braking:
  file: safety/rules/rovers/body/momentum.py
  old: ' + self._vehicle.stopping(fastest)'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores the age of the odometry:
  file: safety/rules/rovers/body/momentum.py
  old: 'self._age * fastest + '
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores the arcs between its headings:
  file: safety/rules/rovers/body/shape.py
  old: 'sagitta + HEADING_ERROR * way'
  new: 'HEADING_ERROR * way'
  origin: docs/specification/guarantees.md
  guarantee: S16
a sweep ignores reversing:
  file: safety/rules/rovers/body/shape.py
  old: ' - travel.backward * fan'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores the heading error:
  file: safety/rules/rovers/body/shape.py
  old: 'HEADING_ERROR * self.lever + SLIP'
  new: 'SLIP'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores the position error:
  file: safety/rules/rovers/body/shape.py
  old: 'self.sway + vehicle.uncertainty'
  new: 'self.sway'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores odometry noise:
  file: safety/rules/rovers/body/check.py
  old: 'margin + NOISE'
  new: 'margin'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle drives onto unseen floor:
  file: safety/rules/rovers/body/check.py
  old: 'floor.contains(hull, margin, None if station is None else station.apron)'
  new: 'True'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle ignores new returns:
  file: safety/rules/rovers/body/check.py
  old: 'return SCAN  # it may'
  new: 'pass  # it may'
  origin: docs/specification/guarantees.md
  guarantee: S16
the seen floor ignores the scanner's error:
  file: safety/rules/rovers/body/floor.py
  old: 'else None), model.error)'
  new: 'else None), 0.0)'
  origin: docs/specification/guarantees.md
  guarantee: S16
creep mode ends without room:
  file: safety/rules/rovers/body/check.py
  old: ' and self._has_room(own, segment, clearance):'
  new: ':'
  origin: docs/specification/guarantees.md
  guarantee: S16
creep mode ends beside unseen floor:
  file: safety/rules/rovers/body/check.py
  old: 'floor.contains(segment, needed)'
  new: 'True'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle presumes its circle free in a door:
  file: safety/rules/rovers/body/check.py
  old: 'if self._is_placed and not'
  new: 'if False and not'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle believes a pose that has jumped:
  file: safety/rules/rovers/body/check.py
  old: 'self._pose is None or is_off or not'
  new: 'self._pose is None or not'
  origin: docs/specification/guarantees.md
  guarantee: S16
the tick sends a command that the gate has not recorded:
  file: robot/agent.py
  old: 'gate.let_through('
  new: 'gate.share('
  origin: docs/specification/guarantees.md
  guarantee: S16
the gate checks no turn beside what has come near:
  file: safety/rules/rovers/rule.py
  old: body.find_intruders(place)
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S16
a rectangle that keeps its circle ignores what has come near:
  file: safety/rules/rovers/body/check.py
  old: 'SCAN if self._meets(sweep, pose, speed, self._intruders, spare) else None'
  new: 'None'
  origin: docs/specification/guarantees.md
  guarantee: S16
a corridor keeps no margin from scans:
  file: safety/rules/rovers/body/check.py
  old: "        if floor is None:\n            return None\n        margin"
  new: "        if floor is None or station is not None:\n            return None\n        margin"
  origin: docs/specification/guarantees.md
  guarantee: S16
a corridor halves the clearance:
  file: safety/rules/rovers/body/check.py
  old: "        if self.creeps:\n            found"
  new: "        if self.station is not None:\n            spare -= 0.5 * (sweep.beyond + self.shape.margin + self.shape.sway)\n        if self.creeps:\n            found"
  origin: docs/specification/guarantees.md
  guarantee: S16
every mapped wall counts as the station:
  file: safety/rules/rovers/body/check.py
  old: 'walls - self.station.sources'
  new: 'set()'
  origin: docs/specification/guarantees.md
  guarantee: S16
a body may go any way into a station:
  file: safety/rules/rovers/body/check.py
  old: 'return self._label(station.sources)'
  new: 'return None'
  origin: docs/specification/guarantees.md
  guarantee: S16
a disc may come a little nearer in every tick:
  file: safety/rules/rovers/body/check.py
  old: 'return not all(are_behind(gear * (near - position), heading, sweep.travel, error).all() for gear in gears)'
  new: 'return bool((sweep.distances(near) < np.abs(near - position) - self.shape.sway).any())'
  origin: docs/specification/guarantees.md
  guarantee: S16
a disc that is still braking may turn anywhere:
  file: safety/rules/rovers/body/check.py
  old: 'not self.momentum.gears(speed):'
  new: 'speed == 0.0:'
  origin: docs/specification/guarantees.md
  guarantee: S16
an allowance is granted in every tick:
  file: safety/rules/rovers/body/leaving.py
  old: 'if self._limit is None:'
  new: 'if True:'
  origin: docs/specification/guarantees.md
  guarantee: S16
every way out of a corridor recedes from the station:
  file: safety/rules/rovers/body/check.py
  old: 'leaves and station.recedes(sweep, pose, speed, yaw_rate)'
  new: 'leaves'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rover may stray a little farther off the floor in every tick:
  file: safety/rules/rovers/body/check.py
  old: 'min(off + _NO_FARTHER, self._floor_allowance.limit(lambda: off))'
  new: 'off + _NO_FARTHER'
  origin: docs/specification/guarantees.md
  guarantee: S19
commands are forgotten before old odometry shows them:
  file: safety/rules/rovers/body/momentum.py
  old: '(self._settles + age)'
  new: 'self._settles'
  origin: docs/specification/guarantees.md
  guarantee: S16
a rover swings at its station when its way out is blocked:
  file: robot/guidance/steps.py
  old: through.is_close = shield.walls.is_gated
  new: pass
  origin: docs/specification/collisions.md
  guarantee: S16
a teammate is only as wide as it shows:
  file: safety/rules/scans/overhang.py
  old: 'if distance < _NEGLIGIBLE:'
  new: 'if True:'
  origin: docs/specification/guarantees.md
  guarantee: S13
a scanner shows a robot of any height:
  file: safety/rules/scans/overhang.py
  old: ' and is_cut'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S13
a rectangle with a blind sector relies on its scans:
  file: safety/rules/scans/overhang.py
  old: 'vehicle.footprint is None or vehicle.sees_around'
  new: 'True'
  origin: docs/specification/guarantees.md
  guarantee: S13
a wide blind sector counts as a post:
  file: safety/vehicle.py
  old: '_POST = 0.1 '
  new: '_POST = 1.0 '
  origin: docs/specification/guarantees.md
  guarantee: S13
a speed limit ignores the corners:
  file: safety/gate.py
  old: 'if not self._is_round:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S17
the limit of a zone ignores the corners:
  file: safety/rules/rovers/speed_limits.py
  old: fastest = self._vehicle.fastest_point(norm(linear[0], linear[1], linear[2]), yaw_rate)
  new: fastest = norm(linear[0], linear[1], linear[2])
  origin: docs/specification/guarantees.md
  guarantee: S17
corners keep their speed among people:
  file: safety/rules/rovers/rule.py
  old: people.corner_limit(forward, yaw_rate)
  new: math.inf
  origin: docs/specification/guarantees.md
  guarantee: S12
zones ignore reported position errors:
  file: safety/rules/rovers/zones.py
  old: 'self._stated + error'
  new: 'self._stated'
  origin: docs/specification/guarantees.md
  guarantee: S17
a rectangle turns although it has no gap:
  file: safety/rules/rovers/teammate_rule.py
  old: if limit == 0.0 and
  new: if False and
  origin: docs/specification/guarantees.md
  guarantee: S19
a rectangle leaves the floor of its teammates:
  file: safety/rules/rovers/body/check.py
  old: 'return _OFF_FLOOR'
  new: 'return None'
  origin: docs/specification/guarantees.md
  guarantee: S19
teammates expect no rectangle in a passage:
  file: safety/rules/rovers/teammates/floor.py
  old: 'shape.inner == shape.radius)'
  new: 'True)'
  origin: docs/specification/guarantees.md
  guarantee: S19
a robot that was retired by force stays away:
  file: safety/liveness.py
  old: ' and not (seat.forced or seat.pending)'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S19
any program counts as a joystick:
  file: robot/tracking/tracking.py
  old: 'given.tick + self._config.takeover'
  new: 'given.tick + 5'
  origin: docs/specification/guarantees.md
  guarantee: S19
