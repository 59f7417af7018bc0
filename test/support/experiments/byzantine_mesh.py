"""Byzantine agreement over a line of robots with compromised members.

See ``bench/campaigns/byzantine_mesh.py``.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

import msgspec
import numpy as np

from swarm_consensus.agreement.byzantine.decision import Timing
from swarm_consensus.agreement.quorum import max_byzantine_faults
from swarm_consensus.network.frame import Parcels
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.decisions.captured import Plot, Traitor
from swarm_consensus.systems.decisions.decisions import Decisions, DecisionsConfig, DecisionTask, Keys
from swarm_consensus.systems.decisions.replicas import (
    ABORT,
    COMMIT,
    DecisionConfig,
    Participant,
    ReplicaConfig,
    Subject,
    VotingReplica,
)

KEYS = [PrivateKey(bytes((number + 1,)) * 32) for number in range(16)]
NAMES = [f"r{number}" for number in range(16)]
TIMING = Timing(patience=100, again=60)
_decoder = msgspec.msgpack.Decoder(Parcels)


class Council:
    """A line of robots that makes one decision.

    Parameters
    ----------
    count, members
        The number of robots, and the voters among them (default: all).
    traitors
        Byzantine members.
    about
        The subject of the decision.
    reach
        Radio range, in positions along the line.
    loss
        Packet loss probability, independent per receiver.
    honest
        Creates an honest member.
    budget
        Each robot's mesh byte budget, bytes/s.
    """

    def __init__(
        self,
        count: int = 4,
        members: Sequence[int] | None = None,
        traitors: Sequence[int] = (),
        about: Subject = "meeting_point",
        abort: Sequence[int] = (),
        reach: int = 16,
        loss: float = 0.0,
        seed: int = 0,
        honest: Callable[[ReplicaConfig], Participant] = VotingReplica,
        budget: int = 8000,
    ) -> None:
        voting = tuple(range(count)) if members is None else tuple(members)
        self.question = DecisionConfig("q", about, b"council", voting, max_byzantine_faults(len(voting)))
        self.count, self.reach, self.loss, self.budget = count, reach, loss, budget
        self.traitors, self.abort = set(traitors), set(abort)
        self.rng = np.random.default_rng(seed)
        self.honest_member = honest
        others = [robot for robot in voting if robot not in self.traitors]
        values = (b"\x40" + bytes(15), b"\xc0" + bytes(15)) if about == "meeting_point" else (COMMIT, ABORT)
        self.plot = Plot(values, {robot: number % 2 for number, robot in enumerate(others)})
        self.disks = [MemoryDisk() for _ in range(count)]
        self.off: set[int] = set()
        self.tick = 100
        self.robots = [self.make(robot) for robot in range(count)]
        self.said: list[bytes] = [b""] * count

    def make(self, robot: int) -> Decisions:
        """Start a robot from its disk."""
        value = None if self.question.about == "meeting_point" else ABORT if robot in self.abort else COMMIT
        kind = partial(Traitor, self.plot) if robot in self.traitors else self.honest_member
        orders = DecisionsConfig((DecisionTask(self.question, TIMING, value, kind),))
        mesh = Mesh(robot, self.count, MeshSettings(bytes_s=self.budget), 20)
        keys = Keys(KEYS[robot], tuple(key.public for key in KEYS[: self.count]))
        found = Decisions(robot, orders, keys, mesh, self.disks[robot], np.zeros((0, 2)), ())
        found.start(np.array([float(robot), 0.5, 0.0]))
        return found

    def restart(self, robot: int) -> None:
        self.robots[robot] = self.make(robot)
        self.said[robot] = b""

    def step(self, ticks: int = 1) -> None:
        for _ in range(ticks):
            self.tick += 1
            before, self.said = self.said, [b""] * self.count
            for i, robot in enumerate(self.robots):
                if i not in self.off:
                    self._tick(i, robot, before)

    def _tick(self, i: int, robot: Decisions, before: list[bytes]) -> None:
        mesh = robot._mesh
        mesh.begin(self.tick)
        for j in range(self.count):
            if j == i or j in self.off or abs(i - j) > self.reach or self.rng.random() < self.loss:
                continue
            mesh.meet(j)
            if before[j]:
                for origin, payload in mesh.unpack(j, _decoder.decode(before[j])):
                    assert robot.take_in(origin, payload)
        robot.act()
        self.said[i] = b"".join(map(bytes, mesh.take(1000)))

    def honest(self) -> list[int]:
        """Return the honest robots that are running."""
        return [robot for robot in range(self.count) if robot not in self.traitors | self.off]

    def values(self) -> list[str]:
        """Return the decision known to each honest robot, or '' for none."""
        return [self.robots[robot].status(NAMES)[0].value for robot in self.honest()]

    def run(self, most: int = 3000) -> Council:
        """Run until all honest robots know the decision."""
        while not all(self.values()):
            self.step()
            assert self.tick < most, f"not decided by {most}: {self.values()}"
        return self

    def proven(self) -> set[str]:
        """Return the robots against which an honest robot holds an equivocation proof."""
        return {liar for robot in self.honest() for liar in self.robots[robot].status(NAMES)[0].liars}
