# Faults in the announced planes.
a robot ignores its own planes:
  file: safety/plane_rule.py
  old: 'for plane, robot in self._binding:'
  new: 'for plane, robot in self._binding[:0]:'
  origin: docs/specification/collisions.md
  guarantee: S2
a new announcement ends the earlier planes:
  file: safety/plane_rule.py
  old: "        self.newest = []\n"
  new: "        self.newest = self._binding = []\n        self.newest = []\n"
  origin: docs/specification/collisions.md
  guarantee: S2
a plane is kept without the command timeout:
  file: safety/plane_rule.py
  old: max(self._gain, 1.0 / (self._period * float(plane.until - self._tick)))
  new: 1.0 / self._period
  origin: docs/specification/collisions.md
  guarantee: S2
a plane may cut the segment:
  file: safety/plane_rule.py
  old: max(proposed.offset, committed)
  new: proposed.offset
  origin: docs/specification/collisions.md
  guarantee: S2
a plane may cut the way of the last command:
  file: safety/plane_rule.py
  old: ' + coasting)'
  new: ')'
  origin: docs/specification/collisions.md
  guarantee: S2
a restarted robot does not wait for its planes:
  file: safety/plane_rule.py
  old: 'if boot > 0:'
  new: 'if False:'
  origin: docs/specification/collisions.md
  guarantee: S2
a plane counts after its end:
  file: safety/heard_planes.py
  old: self._until[robot] >= until and
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
a plane need not outlast the command timeout:
  file: safety/neighbour_rule.py
  old: tick + self._command_ticks
  new: tick + 1
  origin: docs/specification/collisions.md
  guarantee: S2
a plane certifies a segment that is too near:
  file: safety/neighbour_rule.py
  old: 'if plane.hindmost(here) >= nearest:'
  new: "if (nearest := min(nearest, plane.hindmost(here))) < math.inf:"
  origin: docs/specification/collisions.md
  guarantee: S2
a plane counts although its robot was placed beyond it:
  file: safety/neighbour_rule.py
  old: max(plane.offset, plane.foremost(places.span(robot).other) + places.rounding[robot])
  new: plane.offset
  origin: docs/specification/collisions.md
  guarantee: S2
the offset of a plane is rounded down:
  file: safety/plane_notes.py
  old: math.ceil(1000.0 * ahead)
  new: math.floor(1000.0 * ahead)
  origin: docs/specification/frames.md
  guarantee: S2
unacknowledged travel ignores announced planes:
  file: safety/travel.py
  old: float(max(planes_end - tick, 0))
  new: '0.0'
  origin: docs/specification/collisions.md
  guarantee: S2
a rover that passes closely keeps its full speed:
  file: safety/wall_margin.py
  old: ', width, self.greatest_extra)'
  new: ', width)'
  origin: docs/specification/collisions.md
  guarantee: S2
a relief counts before the tracking error has decayed:
  file: safety/close_passing.py
  old: min(self._most, margin.widest - margin.needed) if
  new: self._most if
  origin: docs/specification/collisions.md
  guarantee: S2
a rover speeds up beside another:
  file: safety/close_passing.py
  old: ' and self._is_clear()'
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
a rover takes back a relief that it has announced:
  file: safety/close_passing.py
  old: ' and vehicle.tick >= self._planes.relief_until'
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
a relief counts beside a drone:
  file: safety/margins.py
  old: ' and not (me.flies or peer.flies):'
  new: ':'
  origin: docs/specification/collisions.md
  guarantee: S2
the gate ignores a lane border:
  file: safety/rules/rovers/border_rule.py
  old: 'self._lack(self.own, each * linear[0], each * yaw_rate) <= 0.0'
  new: 'True'
  origin: docs/specification/collisions.md
  guarantee: S2
a rover adopts a border that its body crosses:
  file: safety/rules/rovers/border_rule.py
  old: ' and self._lack(wanted, 0.0, 0.0) <= -_SPARE'
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
any announced border certifies:
  file: safety/rules/rovers/border_rule.py
  old: 'border.mirrored == self.own'
  new: 'self.own is not None'
  origin: docs/specification/collisions.md
  guarantee: S2
a border need not outlast the command timeout:
  file: safety/rules/rovers/border_rule.py
  old: 'until >= self._neighbours.command_end and '
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
a border ends before its announcement:
  file: safety/rules/rovers/border_rule.py
  old: 'self._tick >= self.announced_until and '
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
a border ends beside another rover:
  file: safety/rules/rovers/border_rule.py
  old: ' and all(map(self._neighbours.is_separated, self._peers.placed))'
  new: ''
  origin: docs/specification/collisions.md
  guarantee: S2
a restarted rover does not wait for its border:
  file: safety/rules/rovers/border_rule.py
  old: 'self._tick < self._planes.forgotten_until'
  new: 'False'
  origin: docs/specification/collisions.md
  guarantee: S2
a lost region is shrunk beside a border:
  file: safety/peer_table.py
  old: 'if self.margins.has_border:'
  new: 'if False:'
  origin: docs/specification/collisions.md
  guarantee: S2
