# Faults that each remove one rule on which the guarantees for updates of the site rest.
a robot switches to a site that it does not meet:
  file: robot/site_switch.py
  old: not change.is_met(shield)
  new: 'False'
  origin: docs/specification/site-updates.md
  guarantee: site updates
the shield keeps the old walls:
  file: safety/filter.py
  old: |-
    config = self._config
            self._space = FreeSpace(config.obstacles, config.fence)
  new: config = self._config
  origin: docs/specification/site-updates.md
  guarantee: site updates
the gate ignores the speed limits of an update:
  file: safety/gate.py
  old: |-
    a new site needs."""
            self._body = body
            self._zones = zones
  new: |-
    a new site needs."""
            self._body = body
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
  file: safety/speed_limits.py
  old: self._is_outdated = True
  new: pass
  origin: docs/specification/site-updates.md
  guarantee: site updates
a robot that meets its first speed limit counts as at rest:
  file: safety/speed_limits.py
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
