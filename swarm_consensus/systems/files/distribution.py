"""Distribution and activation of a mission bundle on one robot.

Chunks travel between neighbours in frames, within their own byte budget (`network.gossip`). The replicated log
determines the entry from which the bundle is active on all robots (`agreement.activation`).
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from hashlib import blake2b

import msgspec
from msgspec import Raw

from swarm_consensus.agreement.activation import Activations, Announce, Whole, pack
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.network.frame import Note
from swarm_consensus.network.gossip import FileChunk, FileOffer, Message, Pace, Transfer, unpack
from swarm_consensus.network.manifest import BundleFault, Manifest, check
from swarm_consensus.network.outbox import Outbox
from swarm_consensus.robot.disk import Disk
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.systems.files.status import BundleStatus

TOPIC = "bundle"  # of the notes, and name of the state machine
REFUSED = 64  # rejected manifests that are remembered, so that they are not verified again
NEIGHBOUR_TIMEOUT = 40  # ticks without a message after which no more chunks are requested from a neighbour
REPORT_S = 30  # s between two reports of rejected manifests
WAITING = 8  # maximum pending reports


@dataclass(frozen=True, slots=True)
class FileConfig:
    """One robot's configuration for bundles."""

    pace: Pace
    bytes_s: int  # byte budget per second
    manifest: Manifest | None = None  # set only on the source robot
    data: bytes | None = None  # the bundle's content, on the source robot
    transfer: Callable[..., Transfer] = Transfer  # a corrupting robot has another implementation


class FileDistribution:
    """The bundle on robot `own` of a `fleet`: its chunks, and whether it is active.

    In each tick call `take_note` for every note, `act`, then `take` for the robot's frame. `rate` is in ticks per
    second, `activations` is the local state machine, and `ask` proposes a command to the log.
    """

    def __init__(
        self,
        own: int,
        fleet: Ledger,
        config: FileConfig,
        rate: int,
        disk: Disk,
        activations: Activations,
        ask: Callable[[bytes], bool],
    ) -> None:
        self.refusals: dict[Manifest, str] = {}  # recently rejected manifests, with the reason
        self.transfer: Transfer | None = None
        self.resumed = 0  # chunks that were already on the disk
        self._own, self._fleet, self._config, self._rate = own, fleet, config, rate
        self._disk, self._activations, self._ask = disk, activations, ask
        self._outbox = Outbox(TOPIC, config.bytes_s, rate)
        self._last_seen: dict[int, int] = {}  # by neighbour: tick of its last message
        self._tick = 0
        self._asked = -rate
        self._announced = 0  # tick at which this robot first announced its bundle
        self._reports: list[Manifest] = []  # manifests without a valid signature, to be reported to the log
        self._reported = -REPORT_S * rate
        self._digest = ""
        self._commanders: frozenset[bytes] | None = None  # authorised signers at the last check
        self._reconsider()

    def _reconsider(self) -> None:
        """Forget rejections if the commanders have changed; a new log starts without operators or a clock."""
        commanders = frozenset(key.raw for key in self._activations.commanders())
        if commanders == self._commanders:
            return
        self._commanders, self.refusals, self._reports = commanders, {}, []
        if self.transfer is None and self._config.manifest is not None:
            self._adopt(self._config.manifest, self._config.data)

    def _adopt(self, manifest: Manifest, data: bytes | None = None) -> None:
        """Start transferring a bundle, resuming from the chunks on the disk."""
        try:
            if not self._is_announced(manifest):
                check(manifest, self._activations.commanders())
            shelf = self._disk.shelf(f"bundle_{manifest.root.hex()}")
            self.transfer = self._config.transfer(self._own, manifest, self._config.pace, shelf, data)
        except (BundleFault, StorageError) as fault:
            self._refuse(manifest, str(fault))
            if isinstance(fault, BundleFault) and len(self._reports) < WAITING:
                self._reports.append(manifest)
            return
        self.resumed = 0 if data is not None else self.transfer.chunks
        self._outbox.clear()
        self._digest = ""

    def _is_announced(self, manifest: Manifest) -> bool:
        """Return whether the log has accepted a bundle, which means that its signer was a commander then."""
        each = (self._activations.active.get(manifest.name), self._activations.coming.get(manifest.name))
        return manifest in [found.manifest for found in each if found is not None]

    def _refuse(self, manifest: Manifest, why: str) -> None:
        self.refusals[manifest] = why
        if len(self.refusals) > REFUSED:
            del self.refusals[next(iter(self.refusals))]

    def take_note(self, sender: int, note: Note) -> None:
        """Handle a neighbour's note."""
        try:
            message = unpack(bytes(note.words))
        except BundleFault:
            return
        self._last_seen[sender] = self._tick
        if isinstance(message, FileOffer) and self._is_newer(message.manifest):
            self._adopt(message.manifest)
        if self.transfer is not None:
            try:
                self.transfer.step(sender, message)
            except BundleFault as fault:  # disk failure: received chunks stay in memory only
                self._refuse(self.transfer.manifest, str(fault))

    def _is_newer(self, manifest: Manifest) -> bool:
        if manifest in self.refusals:
            return False
        own = None if self.transfer is None else self.transfer.manifest
        return own is None or (manifest.name == own.name and manifest.number > own.number)

    def act(self, tick: int) -> None:
        """Advance to a tick, and propose any due command to the log."""
        self._outbox.elapse(max(tick - self._tick, 0))
        is_next_second = tick // self._rate != self._tick // self._rate
        self._tick = tick
        if is_next_second:
            self._reconsider()
        self._report()
        transfer = self.transfer
        if transfer is None:
            return
        for neighbour in [robot for robot, seen in self._last_seen.items() if seen < tick - NEIGHBOUR_TIMEOUT]:
            del self._last_seen[neighbour]
            transfer.forget(neighbour)
        if transfer.is_whole and not self._digest:
            self._digest = digest_of(transfer.data())
        if tick - self._asked >= 2 * self._rate:
            request = self._request(transfer.manifest)
            if request is not None and self._ask(pack(request)):
                self._asked = tick

    def _report(self) -> None:
        """Propose a rejected manifest so that the journal records it; rate-limited to keep the journal from filling."""
        if self._reports and self._tick - self._reported >= REPORT_S * self._rate:
            announced = Announce(self._reports.pop(0), (), self._own, self._tick)
            if self._ask(pack(announced)):
                self._reported = self._tick

    def _request(self, manifest: Manifest) -> Announce | Whole | None:
        """Return the command that the log lacks: the announcement, or that this robot has the complete bundle."""
        machine, name = self._activations, manifest.name
        known = [each[name].manifest.number for each in (machine.active, machine.coming) if name in each]
        if self._config.manifest == manifest and max(known, default=-1) < manifest.number:
            self._announced = self._announced or self._tick  # identical retries are deduplicated
            return Announce(manifest, tuple(range(len(self._fleet.seats))), self._own, self._announced)
        coming = machine.coming.get(name)
        if coming is None or coming.manifest.number != manifest.number or not self._digest:
            return None
        robot = self._own if self._own in coming.missing else self._excused(coming.missing)
        return None if robot is None else Whole(name, manifest.number, robot)

    def _excused(self, missing: Sequence[int]) -> int | None:
        """Return an awaited robot that has left. It fetches the active bundle when it returns."""
        fleet = self._fleet
        gone = [robot for robot in missing if robot < len(fleet.seats) and fleet.is_gone(robot)]
        return gone[self._own % len(gone)] if gone else None

    def take(self, room: int) -> tuple[Raw, ...]:
        """Return the messages for this tick's frame, within `room` bytes and the byte budget."""
        if self.transfer is None:
            return ()
        return self._outbox.take(self.transfer.tick(not self._outbox.has_chunk), room)

    @property
    def sent(self) -> int:
        """The bytes of all notes so far."""
        return self._outbox.sent

    @property
    def is_crowded_out(self) -> bool:
        return self._outbox.is_crowded_out

    def status(self, names: Sequence[str]) -> BundleStatus | None:
        """Return the bundle's status, with robot names; None if this robot knows of no bundle."""
        transfer = self.transfer
        if transfer is None:
            return None
        manifest = transfer.manifest
        active = self._activations.active.get(manifest.name)
        return BundleStatus(
            name=manifest.name,
            number=manifest.number,
            chunks=transfer.chunks,
            of=manifest.chunks,
            digest=self._digest,
            index=active.index if active is not None and active.manifest == manifest else 0,
            resumed=self.resumed,
            named=tuple(names[robot] for robot in sorted(transfer.counters.faults) if robot < len(names)),
        )


def digest_of(data: bytes) -> str:
    """Return the hexadecimal BLAKE2b digest by which the evaluator compares bundles."""
    return blake2b(data, digest_size=16).hexdigest()


class Corrupter(Transfer):
    """Distributes a bundle with one bit of each chunk flipped."""

    def tick(self, serves: bool = True) -> list[Message]:
        """Advance one tick; return the messages to send."""
        return [_altered(message) if isinstance(message, FileChunk) else message for message in super().tick(serves)]


def _altered(chunk: FileChunk) -> FileChunk:
    place = chunk.index % len(chunk.data)
    data = bytearray(chunk.data)
    data[place] ^= 1
    return msgspec.structs.replace(chunk, data=bytes(data))
