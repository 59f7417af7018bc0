"""Which site one robot obeys, according to its disk and its replica of the log."""

from __future__ import annotations

from contextlib import suppress

from msgspec.structs import replace

from swarm_consensus.network.manifest import BundleFault, Manifest
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.rovers.site_switch import SiteSwitch
from swarm_consensus.safety.rules.rovers.zone_rule import ZoneRule
from swarm_consensus.systems.site_updates.library import SiteLibrary
from swarm_consensus.systems.site_updates.machine import SiteMachine, UpdateStage
from swarm_consensus.systems.site_updates.store import SiteStore, StoredSites, StoredVersion
from swarm_consensus.systems.site_updates.versions import digest_of


class SiteFollowing:
    """Call `update` in each tick in which the log or the disk has a version.

    Attributes
    ----------
    has_read_log
        Set it once a linearizable read has shown the replica to be current. A replica that only replays its entries
        must not take the robot back to an earlier version.
    is_stored
        Whether the disk has the log's versions, as far as the robot has them.
    """

    def __init__(self, own: int, machine: SiteMachine, library: SiteLibrary, store: SiteStore, switch: SiteSwitch):
        self._own = own
        self._machine = machine
        self._library = library
        self._store = store
        self._switch = switch
        self.has_read_log = False
        self.is_stored = False
        self._due = 1  # the number once the switch is done
        self._restored = 0  # the highest number on the disk at the start
        switch.obeyed = library.config(library.folder)
        self._restore()

    def _restore(self) -> None:
        """A robot that may have reported that it obeys both versions starts with both."""
        versions = [each for each in (self._store.sites.current, self._store.sites.coming) if each is not None]
        for each in versions:
            with suppress(BundleFault):
                self._library.add(digest_of(each.manifest), each.data)
        digests = [digest_of(each.manifest) for each in versions]
        config = self._library.joint(*digests) if len(digests) == 2 and self._store.sites.obeys_both else None
        config = config or (self._library.config(digests[0]) if self._store.sites.current else None)
        if config is not None:
            self._restored = versions[-1].manifest.number
            self._ask_for(config, versions[0].manifest.number)

    @property
    def follows_log(self) -> bool:
        """Whether the replica is known to be no older than the disk."""
        current = self._machine.state.current
        return self.has_read_log or not self._restored or (current is not None and current.number >= self._restored)

    @property
    def obeys_both(self) -> bool:
        state = self._machine.state
        return state.coming is not None and self._obeyed() == (_digest(state.current), digest_of(state.coming))

    @property
    def is_slow_enough(self) -> bool:
        """Whether the vehicle has slowed down to the limits of the zones about it."""
        rule = self._switch.shield.filter.find(ZoneRule)
        return rule is None or rule.zones.speed_limits is None or rule.zones.speed_limits.is_met

    def is_outdated(self) -> bool:
        """Return whether other robots may rely on this one to obey what it does not."""
        state = self._machine.state
        if state.current is None or not self.follows_log:
            return False
        if state.coming is not None and state.stage is UpdateStage.JOINT and self._own not in state.missing:
            return not self.obeys_both
        return digest_of(state.current) not in self._obeyed()

    def _obeyed(self) -> tuple[bytes, ...]:
        """Return the site that the robot obeys, or the two."""
        config = self._switch.obeyed
        assert config is not None
        return tuple([each.fingerprint.site for each in config.joint or (config,)])  # type: ignore[attr-defined]

    def update(self, tick: int) -> None:
        state, library = self._machine.state, self._library
        if self.follows_log:
            config = library.config(_digest(state.current) or library.folder)
            if state.coming is not None and state.stage is UpdateStage.JOINT:
                config = library.joint(_digest(state.current), digest_of(state.coming)) or config
            if config is not None:
                self._ask_for(config, 1 if state.current is None else state.current.number)
            elif self._switch.version == 1 and not self._restored:  # its folder's site was never the fleet's
                self._switch.version = self._due = int(self._machine.knows(library.folder))
            self.is_stored = self._store.keep(self._to_store(), tick)
        if self._switch.change is None and self.is_slow_enough:
            self._switch.version = self._due

    def keep_doubt(self, doubts: bool, tick: int) -> None:
        """Store that the site may be out of date, so that a restart does not end the doubt."""
        stored = self._store.sites
        if doubts != stored.is_doubtful and (doubts or stored == self._to_store()):
            self._store.keep(replace(stored, is_doubtful=doubts), tick)

    def _ask_for(self, config: AgentConfig, number: int) -> None:
        self._switch.ask_for(config)
        self._due = number

    def _to_store(self) -> StoredSites:
        """A robot that lacks the version in force keeps the one that it has."""
        state, stored = self._machine.state, self._store.sites
        current = self._version(state.current) or (stored.current if state.current is not None else None)
        return replace(stored, current=current, coming=self._version(state.coming), obeys_both=self.obeys_both)

    def _version(self, manifest: Manifest | None) -> StoredVersion | None:
        data = None if manifest is None else self._library.data(digest_of(manifest))
        return None if manifest is None or data is None else StoredVersion(manifest, data)


def _digest(manifest: Manifest | None) -> bytes:
    return b"" if manifest is None else digest_of(manifest)
