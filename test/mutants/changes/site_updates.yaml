# Faults that each remove one rule on which the guarantees for updates of the site rest.
a robot switches to a site that it does not meet:
  file: rovers/site_switch.py
  old: not change.is_met(shield)
  new: 'False'
  origin: docs/specification/site-updates.md
  guarantee: site updates
the shield keeps the old walls:
  file: safety/wall_rule.py
  old: self.space = FreeSpace(self._config.obstacles, self._config.fence)
  new: pass
  origin: docs/specification/site-updates.md
  guarantee: site updates
the gate ignores the speed limits of an update:
  file: safety/shield.py
  old: CommandGate(config, self.filter.rules)
  new: CommandGate(config, list(self.filter.rules))
  origin: docs/specification/site-updates.md
  guarantee: site updates
a robot reports a site that it has not stored:
  file: systems/site_updates/component.py
  old: 'if obeys and following.is_stored:'
  new: 'if obeys:'
  origin: docs/specification/site-updates.md
  guarantee: site updates
a robot reports the joint stage before it obeys both sites:
  file: systems/site_updates/component.py
  old: following.obeys_both and following.is_slow_enough
  new: 'True'
  origin: docs/specification/site-updates.md
  guarantee: site updates
a robot judges its speed by the zones of the old site:
  file: safety/rules/rovers/speed_limits.py
  old: self._is_outdated = True
  new: pass
  origin: docs/specification/site-updates.md
  guarantee: site updates
a robot that meets its first speed limit counts as at rest:
  file: safety/rules/rovers/speed_limits.py
  old: self._bound.note(self._fastest)
  new: pass
  origin: docs/specification/site-updates.md
  guarantee: site updates
new walls do not wait for a robot that drives by its scans:
  file: systems/site_updates/excuses.py
  old: config.teammates is not None and not has_same_floor(old, new)
  new: 'False'
  origin: docs/specification/site-updates.md
  guarantee: site updates
new walls do not wait for a failed robot that is declared away:
  file: systems/site_updates/excuses.py
  old: fleet.is_gone(robot) and not fleet.seats[robot].seated
  new: fleet.is_gone(robot)
  origin: docs/specification/site-updates.md
  guarantee: site updates
a changed zone does not wait for its holder:
  file: systems/site_updates/excuses.py
  old: if zone not in new.zones and zone.name in zones.places
  new: if False
  origin: docs/specification/site-updates.md
  guarantee: site updates
a restart ends the doubt about the site:
  file: systems/site_updates/component.py
  old: self._has_rejoined = self._store.sites.is_doubtful
  new: self._has_rejoined = False
  origin: docs/specification/site-updates.md
  guarantee: site updates
anybody may update the site:
  file: systems/site_updates/machine.py
  old: self.unauthorised(manifest) or self._out_of_turn(manifest)
  new: self._out_of_turn(manifest)
  origin: docs/specification/site-updates.md
  guarantee: site updates
an update opens a parking area with a robot in it:
  file: systems/site_updates/excuses.py
  old: if not config.anywhere or new is None or
  new: if True or
  origin: docs/specification/site-updates.md
  guarantee: site updates
the joint stage ends while a robot may be parked:
  file: systems/site_updates/component.py
  old: (stage is UpdateStage.FETCH and robot not in self._parked)
  new: robot not in self._parked
  origin: docs/specification/site-updates.md
  guarantee: site updates
a new parking area does not wait for a robot that is cut off:
  file: systems/site_updates/excuses.py
  old: 'if opens_parking(new, old):'
  new: 'if False:'
  origin: docs/specification/site-updates.md
  guarantee: site updates
a restarted robot trusts its parking areas:
  file: systems/site_updates/component.py
  old: ' and not may_lack_parking:'
  new: ':'
  origin: docs/specification/site-updates.md
  guarantee: site updates
a robot keeps the walls that block the radio:
  file: rovers/site_extension.py
  old: robot.neighbours.follow_site()
  new: pass
  origin: docs/specification/site-updates.md
  guarantee: site updates
the log forgets old sites:
  file: systems/site_updates/machine.py
  old: 'if announced.forgets:'
  new: 'if True:'
  origin: docs/specification/site-updates.md
  guarantee: site updates
a folder proposes its site again:
  file: systems/site_updates/machine.py
  old: 'if state.proposed.get(proposal.robot) == digest:'
  new: 'if False:'
  origin: docs/specification/site-updates.md
  guarantee: site updates
one folder changes the site:
  file: systems/site_updates/machine.py
  old: '> len(fleet):'
  new: '> 0:'
  origin: docs/specification/site-updates.md
  guarantee: site updates
a replica judges orders by its folder:
  file: systems/operators/order_syntax.py
  old: return not self.fleet.proposers_check_world
  new: return True
  origin: docs/specification/agreement.md
  guarantee: S6
a skipped order halts no robot:
  file: systems/operators/component.py
  old: if not skipped or (motion
  new: if True or (motion
  origin: docs/specification/agreement.md
  guarantee: S6
a replica keeps what a failed entry has changed:
  file: agreement/skipping.py
  old: |-
    self._go_back(index)
                self.failed = index
  new: self.failed = index
  origin: docs/specification/agreement.md
  guarantee: S6
one voter's failure skips an entry:
  file: agreement/skipping.py
  old: return 2 * len(set(self.witnesses)) > self.voters
  new: return True
  origin: docs/specification/agreement.md
  guarantee: S6
an entry that has taken effect is skipped:
  file: agreement/skipping.py
  old: if self.failed > self._stored else set()
  new: ''
  origin: docs/specification/agreement.md
  guarantee: S6
