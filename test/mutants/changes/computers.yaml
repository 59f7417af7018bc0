# Computers, which have no body, treated as robots.
robots avoid the position in a computer's frames:
  file: safety/lost_robots.py
  old: self.floors[robot] = FOR_EVER
  new: pass
  origin: docs/specification/agreement.md
robots wait for a computer's position:
  file: safety/census.py
  old: ' or robot in silent.computers'
  new: ''
  origin: docs/specification/agreement.md
a computer relies on a robot's limited travel:
  file: safety/peer_table.py
  old: 'if self._config.is_computer:'
  new: 'if False:'
  origin: docs/specification/agreement.md
a computer may hide behind a corner:
  file: safety/rules/rovers/teammate_rule.py
  old: '*config.computers, '
  new: ''
  origin: docs/specification/agreement.md
a silent computer may be in a parking area:
  file: robot/admission/membership.py
  old: ' and robot not in config.computers]'
  new: ']'
  origin: docs/specification/agreement.md
a computer may be on a dock:
  file: systems/charging/occupancy.py
  old: or robot in self._config.computers
  new: or False
  origin: docs/specification/agreement.md
a robot keeps the vote of a computer:
  file: systems/shared_log/replacement.py
  old: 'if not ready:'
  new: 'if True:'
  origin: docs/specification/agreement.md
a computer reclaims no zone:
  file: systems/zones/component.py
  old: self.access.leases.context = context
  new: pass
  origin: docs/specification/agreement.md
