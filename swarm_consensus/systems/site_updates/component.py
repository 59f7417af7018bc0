"""Updates of the site on one robot: it fetches what the log names, obeys it, and reports."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any, Final

from msgspec import Raw

from swarm_consensus.agreement.machines import PERMITS
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.network import kinds
from swarm_consensus.network.frame import Message, Note, pack_ids
from swarm_consensus.network.gossip import FileChunk, FileOffer, unpack
from swarm_consensus.network.manifest import BundleFault, Manifest
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.site_extension import site_switch_of
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.systems.operators.component import OperatorsComponent
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.fleet_log import dismissed
from swarm_consensus.systems.site_updates.authority import is_by_fleet_key, unauthorised
from swarm_consensus.systems.site_updates.client import SiteClient
from swarm_consensus.systems.site_updates.exchange import STATION, TOPIC, SiteExchange
from swarm_consensus.systems.site_updates.excuses import excusable, may_be_parked
from swarm_consensus.systems.site_updates.follower import SiteFollowing
from swarm_consensus.systems.site_updates.library import FolderWorld, SiteLibrary
from swarm_consensus.systems.site_updates.machine import (
    SITE,
    AdoptSite,
    AnnounceSite,
    FolderSite,
    ProposeFolder,
    SiteMachine,
    StageDone,
    UpdateStage,
)
from swarm_consensus.systems.site_updates.status import SiteStatus
from swarm_consensus.systems.site_updates.store import SiteStore
from swarm_consensus.systems.site_updates.uploads import Uploads
from swarm_consensus.systems.site_updates.versions import Succession, digest_of, signed_version, swarm_mark, update_id
from swarm_consensus.systems.zones.machine import zone_machine
from swarm_consensus.utilities.arrays import Array

_OFFERS_S: Final = 5.0  # for which a robot offers its sites after it has heard one with another
_AGAIN_S: Final = 2.0  # between two attempts to store them
_READ_S: Final = 15.0  # for which a robot that doubts its site waits for the log


class SiteUpdatesComponent(SystemComponent):
    """It is idle until the log or the disk has a version, a station offers one, or another robot's site differs."""

    priority = Priority.REST

    def __init__(self, world: FolderWorld, robot: RobotContext) -> None:
        config, log = robot.config, robot.components.find(LogComponent)
        operators = robot.components.find(OperatorsComponent)
        assert log is not None
        switch = site_switch_of(robot)
        assert switch is not None
        self._robot = robot
        self._switch = switch
        self._log = log
        self._commands = None if operators is None else operators.desk.machine
        self.machine = log.machines[SITE] = SiteMachine(self._unauthorised, self._write_journal)
        self.machine.is_by_fleet_key = partial(is_by_fleet_key, config.trust)
        self._zones = zone_machine(log, config.zones)
        log.machines.setdefault(PERMITS, Semaphores({}, stated=True))  # other folders may have the first dock
        self._library = SiteLibrary(world, config)
        self._store = SiteStore(robot.disk, round(_AGAIN_S * config.rate))
        self._following = SiteFollowing(config.index, self.machine, self._library, self._store, switch)
        self._exchange = SiteExchange(config.index, config.rate)
        self._uploads = Uploads(self.machine, config.rate)
        self._client = SiteClient(lambda each, why: self._uploads.refuse(each.manifest, why, self._tick))
        self._unusable: dict[Manifest, str] = {}  # versions of the log that this robot cannot obey, with the reason
        self._is_active = self._store.sites.current is not None
        self._must_read = config.teammates is not None  # others may have excused it while it was off
        self._read_since = 0  # tick
        self._has_rejoined = self._store.sites.is_doubtful
        self._waits_until = 0  # tick; it stands for the log's answer, so that it stays in coverage
        self._joined_during: Manifest | None = None  # an update whose excuse for this robot may be on its way
        self._was_outdated = self._is_active
        self._parked: list[int] = []  # robots that may stand in a parking area which the update under way opens
        self._tick = 0
        log.attach(SITE, self._client)
        log.anew.append(self._begin_anew)
        log.sections["site_content"] = lambda question, room: self._page(question.name, question.place, room)
        switch.is_outdated = self._following.is_outdated
        if operators is not None:
            operators.validator.knows_site = lambda: self.machine.state.current is None

    def _unauthorised(self, manifest: Manifest) -> str:
        roles = None if self._commands is None else self._commands.roles
        return unauthorised(self._robot.config.trust, roles, manifest)

    def _write_journal(self, index: int, announced: AnnounceSite) -> None:
        if self._commands is not None:
            manifest, who = announced.manifest, self._commands.roles.called(announced.manifest.commander)
            self._commands.record(index, announced.tick, who, "site", f"version {update_id(manifest)}")

    def _begin_anew(self) -> None:
        self._following.has_read_log = False
        self._read_since = 0

    def _page(self, digest: str, first: int, room: int) -> tuple[int, bytes]:
        """Return the size of the packed site with a hexadecimal digest, or 0, and its bytes from `first` on."""
        with suppress(ValueError):
            data = self._library.data(bytes.fromhex(digest) or self._library.folder) or b""
            return len(data), data[first : first + room - 16]
        return 0, b""

    # What arrives

    def packet_handlers(self) -> Mapping[bytes, kinds.PacketHandler]:
        return {kinds.SITE: self._hear_station}

    def _hear_station(self, packet: bytes) -> None:
        with suppress(BundleFault):
            message = unpack(packet[len(kinds.SITE) :])
            if isinstance(message, FileOffer):
                self._is_active = True
                self._uploads.offer(message.manifest, self._library.folder, self._tick, self._following.has_read_log)
                for manifest in self._uploads.manifests:
                    self._exchange.begin(manifest, None)
            elif isinstance(message, FileChunk):
                self._exchange.receive(STATION, message)

    def begin(self, tick: int) -> None:
        self._tick = tick

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if self._is_active and isinstance(message, Note) and message.topic == TOPIC:
            with suppress(BundleFault):
                self._exchange.receive(sender, unpack(bytes(message.words)))

    # The tick

    def act(self, position: Array | None) -> None:
        state, following = self.machine.state, self._following
        self._is_active = self._is_active or bool(state.newest or state.folders) or self._switch.world.other_site >= 0
        if (self._is_active or self._must_read) and not following.has_read_log:
            currency = self._log.log_node.confirm(self._read_since)
            self._read_since, following.has_read_log = currency.since, currency.is_current
            self._joined_during = state.coming if self._must_read and state.stage is UpdateStage.JOINT else None
        if not self._is_active:
            return
        self._fetch()
        following.update(self._tick)
        may_lack_parking = self._robot.config.anywhere and not following.has_read_log  # an area added while it was off
        if (state.current is not None or not following.follows_log) and not may_lack_parking:
            self._switch.world.is_site_known = True
        self._was_outdated = self._was_outdated or following.is_outdated()
        self._parked = self._may_be_parked()
        if following.follows_log:
            self._announce()
            self._report()
        if following.has_read_log and state.current is None:
            self._compare_folders()
        elif following.has_read_log:
            self._propose_folder()
        self.priority = Priority.TURNS if self._exchange.outbox.is_crowded_out else Priority.REST

    @property
    def _logged(self) -> list[Manifest]:
        return [each for each in (self.machine.state.current, self.machine.state.coming) if each is not None]

    def _fetch(self) -> None:
        """Move the sites that have arrived into the library, and forget those that nothing names."""
        library, exchange, uploads = self._library, self._exchange, self._uploads
        uploads.prune(self._tick)
        exchange.advance(self._tick)
        wanted = [*self._logged, *uploads.manifests]
        exchange.keep_only(wanted)
        self._unusable = {key: why for key, why in self._unusable.items() if key in wanted}
        if self._following.follows_log:
            library.keep_only([*map(digest_of, wanted)])
        for manifest in wanted:
            digest = digest_of(manifest)
            exchange.begin(manifest, library.data(digest))
            if library.config(digest) is None and manifest not in self._unusable:
                self._take(manifest, exchange.data(manifest))

    def _take(self, manifest: Manifest, data: bytes | None) -> None:
        try:
            if data is not None:
                self._library.add(digest_of(manifest), data)
        except BundleFault as fault:
            self._unusable[manifest] = f"cannot use version {manifest.number} of the site: {fault}"
            if manifest in self._uploads.manifests:
                self._uploads.refuse(manifest, str(fault), self._tick)

    def _announce(self) -> None:
        """Propose the updates that have arrived in full, after the site that they replace."""
        for manifest in self._uploads.manifests:
            if self._exchange.data(manifest) is None or manifest in self._unusable:
                continue
            if self.machine.state.current is not None:
                self._client.send(AnnounceSite(manifest, len(self._robot.config.roster), self._tick, forgets=False))
            elif not self._has_heard_other_site:
                self._client.send(AdoptSite(self._folder_version(), len(self._robot.config.roster)))

    @property
    def _has_heard_other_site(self) -> bool:
        heard = self._switch.world.other_site
        return heard >= 0 and abs(self._tick - heard) < _OFFERS_S * self._robot.config.rate

    def _folder_version(self) -> Manifest:
        """Return the next version with the site of the folder."""
        state, config, folder = self.machine.state, self._robot.config, self._library.folder
        before = folder if state.current is None else digest_of(state.current)
        succession = Succession(before, folder, swarm_mark(b"" if config.trust is None else config.trust.swarm))
        return signed_version(state.newest + 1, succession, self._library.data(folder) or b"")

    def _compare_folders(self) -> None:
        """If folders differ, make the site that a quorum has the first version."""
        state, own, folder = self.machine.state, self._robot.config.index, self._library.folder
        if (state.folders or self._has_heard_other_site) and state.folders.get(own) != folder:
            self._client.send(FolderSite(own, folder))
        alike = sum([1 << robot for robot, digest in state.folders.items() if digest == folder])
        if alike and self._robot.fleet.is_quorum(alike):
            self._client.send(AdoptSite(self._folder_version(), len(self._robot.config.roster)))

    def _propose_folder(self) -> None:
        """Propose a site that the log does not know, once. A known one replaces the proposal of an earlier folder."""
        config, folder = self._robot.config, self._library.folder
        proposed = self.machine.state.proposed.get(config.index)
        is_due = not self.machine.knows(folder) if proposed is None else proposed != folder
        if is_due and not self._client.is_proposing:
            away = pack_ids(dismissed(self._robot.fleet))
            self._client.send(ProposeFolder(config.index, self._folder_version(), len(config.roster), away))

    def _may_be_parked(self) -> list[int]:
        if self.machine.state.coming is None:
            return []
        old, new = [self._library.config(digest_of(each)) for each in self._logged]
        return may_be_parked(self._robot, self._switch.shield.peers.lease, self._tick, old, new)

    def _complete_stage(self, number: int, robot: int) -> None:
        """Any entry of the joint stage may be its last, so none is sent while that would expose a parked robot."""
        stage = self.machine.state.stage
        if not self._parked or (stage is UpdateStage.FETCH and robot not in self._parked):
            self._client.send(StageDone(number, stage, robot))

    def _report(self) -> None:
        """A robot that lacks the version in force stands, and so obeys any."""
        state, following, own = self.machine.state, self._following, self._robot.config.index
        if state.coming is None or own not in state.missing or self._library.config(digest_of(state.coming)) is None:
            return
        meets_both = following.obeys_both and following.is_slow_enough
        obeys = state.stage is UpdateStage.FETCH or meets_both or self._lacks_site
        if obeys and following.is_stored:
            self._complete_stage(state.coming.number, own)

    @property
    def _lacks_site(self) -> bool:
        return self._following.is_outdated() and self._switch.change is None

    def observe(self, context: TickContext) -> None:
        world, teammates = self._switch.world, self._robot.find(TeammateRule)
        if not world.is_site_known and world.other_site < 0:
            world.is_site_known = self._switch.shield.admitted and context.neighbours.liveness.has_lease
        if teammates is not None:
            if not self._has_rejoined and self._robot.config.anywhere and context.neighbours.liveness.has_quorum:
                self._has_rejoined = True
                self._waits_until = self._tick + round(_READ_S * self._robot.config.rate)
            teammates.doubts_site = self._doubts_site()
            self._following.keep_doubt(teammates.doubts_site, self._tick)
        if self._is_active:
            self._excuse(context)

    def _doubts_site(self) -> bool:
        """Return whether the fleet may have excused this robot from a version that it does not obey."""
        following, coming = self._following, self.machine.state.coming
        if self._has_rejoined and not following.has_read_log:
            return True
        is_exposed = coming is not None and coming == self._joined_during and not following.obeys_both
        return self._is_active and (is_exposed or following.is_outdated())

    def site_in_force(self) -> bytes:
        """Return the packed site that the robot obeys; of two, the older one."""
        fingerprint = self._robot.config.fingerprint
        return (fingerprint and self._library.data(fingerprint.site)) or b""

    def _excuse(self, context: TickContext) -> None:
        """As the leader, excuse the silent robots that the update need not wait for."""
        state = self.machine.state
        if state.coming is None or not self._log.log_node.leads:
            return
        old, new = [self._library.config(digest_of(each)) for each in self._logged]
        if old is not None and new is not None:
            excused = excusable(self._robot, context.neighbours, context.tick, (old, new), self._zones)
            for robot in sorted(excused.intersection(state.missing)):
                self._complete_stage(state.coming.number, robot)

    def reason_to_hold(self) -> str | None:
        if self._tick < self._waits_until and not self._following.has_read_log:
            return "waiting for the log to confirm the site"
        if not (self._is_active and self._lacks_site):
            return None
        lacking = next((each for each in self._logged if self._library.config(digest_of(each)) is None), None)
        number = self.machine.state.newest if lacking is None else lacking.number
        return self._unusable.get(lacking) or f"fetching version {number} of the site"  # type: ignore[arg-type]

    def say(self, room: int) -> tuple[Raw, ...]:
        is_needed = self._is_active and (self.machine.state.coming or self._has_heard_other_site or self._lacks_site)
        return self._exchange.notes(room) if is_needed else ()

    def status(self) -> Mapping[str, Any]:
        if not self._is_active:
            return {}
        state, names = self.machine.state, self._robot.config.names
        fetched = [e for e in (*self._logged, *self._uploads.manifests) if self._library.config(digest_of(e)) is None]
        report = SiteStatus(
            digest=(self._library.folder if state.current is None else digest_of(state.current)).hex(),
            in_force="" if state.current is None else update_id(state.current),
            newest=max(state.newest, 1),
            coming="" if state.coming is None else update_id(state.coming),
            stage="" if state.coming is None else state.stage.name.lower(),
            waiting=tuple([names[robot] for robot in state.missing if robot < len(names)]),
            received=min([100 * self._exchange.chunks(each) // each.chunks for each in fetched], default=100),
            refused=self._uploads.refused,
            note=self._note(),
        )
        return {"site_version": self._switch.version, "reports": (report,)}

    def _note(self) -> str:
        current, folder = self.machine.state.current, self._library.folder
        if fault := self._store.fault or next(iter(self._unusable.values()), ""):
            return fault
        if self._parked:
            parked = ", ".join([self._robot.config.names[robot] for robot in self._parked[:3]])
            return f"the update opens a parking area in which {parked} may stand: switch on, or run 'swarm fleet away'"
        if self._was_outdated and current is not None and digest_of(current) != folder and self._following.follows_log:
            return f"its folder has another site than the fleet, so it takes version {current.number} from the log"
        return ""
