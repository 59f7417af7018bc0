"""The replicated state of the site: the version in force, and the update that is under way.

An update passes two stages, each of which ends when every robot has reported or was excused. In ``FETCH`` robots
store it. In ``JOINT`` they obey both versions, as Raft's members obey two configurations during a change. The
entry that ends that stage puts it in force. A later update replaces one that is under way.

A log records no version until the first update, or until robots find that their folders differ. From then on, a
folder is judged once, by the entry in which it is first proposed.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from typing import Annotated, Final, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import ROBOTS, unpack_ids
from swarm_consensus.network.manifest import Manifest
from swarm_consensus.systems.site_updates.versions import digest_of, succession_of

SITE: Final = "site"  # the name of the machine in the log
MOST_KNOWN: Final = 4096  # sites that the log remembers; with that many, it takes no further one from folders
_KNOWN_TO_0_6: Final = 64  # signed sites that the entries of 0.6.0 leave in the state
Digest: TypeAlias = Annotated[bytes, Meta(max_length=8)]
RosterSize: TypeAlias = Annotated[int, Meta(ge=1, le=ROBOTS)]


class UpdateStage(IntEnum):
    FETCH = 0
    JOINT = 1


class AnnounceSite(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """An administrator's update, for a roster of `count` members."""

    manifest: Manifest
    count: RosterSize
    tick: Count
    forgets: bool = True  # as in 0.6.0, whose entries must keep their effect


class AdoptSite(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """The site in the folders of a quorum, as the first version. In entries of 0.6.0 it may be a later one."""

    manifest: Manifest
    count: RosterSize


class FolderSite(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Says which site a robot's folder has, while the log has no version."""

    robot: Member
    digest: Digest


class StageDone(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """A robot has completed a stage, or the leader excuses it."""

    number: Count
    stage: UpdateStage
    robot: Member


class ProposeFolder(msgspec.Struct, array_like=True, frozen=True, tag=4):
    """Proposes the site of a robot's folder as the next version, for a roster of `count` members."""

    robot: Member
    manifest: Manifest
    count: RosterSize
    dismissed: Annotated[bytes, Meta(max_length=ROBOTS // 8)]  # bitmap of those that are away or retired


Command: TypeAlias = AnnounceSite | AdoptSite | FolderSite | StageDone | ProposeFolder


class SiteState(msgspec.Struct, array_like=True):
    current: Manifest | None = None
    coming: Manifest | None = None
    stage: UpdateStage = UpdateStage.FETCH
    members: tuple[int, ...] = ()  # of that update
    missing: tuple[int, ...] = ()  # those that have not completed the stage
    newest: int = 0  # the highest number so far
    folders: dict[int, bytes] = {}  # by robot, from `FolderSite`
    adopted: bytes = b""  # the site of the last `AdoptSite`
    known: tuple[bytes, ...] = ()  # the other sites that were ever in an update
    proposed: dict[int, bytes] = {}  # by robot: the site of its last `ProposeFolder`
    backers: tuple[int, ...] = ()  # the robots that have proposed theirs since the last update began


_command_decoder: Final = msgspec.msgpack.Decoder(Command)
_state_decoder: Final = msgspec.msgpack.Decoder(SiteState)


def read_command(data: bytes) -> Command | None:
    return try_decode(_command_decoder, data)


class SiteMachine:
    """The result of a command is the reason why it was refused, in UTF-8; empty if it was not.

    `unauthorised` returns why a manifest's signer may not update the site, or ''. `on_update` gets the log index and
    each accepted `AnnounceSite`. Both may use only replicated state.
    """

    def __init__(
        self, unauthorised: Callable[[Manifest], str], on_update: Callable[[int, AnnounceSite], None] = lambda *_: None
    ) -> None:
        self.unauthorised = unauthorised
        # Robots with operators propose no such update, but their log may be older than their operators.
        self.is_by_fleet_key: Callable[[Manifest], bool] = lambda _: False
        self._on_update = on_update
        self.state = SiteState()

    def knows(self, digest: bytes) -> bool:
        """Return whether this site was ever a version, or in an update."""
        return digest == self.state.adopted or digest in self.state.known

    def objection(self, manifest: Manifest) -> str:
        """Return why an administrator's update would be refused now, or ''."""
        return self.unauthorised(manifest) or self._out_of_turn(manifest)

    def _out_of_turn(self, manifest: Manifest) -> str:
        current, newest = self.state.current, self.state.newest
        if manifest.number != newest + 1:
            return f"it has the number {manifest.number}, but another update has taken the fleet to {newest}"
        if current is not None and succession_of(manifest).before != digest_of(current):
            return f"it was checked against another site than version {current.number}, which is in force"
        return ""

    def apply(self, index: int, command: bytes) -> bytes:
        state, found = self.state, read_command(command)
        if isinstance(found, FolderSite):
            state.folders[found.robot] = found.digest
        elif isinstance(found, StageDone):
            self._take_report(found)
        elif isinstance(found, ProposeFolder):
            return self._take_proposal(found).encode()
        elif found is not None and found.manifest not in (state.current, state.coming):
            return (self._announce(index, found) if isinstance(found, AnnounceSite) else self._adopt(found)).encode()
        return b""

    def _announce(self, index: int, announced: AnnounceSite) -> str:
        state = self.state
        check = self._out_of_turn if self.is_by_fleet_key(announced.manifest) else self.objection
        why = "the log has recorded no site yet" if state.current is None else check(announced.manifest)
        if not why:
            if announced.forgets:
                state.known = (*state.known, digest_of(announced.manifest))[-_KNOWN_TO_0_6:]
            else:
                self._remember(digest_of(announced.manifest))
            self._begin(announced.manifest, announced.count)
            self._on_update(index, announced)
        return why

    def _adopt(self, adoption: AdoptSite) -> str:
        state, manifest = self.state, adoption.manifest
        if self.knows(digest_of(manifest)):
            return "the site is known"
        if why := self._out_of_turn(manifest):
            return why
        state.adopted = digest_of(manifest)
        state.folders = {}
        if state.current is None:
            state.current = manifest
            state.newest = manifest.number
        else:
            self._begin(manifest, adoption.count)
        return ""

    def _take_proposal(self, proposal: ProposeFolder) -> str:
        """Begin an update if the proposal completes a majority of the robots that are not away, running or not."""
        state, digest = self.state, digest_of(proposal.manifest)
        if why := "the log has recorded no site yet" if state.current is None else self._out_of_turn(proposal.manifest):
            return why
        if state.proposed.get(proposal.robot) == digest:
            return "this folder has proposed its site before"
        state.proposed[proposal.robot] = digest
        state.backers = tuple(sorted({*state.backers, proposal.robot}))
        if self.knows(digest) or len(state.known) >= MOST_KNOWN:
            return "the site is not known to be new"
        fleet = set(range(proposal.count)) - unpack_ids(proposal.dismissed)
        if 2 * sum([state.proposed[robot] == digest for robot in fleet.intersection(state.backers)]) > len(fleet):
            self._remember(digest)
            self._begin(proposal.manifest, proposal.count)
        return ""

    def _remember(self, digest: bytes) -> None:
        if not self.knows(digest) and len(self.state.known) < MOST_KNOWN:
            self.state.known += (digest,)

    def _begin(self, manifest: Manifest, count: int) -> None:
        state = self.state
        state.backers = ()
        state.coming = manifest
        state.newest = manifest.number
        state.stage = UpdateStage.FETCH
        state.members = state.missing = tuple(range(count))

    def _take_report(self, report: StageDone) -> None:
        state = self.state
        if state.coming is not None and (report.number, report.stage) == (state.coming.number, state.stage):
            state.missing = tuple([robot for robot in state.missing if robot != report.robot])
            self._advance()

    def _advance(self) -> None:
        state = self.state
        if state.coming is not None and not state.missing and state.stage is UpdateStage.FETCH:
            state.stage = UpdateStage.JOINT
            state.missing = state.members
        if state.coming is not None and not state.missing:
            self.state = msgspec.structs.replace(state, current=state.coming, coming=None, members=())

    def renumber(self, change: Renumbering) -> None:
        state = self.state
        state.members, state.missing, state.backers = [
            tuple([new for new in map(change.of, robots) if new is not None])
            for robots in (state.members, state.missing, state.backers)
        ]
        state.folders, state.proposed = [
            {new: each for old, each in digests.items() if (new := change.of(old)) is not None}
            for digests in (state.folders, state.proposed)
        ]
        self._advance()

    def snapshot(self) -> bytes:
        return b"" if self.state == SiteState() else msgspec.msgpack.encode(self.state)

    def restore(self, state: bytes) -> None:
        self.state = _state_decoder.decode(state) if state else SiteState()


def described(data: bytes) -> str:
    """Describe a command for ``swarm log``."""
    match read_command(data):
        case AnnounceSite(manifest):
            return f"version {manifest.number} of the site is announced"
        case AdoptSite(manifest):
            return f"the site of the robots' folders becomes version {manifest.number}"
        case FolderSite(robot, digest):
            return f"the folder of robot {robot} has the site {digest.hex()}"
        case ProposeFolder(robot, manifest):
            return f"the folder of robot {robot} proposes the site {digest_of(manifest).hex()}"
        case StageDone(number, stage, robot):
            return f"version {number} of the site no longer waits for robot {robot} in the stage {stage.name.lower()}"
    return ""
