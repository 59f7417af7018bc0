# Faults that each remove one rule on which the guarantees for zones rest.
the gate ignores speed limits:
  file: safety/rules/rovers/speed_limits.py
  old: return allowed / fastest if share * fastest > allowed * (1.0 + ROUNDING_SHARE) else share
  new: return share
  origin: docs/specification/zones.md
  guarantee: S17
a speed limit allows for no braking:
  file: safety/rules/rovers/speed_limits.py
  old: vehicle.lag * speed + vehicle.stopping(speed) - vehicle.stopping(limit)
  new: '0.0'
  origin: docs/specification/zones.md
  guarantee: S17
a speed limit forgets the command timeout:
  file: safety/rules/rovers/speed_limits.py
  old: period + vehicle.silence
  new: period
  origin: docs/specification/zones.md
  guarantee: S17
a speed limit applies to the centre:
  file: safety/rules/rovers/zones.py
  old: .measure(centre, False) - self._clearance
  new: .measure(centre, False)
  origin: docs/specification/zones.md
  guarantee: S17
a full zone is no wall:
  file: safety/rules/rovers/zones.py
  old: self.zones[zone].capacity > 0 and zone not in self.permitted
  new: 'False'
  origin: docs/specification/zones.md
  guarantee: S18
a closed zone is no wall:
  file: safety/rules/rovers/zones.py
  old: 'zone in self.closed or '
  new: ''
  origin: docs/specification/zones.md
  guarantee: S18
a robot turns in a shut door:
  file: safety/rules/rovers/zones.py
  old: return not self._doors <= self.permitted
  new: return False
  origin: docs/specification/zones.md
  guarantee: S18
a lease opens a door:
  file: systems/zones/access.py
  old: ' if zone not in self._door_of or doors.is_open(self._door_of[zone])]'
  new: ']'
  origin: docs/specification/zones.md
  guarantee: S18
a door closes on its holder:
  file: systems/zones/access.py
  old: door in is_in or is_due
  new: is_due
  origin: docs/specification/zones.md
  guarantee: S18
a door is confirmed for ever:
  file: systems/zones/doors.py
  old: self.tick - request.answered < CONFIRMED_S * self._rate
  new: 'True'
  origin: docs/specification/zones.md
  guarantee: S18
any answer opens a door:
  file: systems/zones/doors.py
  old: request.action.key == result.key
  new: 'True'
  origin: docs/specification/zones.md
  guarantee: S18
an expired lease admits to a zone:
  file: systems/zones/access.py
  old: if leases.is_valid(zone)]
  new: if leases.is_granted(zone)]
  origin: docs/specification/zones.md
  guarantee: S18
the leader reclaims from a robot inside:
  file: systems/zones/leases.py
  old: return all(self._is_outside(each, robot) for each in self._indices.get(zone, ()))
  new: return True
  origin: docs/specification/zones.md
  guarantee: S18
a silent holder is where it was last heard:
  file: systems/zones/leases.py
  old: ' + places.rho[robot] + _BEYOND'
  new: ' + _BEYOND'
  origin: docs/specification/zones.md
  guarantee: S18
a freed robot stays absent after a sign of life:
  file: robot/admission/taken_out.py
  old: ' if tick > neighbours.lease.last[robot]}'
  new: ' if tick >= 0}'
  origin: docs/specification/trust.md
a dock behind a jammed door counts as free:
  file: systems/charging/charging_task.py
  old: if way.is_closed}
  new: if False}
  origin: docs/specification/agreement.md
a robot gives up a door in a dead spot:
  file: systems/zones/coverage.py
  old: self.kept[zone] = context.tick
  new: pass
  origin: docs/specification/zones.md
a speed limit expects no turn:
  file: safety/rules/rovers/speed_limits.py
  old: 'min(bearing - travel.left, math.tau - bearing - travel.right)'
  new: 'min(bearing, math.tau - bearing)'
  origin: docs/specification/zones.md
  guarantee: S17
a speed limit forgets the last commands:
  file: safety/rules/rovers/speed_limits.py
  old: self._bound.note(share * self._vehicle
  new: (share * self._vehicle
  origin: docs/specification/zones.md
  guarantee: S17
a braking vehicle may turn towards a zone:
  file: safety/rules/rovers/speed_limits.py
  old: 'if allowed == 0.0:'
  new: 'if False:'
  origin: docs/specification/zones.md
  guarantee: S17
an external controller may drive against a lane:
  file: systems/zones/component.py
  old: ' and not intents.controller.follows_path'
  new: ''
  origin: docs/specification/nav2.md
