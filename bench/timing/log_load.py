"""Radio load of the replicated log: bytes per second and robot, idle and busy, and commit latency in ticks.

Robots are stationary as in `mesh`; each has a replica and five vote. Idle: no commands. Busy: five entries per second
in total, from each robot in turn. Flooded: one per second from every robot. A command is committed when its leader
knows that a majority stores it; a retried command counts once. Timeouts are the world file's defaults, multiplied by
2.7 for 50 robots, which are up to ten hops apart.
"""

from __future__ import annotations

from dataclasses import dataclass, field

import _support  # noqa: F401
import msgspec
import numpy as np
from experiments.arguments import number
from mesh import RATE, in_range, row, square
from rich.console import Console
from rich.table import Table
from simulator.lone import LoneFacts

from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.network.frame import MTU, Parcels
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.systems.shared_log.log_node import LogConfig
from swarm_consensus.utilities.arrays import Array

SETTINGS = Settings(election_ticks=30, heartbeat_ticks=8, delay_ticks=6, message_bytes=480)  # the scenario's defaults
FAR = Settings(election_ticks=80, heartbeat_ticks=20, delay_ticks=18, message_bytes=480)
BEACON = 300  # bytes per frame that the mesh cannot use
_decoder = msgspec.msgpack.Decoder(Parcels)


@dataclass
class Sharing:
    """Stationary robots that share a log."""

    hears: Array  # (n, n)
    voters: tuple[int, ...]
    loss: float
    seed: int
    report: int = 0  # ticks
    tick: int = 1000
    air: list[bytes] = field(default_factory=list)

    def __post_init__(self) -> None:
        count = len(self.hears)
        self.rng = np.random.default_rng(self.seed)
        settings = SETTINGS if count < 50 else FAR
        orders = LogConfig(self.voters, settings, MeshSettings(), self.report)
        self.robots = [LoneFacts(i, count, orders, RATE) for i in range(count)]
        self.air = [b""] * count

    def step(self, request: int | None = None) -> None:
        """Advance one tick, in which robot `request`, if given, proposes a command."""
        self.tick += 1
        heard, self.air = self.air, [b""] * len(self.robots)
        lost = self.rng.random(self.hears.shape) < self.loss
        for i, facts in enumerate(self.robots):
            facts.begin(self.tick)
            for j in np.flatnonzero(self.hears[:, i] & ~lost[:, i]).tolist():
                facts.meet(j)
                if heard[j]:
                    facts.hear(j, _decoder.decode(heard[j]))
            if request == i and facts._replica is not None:
                facts._replica.node.propose(bytes(20))
            facts.act()
            self.air[i] = b"".join(map(bytes, facts.take(MTU - BEACON)))

    def leader(self) -> int | None:
        """Return the leader, or None unless there is exactly one."""
        leads = [i for i, facts in enumerate(self.robots) if facts._replica and facts._replica.node.lead]
        return leads[0] if len(leads) == 1 else None

    def commit(self, robot: int) -> int:
        """Return a robot's commit index."""
        replica = self.robots[robot]._replica
        return 0 if replica is None else replica.node.state.log.commit

    def settled(self, robot: int, after: int) -> set[bytes]:
        """Return the distinct committed commands in a robot's log after an index."""
        log = self.robots[robot].state.log
        return {entry.data for entry in log.between(max(after, log.base) + 1, log.commit) if entry.data}


def spent(count: int, loss: float, report: int, seed: int, seconds: int) -> tuple[float, float, float]:
    """Mean and maximum bytes/s per robot, and commits per second, after a warm-up of 8 s."""
    place = square(count, np.random.default_rng(seed))
    sharing = Sharing(in_range(place), tuple(range(5)), loss, seed, report)
    for _ in range(8 * RATE):
        sharing.step()
    before = np.array([facts.mesh.sent for facts in sharing.robots])
    settled: set[bytes] = set()
    for _ in range(seconds * RATE):
        known = sharing.commit(0)
        sharing.step()
        settled |= sharing.settled(0, known)
    each = (np.array([facts.mesh.sent for facts in sharing.robots]) - before) / seconds
    return float(each.mean()), float(each.max()), len(settled) / seconds


def ticks(hears: Array, voters: tuple[int, ...], loss: float, count: int, seed: int = 0) -> Array:
    """Ticks from a request's arrival at the leader to its commit, for sequential requests."""
    sharing, found = Sharing(hears, voters, loss, seed), []
    while len(found) < count:
        leader = sharing.leader()
        if leader is None or sharing.tick < 1000 + 8 * RATE:
            sharing.step()
            continue
        before, begin = sharing.commit(leader), sharing.tick + 1
        sharing.step(request=leader)
        while sharing.commit(leader) == before and sharing.leader() == leader:
            sharing.step()
        if sharing.leader() == leader:
            found.append(sharing.tick - begin)
        for _ in range(int(sharing.rng.integers(1, 20))):
            sharing.step()
    return np.array(found)


def main() -> None:
    """Run the benchmark and print its results."""
    seconds = number(__doc__, "seconds", 20)
    table = Table("robots", "loss", "", "bytes/s per robot", "top sender", "commits/s", title="Radio load of the log")
    for count in (5, 10, 20, 50):
        for loss in (0.0, 0.3):
            loads = {"idle": 0, "busy": RATE * count // 5, "flooded": RATE}
            for load, report in loads.items() if count > 5 else list(loads.items())[:2]:
                mean, most, settled = spent(count, loss, report, 0, seconds)
                words = f"{count}", f"{loss:.0%}", load
                table.add_row(*words, f"{mean:.0f}", f"{most:.0f}", f"{settled:.1f}")
    console = Console(width=110)
    console.print(table)
    shown = Table("case", "p50", "p99", "max", title="Ticks from the request to the commit")
    full = ~np.eye(5, dtype=bool)
    for name, hears, voters, loss, count in (
        ("5 robots, one hop, no loss", full, (0, 1, 2, 3, 4), 0.0, 200),
        ("5 robots, one hop, 30 % loss", full, (0, 1, 2, 3, 4), 0.3, 300),
        ("2 voters, 4 hops apart, no loss", in_range(row(5)), (0, 4), 0.0, 200),
        ("2 voters, 4 hops apart, 30 % loss", in_range(row(5)), (0, 4), 0.3, 300),
    ):
        found = ticks(hears, voters, loss, count)
        shown.add_row(name, *(f"{np.percentile(found, p):.0f}" for p in (50, 99)), f"{found.max()}")
    console.print(shown)


if __name__ == "__main__":
    main()
