# Faults that each remove one rule on which the separation by scanners rests.
teammates count as stationary obstacles:
  file: safety/rules/rovers/teammate_rule.py
  old: return limit / speed if share * speed > limit else share
  new: return share
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot takes the whole gap:
  file: safety/rules/rovers/teammate_rule.py
  old: 'path.fastest_command(ahead)'
  new: 'path.fastest_command(gap - recent)'
  origin: docs/specification/dead-spots.md
  guarantee: S19
no teammate hides in a shadow:
  file: safety/rules/rovers/teammates/hiding_places.py
  old: 'max(distance, behind_edge)'
  new: '(max(distance, behind_edge) if is_in_sight else math.inf)'
  origin: docs/specification/dead-spots.md
  guarantee: S19
the path before a scan does not count:
  file: safety/rules/rovers/teammate_rule.py
  old: 'path.since(time - window)'
  new: '0.0'
  origin: docs/specification/dead-spots.md
  guarantee: S19
the path ignores the command timeout:
  file: safety/rules/rovers/teammates/path_length.py
  old: 'period + vehicle.silence'
  new: 'period'
  origin: docs/specification/dead-spots.md
  guarantee: S19
the path ignores commands:
  file: safety/rules/rovers/teammate_rule.py
  old: self.path.note(share * linear[0])
  new: pass
  origin: docs/specification/dead-spots.md
  guarantee: S19
a scan of any age allows a command:
  file: safety/rules/rovers/teammate_rule.py
  old: '<= oldest_sweep(vehicle)'
  new: '<= math.inf'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot off the floor moves:
  file: safety/rules/rovers/teammate_rule.py
  old: 'elif not off_floor:'
  new: 'else:'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a run of returns spans any gap:
  file: safety/rules/rovers/teammates/floor.py
  old: '>= GAP - 2.0 * NOISE'
  new: '>= math.inf'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot without its gap keeps its speed:
  file: safety/rules/rovers/teammates/floor.py
  old: '< vehicle.radius + GAP'
  new: '< 0.0'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot pairs without a promise:
  file: safety/rules/rovers/teammates/pairing.py
  old: 'self._promised.get(robot, -math.inf)'
  new: 'tick'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot pairs inside the separation:
  file: safety/rules/rovers/teammates/pairing.py
  old: '(is_apart or robot in self.paired)'
  new: 'True'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a promise ends before the window:
  file: safety/rules/rovers/teammates/pairing.py
  old: 'math.ceil(model.window * config.rate)'
  new: '0'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a placed robot moves at once:
  file: safety/rules/rovers/teammates/arrival.py
  old: 'return tick <= self._stands_until'
  new: 'return False'
  origin: docs/specification/dead-spots.md
  guarantee: S19
an invisible teammate goes unnoticed:
  file: safety/rules/rovers/teammates/visibility.py
  old: '>= _MISSES'
  new: '< 0'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot moves unheard for ever:
  file: safety/rules/rovers/teammates/contact.py
  old: 'self._overdue if unheard >= model.unheard else None'
  new: 'None'
  origin: docs/specification/dead-spots.md
  guarantee: S19
the shield's gate has no teammates:
  file: safety/shield.py
  old: CommandGate(config, self.filter.rules)
  new: CommandGate(config, [each for each in self.filter.rules if each.row.name != "TEAMMATES"])
  origin: docs/specification/dead-spots.md
  guarantee: S19
a robot without a quorum ignores one that had shut down:
  file: safety/rules/rovers/teammate_rule.py
  old: 'liveness.is_quorum(heard)'
  new: 'True'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a sweep has no seam:
  file: safety/rules/rovers/teammates/hiding_places.py
  old: '.difference(seam))'
  new: ')'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a placed robot waits for no teammate:
  file: safety/rules/rovers/teammates/arrival.py
  old: 'pairing.is_known_to(robot, self.placed_at)'
  new: 'True'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a promised area needs no quorum:
  file: safety/rules/rovers/teammates/promised_areas.py
  old: 'liveness.lease.is_located(robot, liveness.tick)'
  new: 'True'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a promised area ends without a grant:
  file: safety/rules/rovers/teammates/promised_areas.py
  old: 'self._liveness.lease.is_granted(own.announced + config.max_age + 1)'
  new: 'True'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a promised area outlasts a later sign of life:
  file: safety/rules/rovers/teammates/promised_areas.py
  old: ' or liveness.lease.last[robot] > promise.announced + self._config.max_age'
  new: ''
  origin: docs/specification/dead-spots.md
  guarantee: S19
a restart ends a promised area:
  file: safety/rules/rovers/teammates/promised_areas.py
  old: 'not self._has_begun and self._lasts'
  new: 'False'
  origin: docs/specification/dead-spots.md
  guarantee: S19
a promised area has no east side:
  file: safety/rules/rovers/teammates/promised_areas.py
  old: 'gain * max(area.east - here.x, 0.0)'
  new: '9.0'
  origin: docs/specification/dead-spots.md
  guarantee: S19
