"""Dock reservation by a claim at the dock or by a lease from the replicated log: messages, bytes and ticks.

Five robots are stationary. One repeatedly requests a dock, uses it, releases it and waits. The table counts the added
radio traffic: requests and replies for a claim, and mesh packets beyond those of an idle log for a lease. Ticks run
from the request until the robot may dock, which for a lease is when its first renewal is committed.
`dock_reservations.py N` runs N cycles of each.

The stored ranges cover 0, 10 and 30 % packet loss. A signed reply has 64 bytes more.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import msgspec
import numpy as np
from _support import store
from experiments.arguments import number
from log_load import BEACON, SETTINGS
from mesh import RATE, in_range, row
from rich.console import Console
from rich.table import Table
from simulator.lone import LoneFacts

from swarm_consensus.agreement.machines import PERMITS
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.network.frame import MTU, Frame, Parcels, encode
from swarm_consensus.network.keys import SIGNATURE
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.systems.charging.device import Station
from swarm_consensus.systems.charging.dock_claims import DockClaims
from swarm_consensus.systems.charging.docks import DockConfig, DockModel, Rights
from swarm_consensus.systems.charging.permits import DockPermits
from swarm_consensus.systems.charging.schema import Claims
from swarm_consensus.systems.shared_log.configuration import lease_of
from swarm_consensus.systems.shared_log.log_node import LogConfig
from swarm_consensus.systems.shared_log.schema import Permits
from swarm_consensus.utilities.arrays import Array

QUEUE = "dock"
COUNT = 5  # robots
HELD_S = 10
_PLACE = DockModel(QUEUE, np.zeros(2), 1.0, 40.0, np.zeros((1, 2)))
_decoder = msgspec.msgpack.Decoder(Parcels)


def orders(given: Claims | Permits) -> DockConfig:
    """Return the configuration of one dock with one slot, with the given lease timing."""
    return DockConfig((_PLACE,), ((QUEUE, ((0, 0),)),), lease_of(given, 0.01, RATE))


@dataclass
class Count:
    """Radio traffic."""

    messages: int = 0
    bytes: int = 0


class ByClaim:
    """One robot in range of one dock."""

    def __init__(self, loss: float, seed: int) -> None:
        self.loss, self.rng, self.tick = loss, np.random.default_rng(seed), 1000
        self.rights = DockClaims(0, orders(Claims()))
        self.rights.wanted = frozenset()
        self.station = Station(0, 1, orders(Claims()).lease, FrameVerifier(None, b"", MemoryMarks()))
        self.air = Count()
        # the robot's and the dock's frames of the previous tick
        self._said: tuple[bytes | None, bytes | None] = (None, None)

    def step(self) -> None:
        self.tick += 1
        asked, answered = (None if self.rng.random() < self.loss else said for said in self._said)
        self.rights.begin(self.tick)
        if answered is not None:
            self.rights.take_answer(answered)
        notes = self.rights.due()
        still = (0.0, 0.0, 0.0)
        frame = encode(Frame(0, self.tick, self.tick, still, still, b"", pushing=False, messages=notes))
        answer = self.station.step([] if asked is None else [asked])
        self.air.messages += len(notes) + (answer is not None)
        self.air.bytes += sum(map(len, notes)) + len(answer or b"")
        self._said = (frame, answer)


class ByLog:
    """Five robots that share a log. The last one requests the dock."""

    def __init__(self, hears: Array, loss: float, seed: int) -> None:
        self.hears, self.loss, self.rng, self.tick = hears, loss, np.random.default_rng(seed), 1000
        config, docks = LogConfig(tuple(range(COUNT)), SETTINGS, MeshSettings()), orders(Permits())
        self.robots = []
        for i in range(COUNT):
            semaphores = Semaphores(docks.counts)
            permits = DockPermits(i, docks, semaphores)
            permits.wanted = frozenset()
            self.robots.append(LoneFacts(i, COUNT, config, RATE, machines={PERMITS: semaphores}))
            self.robots[-1].attach(PERMITS, permits)
            self.rights: Rights = permits
        self.air = Count()
        self._said = [b""] * COUNT

    def step(self) -> None:
        self.tick += 1
        heard = [_decoder.decode(said) if said else None for said in self._said]
        lost = self.rng.random(self.hears.shape) < self.loss
        for i, facts in enumerate(self.robots):
            facts.begin(self.tick)
            for j in np.flatnonzero(self.hears[:, i] & ~lost[:, i]).tolist():
                facts.meet(j)
                parcels = heard[j]
                if parcels is not None:
                    facts.hear(j, parcels)
            facts.act()
            self._said[i] = b"".join(map(bytes, facts.take(MTU - BEACON)))
        self.air.messages += sum(len(_decoder.decode(said).entries) for said in self._said if said)
        self.air.bytes += sum(map(len, self._said))


def idle(way: ByClaim | ByLog) -> tuple[float, float]:
    """Return the idle messages and bytes per tick, after 8 s for leader election."""
    for _ in range(8 * RATE):
        way.step()
    way.air = Count()
    for _ in range(20 * RATE):
        way.step()
    return way.air.messages / (20 * RATE), way.air.bytes / (20 * RATE)


def turns(way: ByClaim | ByLog, count: int, held: int) -> tuple[Array, float, float, float]:
    """Return ticks until each grant, messages and bytes per cycle above idle traffic, and idle bytes per tick."""
    messages, size = idle(way)
    way.air, began, found = Count(), way.tick, []
    for _ in range(count):
        way.rights.wanted, asked = frozenset({QUEUE}), way.tick
        while not way.rights.left(QUEUE):
            way.step()
        found.append(way.tick - asked)
        for _ in range(held):
            way.step()
        way.rights.wanted = frozenset()
        way.step()
        while way.rights.grant(QUEUE) or any(True for _ in way.rights.holders(0)):
            way.step()
        for _ in range(int(way.rng.integers(RATE, 2 * RATE))):
            way.step()
    ticks = way.tick - began
    spent = (way.air.messages - messages * ticks) / count, (way.air.bytes - size * ticks) / count
    return np.array(found), *spent, size


def main() -> None:
    """Run the benchmark and print its results."""
    count = number(__doc__, "runs", 200)
    full, line = ~np.eye(COUNT, dtype=bool), in_range(row(COUNT))
    ways: list[tuple[str, Callable[[float], ByClaim | ByLog]]] = [
        ("claim at the dock, 1 hop", lambda loss: ByClaim(loss, 0)),
        ("permit by the log, 1 hop", lambda loss: ByLog(full, loss, 0)),
        ("permit by the log, 4 hops", lambda loss: ByLog(line, loss, 0)),
    ]
    table = Table("method", "loss", "ticks p50", "p99", "messages", "bytes", "bytes/s held", "bytes/s idle")
    table.title = f"A place: {count} turns at {RATE} ticks a second; a signed answer has {SIGNATURE} bytes more"
    rows = []
    for name, make in ways:
        medians, sizes = [], []
        for loss in (0.0, 0.1, 0.3):
            found, messages, size, quiet = turns(make(loss), count, 0)
            _, _, longer, _ = turns(make(loss), max(count // 4, 5), HELD_S * RATE)
            p50, p99 = (f"{np.percentile(found, p):.0f}" for p in (50, 99))
            held = (longer - size) / HELD_S
            table.add_row(
                name, f"{loss:.0%}", p50, p99, f"{messages:.1f}", f"{size:.0f}", f"{held:.0f}", f"{quiet * RATE:.0f}"
            )
            medians.append(np.median(found))
            sizes.append(round(size))
        ticks = f"{min(medians):.0f} to {max(medians):.0f}"
        rows.append({"Method": name, "Median ticks": ticks, "Bytes": f"{min(sizes):,} to {max(sizes):,}"})
    Console(width=110).print(table)
    store(*rows)


if __name__ == "__main__":
    main()
