"""Mesh routing: the cost of suppressed flooding, compared with blind flooding and link-state routing.

Robots are placed in a line, or at random in a square with about six neighbours each. Robot 0 broadcasts, as a leader
does, and all reply. Packet loss is independent per receiver. All methods use one retransmission rule (until the packet
is overheard being forwarded, at most four times), so they differ only in which robots forward.

Link-state routing knows the maintained links (those that are not the longest side of a triangle) at no cost and without
delay, and forwards along the shortest-path tree. It learns of a crash when the other robots do, after `lost_after`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import _support  # noqa: F401
import msgspec
import numpy as np
from experiments.arguments import number
from rich.console import Console
from rich.table import Table

from swarm_consensus.graph import algebraic_connectivity
from swarm_consensus.network.frame import MTU, unpack_ids
from swarm_consensus.network.frame import Parcels as Message
from swarm_consensus.network.mesh import Mesh, ParcelTrack
from swarm_consensus.network.mesh_parts import UNKNOWN, Parcel
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.utilities.arrays import Array

RATE = 20
RANGE = 1.0
DEGREE = 6.0  # mean number of neighbours
BEACON = 300  # bytes per frame that the mesh cannot use
LOST_AFTER = 100  # ticks
SETTINGS = MeshSettings(bytes_s=20_000)
_decoder = msgspec.msgpack.Decoder(Message)


class Blind(Mesh):
    """Blind flooding: every robot forwards every packet."""

    def distance(self, robot: int) -> int:
        return UNKNOWN


class Routed(Mesh):
    """Link-state routing: forwards only along the shortest-path tree of maintained links."""

    tables: Sequence[Array]  # the currently known links, (n, n)

    def _children(self, parcel: Parcel) -> set[int]:
        return children(self.tables[0], parcel.origin, self._own, unpack_ids(parcel.to))

    def _pass_on(self, parcel: Parcel, track: ParcelTrack, goal: int | None) -> None:
        if track.told or track.parcel or parcel.hops >= self.settings.hops:
            super()._pass_on(parcel, track, goal) if goal == self._own else None
            return
        if self._children(parcel):
            self._say(parcel.origin, msgspec.structs.replace(parcel, hops=parcel.hops + 1), track)
        elif self._own in unpack_ids(parcel.to):
            self._say(parcel.origin, msgspec.structs.replace(parcel, data=b""), track)

    def _note_heard(self, sender: int, parcel: Parcel, track: ParcelTrack, goal: int | None) -> None:
        track.heard_from.add(sender)

    def _all_have(self, track: ParcelTrack, parcel: Parcel) -> bool:
        return self._children(parcel) <= track.heard_from

    def _worded(self, parcel: Parcel) -> Parcel:
        return parcel


_trees: dict[tuple[bytes, int], dict[int, list[int]]] = {}


def children(links: Array, origin: int, own: int, to: frozenset[int]) -> set[int]:
    """Return the next hops from `own` towards the recipients, in the origin's shortest-path tree."""
    key = (links.tobytes(), origin)
    tree = _trees.setdefault(key, {}) if key in _trees else _trees.setdefault(key, _ways(links, origin))
    found = set()
    for goal in to:
        way = tree.get(goal, [])
        if own in way and way[-1] != own:
            found.add(way[way.index(own) + 1])
    return found


def _ways(links: Array, origin: int) -> dict[int, list[int]]:
    ways = {origin: [origin]}
    queue = [origin]
    while queue:
        here = queue.pop(0)
        for there in np.flatnonzero(links[here]).tolist():
            if there not in ways:
                ways[there] = [*ways[here], there]
                queue.append(there)
    return ways


@dataclass
class Swarm:
    """Stationary robots that only exchange messages."""

    kind: type[Mesh]
    hears: Array  # (n, n), pairs in radio range
    loss: float
    rng: np.random.Generator
    tables: list[Array] = field(default_factory=list)
    tick: int = 1000

    def __post_init__(self) -> None:
        count = len(self.hears)
        self.meshes = [self.kind(i, count, SETTINGS, RATE) for i in range(count)]
        for mesh in self.meshes:
            mesh.tables = self.tables  # type: ignore[attr-defined]
        self.alive = np.ones(count, dtype=bool)
        self.air: list[tuple[int, bytes | None]] = []
        self.most = 0  # bytes in one frame

    def step(self, act: Callable[[int, Mesh, list[tuple[int, bytes]]], None]) -> None:
        """Advance one tick. `act` gets each robot's received packets and may send."""
        self.tick += 1
        heard = self.air
        self.air = []
        lost = self.rng.random(self.hears.shape) < self.loss
        for i, mesh in enumerate(self.meshes):
            if not self.alive[i]:
                continue
            mesh.begin(self.tick)
            got: list[tuple[int, bytes]] = []
            for sender, raw in heard:
                if self.hears[sender, i] and not lost[sender, i]:
                    mesh.meet(sender)
                    if raw is not None:
                        got += mesh.unpack(sender, _decoder.decode(raw))
            act(i, mesh, got)
            said = mesh.take(MTU - BEACON)
            self.air.append((i, bytes(said[0]) if said else None))


def square(count: int, rng: np.random.Generator) -> Array:
    """Return random positions of a connected swarm, (n, 2)."""
    side = np.sqrt(count * np.pi / DEGREE)
    while True:
        place = rng.uniform(0.0, side, (count, 2))
        if algebraic_connectivity(in_range(place).astype(float)) > 1e-6:
            return np.asarray(place)


def in_range(place: Array) -> Array:
    """Return the pairs in radio range, (n, n)."""
    near = np.linalg.norm(place[:, None] - place[None], axis=2) <= RANGE
    np.fill_diagonal(near, False)
    return near


def held(place: Array) -> Array:
    """Return the maintained links, (n, n): those that are not the longest side of a triangle."""
    distance = np.linalg.norm(place[:, None] - place[None], axis=2)
    links = in_range(place)
    for i, j in np.argwhere(links):
        links[i, j] = not np.any((distance[i] < distance[i, j]) & (distance[j] < distance[i, j]))
    return links


@dataclass
class Result:
    """Measurements of one traffic run."""

    sent: int = 0
    delay: list[int] = field(default_factory=list)  # ticks, per delivered packet
    mean: float = 0.0  # bytes/s per robot
    most: float = 0.0  # bytes/s of the busiest robot


def traffic(kind: type[Mesh], place: Array, loss: float, seed: int, *, dies: bool = False, seconds: int = 20) -> Result:
    """Robot 0 broadcasts 60 bytes every 0.4 s, and every robot replies with 25 bytes."""
    rng = np.random.default_rng(seed)
    links = held(place)
    swarm = Swarm(kind, in_range(place), loss, rng, [links])
    count, result = len(place), Result()
    victim = _inner(links, swarm.hears) if dies else 0
    begin = swarm.tick
    sums = [0] * count
    for k in range(seconds * RATE):
        if dies and k == 5 * RATE:
            swarm.alive[victim] = False
        if dies and k == 5 * RATE + LOST_AFTER:
            known = _held_without(place, victim)
            swarm.tables[0] = known
        living = int(swarm.alive.sum())

        def act(i: int, mesh: Mesh, got: list[tuple[int, bytes]], k: int = k, living: int = living) -> None:
            for origin, payload in got:
                result.delay.append(swarm.tick - int.from_bytes(payload[:4], "big"))
                if i and origin == 0:
                    mesh.send([0], swarm.tick.to_bytes(4, "big") + bytes(21))
                    result.sent += 1
            if i == 0 and k % 8 == 0 and k < seconds * RATE - 40:
                mesh.send(range(count), swarm.tick.to_bytes(4, "big") + bytes(56))
                result.sent += living - 1

        swarm.step(act)
        if k == 2 * RATE:
            begin, sums = swarm.tick, [mesh.sent for mesh in swarm.meshes]
    time = (swarm.tick - begin) / RATE
    spent = np.array([mesh.sent - before for mesh, before in zip(swarm.meshes, sums, strict=True)]) / time
    result.mean, result.most = float(spent.mean()), float(spent.max())
    return result


def _inner(links: Array, hears: Array) -> int:
    """Return the robot other than 0 with the most links whose failure leaves the radio network connected."""
    for robot in np.argsort(-links.sum(axis=0)).tolist():
        rest = np.delete(np.arange(len(links)), robot)
        if robot and algebraic_connectivity(hears[np.ix_(rest, rest)].astype(float)) > 1e-6:
            return int(robot)
    raise RuntimeError("whoever dies, the others are cut in two")


def _held_without(place: Array, victim: int) -> Array:
    rest = np.delete(np.arange(len(place)), victim)
    links = np.zeros((len(place), len(place)), dtype=bool)
    links[np.ix_(rest, rest)] = held(place[rest])
    return links


def row(count: int) -> Array:
    """Return positions on a line on which only adjacent robots are in range, (n, 2)."""
    return np.array([[0.9 * i, 0.0] for i in range(count)])


def main() -> None:
    """Run the benchmark and print its results."""
    seeds = range(number(__doc__, "seeds", 3))
    table = Table(
        "robots", "loss", "way", "arrived", "ticks p50", "p99", "bytes/s a robot", "who sends most", title="Mesh"
    )
    cases: list[tuple[str, int, float, bool]] = [
        *[("square", n, loss, False) for n in (5, 10, 20, 50) for loss in (0.0, 0.3)],
        ("row", 5, 0.0, False),
        ("row", 5, 0.3, False),
        ("square, one dies", 20, 0.1, True),
    ]
    for where, count, loss, dies in cases:
        for name, kind in (("blind flooding", Blind), ("link-state", Routed), ("the mesh", Mesh)):
            results = []
            for seed in seeds:
                place = row(count) if where == "row" else square(count, np.random.default_rng(seed))
                results.append(traffic(kind, place, loss, seed, dies=dies))
            delay = np.concatenate([result.delay for result in results])
            sent = sum(result.sent for result in results)
            mean, most = np.mean([r.mean for r in results]), np.max([r.most for r in results])
            table.add_row(
                f"{count} ({where})",
                f"{loss:.0%}",
                name,
                f"{len(delay) / sent:.1%}",
                f"{np.percentile(delay, 50):.0f}",
                f"{np.percentile(delay, 99):.0f}",
                f"{mean:.0f}",
                f"{most:.0f}",
            )
        table.add_section()
    Console(width=130).print(table)


if __name__ == "__main__":
    main()
