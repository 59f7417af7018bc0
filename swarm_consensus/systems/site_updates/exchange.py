"""How sites reach a robot: from its neighbours by verified gossip, and from a station that repeats all chunks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import cycle
from typing import Final

from msgspec import Raw

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.network.gossip import FileChunk, FileOffer, Message, Pace, Transfer, identifier, pack
from swarm_consensus.network.kinds import SITE
from swarm_consensus.network.manifest import BundleFault, Manifest, split
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.network.outbox import Outbox

TOPIC: Final = "site"  # of the notes
STATION: Final = ROBOTS  # the sender of a packet that is no frame
PACKETS_S: Final = 20  # of a station
_BYTES_S: Final = 4000  # per robot
_SILENT_S: Final = 3.0  # after which a neighbour is no longer asked
_OFFER_EVERY: Final = 4  # chunks of a station


def upload_packets(manifest: Manifest, data: bytes) -> Iterator[bytes]:
    """Yield without end the packets with which a station gives an update to the robots that hear it."""
    chunks = split(data, manifest.chunk)
    tree = MerkleTree(chunks)
    for index in cycle(range(len(chunks))):
        if index % _OFFER_EVERY == 0:
            yield SITE + pack(FileOffer(manifest, 0))
        yield SITE + pack(FileChunk(identifier(manifest), index, chunks[index], tuple(tree.inclusion(index))))


class SiteExchange:
    """The transfers of robot `own`, by their manifests. `rate` is in ticks per second."""

    def __init__(self, own: int, rate: int) -> None:
        self._own = own
        self._rate = rate
        self._pace = Pace(window=8, patience=2 * rate, quiet=rate, offer=max(rate // 2, 1))
        self._transfers: dict[Manifest, Transfer] = {}
        self._heard: dict[int, int] = {}  # by neighbour: tick of its last message
        self._tick = 0
        self.outbox = Outbox(TOPIC, _BYTES_S, rate)

    def begin(self, manifest: Manifest, data: bytes | None) -> None:
        """Fetch a verified manifest's site, or serve its `data`. A site from another file may differ in bytes."""
        if manifest not in self._transfers:
            self._transfers[manifest] = Transfer(self._own, manifest, self._pace)
            with suppress(BundleFault):
                self._transfers[manifest] = Transfer(self._own, manifest, self._pace, data=data)

    def keep_only(self, manifests: Sequence[Manifest]) -> None:
        self._transfers = {key: each for key, each in self._transfers.items() if key in manifests}

    def data(self, manifest: Manifest) -> bytes | None:
        """Return a site's bytes once all have arrived."""
        transfer = self._transfers.get(manifest)
        return transfer.data() if transfer is not None and transfer.is_whole else None

    def chunks(self, manifest: Manifest) -> int:
        return self._transfers[manifest].chunks if manifest in self._transfers else 0

    def receive(self, sender: int, message: Message) -> None:
        self._heard[sender] = self._tick
        for transfer in self._transfers.values():
            transfer.step(sender, message)
            transfer.counters.faults.pop(STATION, None)  # anybody can send such a packet, so it discredits nobody

    def advance(self, tick: int) -> None:
        self.outbox.elapse(min(max(tick - self._tick, 0), self._rate))
        self._tick = tick
        for robot in [robot for robot, heard in self._heard.items() if heard < tick - _SILENT_S * self._rate]:
            del self._heard[robot]
            for transfer in self._transfers.values():
                transfer.forget(robot)

    def notes(self, room: int) -> tuple[Raw, ...]:
        serves = not self.outbox.has_chunk
        return self.outbox.take([each for transfer in self._transfers.values() for each in transfer.tick(serves)], room)
