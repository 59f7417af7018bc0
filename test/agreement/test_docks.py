"""Leases over the simulated log, checked at the dock: which robot uses it when, and with which token. About 6 s.

Robots request the dock, renew, use it and release it, under the network and robot faults of the other simulations. A
suspended robot does nothing, and checks its clock first when it resumes.
"""

from __future__ import annotations

import pytest
from simulator.cluster import BAD, SETTINGS, Cluster
from simulator.faults import Faults
from simulator.host import Components, Host
from simulator.network import TICK

from swarm_consensus.agreement.lease import Grantor, Holder, LeaseSettings, TokenGate
from swarm_consensus.agreement.raft.messages import COMMAND
from swarm_consensus.agreement.semaphore import Ask, GiveBack, PermitGrant, Renew, Request, Semaphores, pack
from swarm_consensus.agreement.sessions import Machine, Outcome, Sessions

LEASE = LeaseSettings(lease_ticks=30, renew_ticks=3, delay_ticks=8, clock_drift=SETTINGS.clock_drift)
PLACES = 2


class Permits(Sessions):
    """The semaphores without sessions, so that requests may be duplicated."""

    permits = PLACES

    def __init__(self, machine: Machine, most: int = 0) -> None:
        super().__init__(machine, most)
        self.docks = Semaphores({"dock": self.permits})

    def apply(self, index: int, data: bytes) -> Outcome:
        return Outcome(0, 0, "done", self.docks.apply(index, data))

    def snapshot(self) -> bytes:
        return self.docks.snapshot()

    def restore(self, state: bytes) -> None:
        if state:
            self.docks.restore(state)


class OnePermit(Permits):
    permits = 1


class Dock:
    """The uses observed at the dock."""

    def __init__(self) -> None:
        self.gate = TokenGate()
        self.most = self.touches = self.refused = self.robots = 0
        self._until: dict[int, int] = {}
        self._known: set[int] = set()

    def touch(self, robot: int, token: int, now: int, until: int) -> None:
        self.touches += 1
        self.refused += not self.gate.admits(token)
        self._until[robot] = until
        self._known.add(robot)
        self.robots = len(self._known)
        self.most = max(self.most, sum(end > now for end in self._until.values()))


class Robot:
    """A client that repeatedly requests, uses and releases the dock."""

    def __init__(self, cluster: Cluster, host: Host, dock: Dock) -> None:
        self._cluster, self._host, self._dock = cluster, host, dock
        self._forget()
        cluster.clock.after(cluster.dice.between(1, TICK), self._turn)

    def _forget(self) -> None:
        self._grantor, self._holder = Grantor(LEASE), Holder(LEASE, since=1 + self._now())
        self._used = self._resting = self._token = 0
        self._replica = self._host.replica

    def _now(self) -> int:
        return 1 + self._cluster.clock.now // self._host.tick_length  # keeps running through a crash, and drifts

    def _turn(self) -> None:
        clock, host = self._cluster.clock, self._host
        clock.after(host.tick_length, self._turn)
        if host.replica is not self._replica:
            self._forget()  # a crash erases its memory
        if host.replica is None or host.is_asleep:
            return
        now = self._now()
        node, docks = host.replica.node, host.replica._sessions.docks  # type: ignore[attr-defined]
        for due in self._grantor.overdue(docks.places, now, leads=node.lead is not None):
            self._say(due)
        mine = next((grant for grant in docks.places["dock"].grants if grant.robot == host.number), None)
        if mine is None:
            self._resting -= 1
            if self._resting < 0 and now % 4 == 0:
                self._say(Ask("dock", host.number))
        else:
            self._have(mine, now)
        host.pump()

    def _have(self, grant: PermitGrant, now: int) -> None:
        if grant.token != self._token:
            self._token, self._used = grant.token, 0
        if self._used > 12:
            self._resting = self._cluster.dice.between(5, 30)
            if now % 4 == 0:  # if the release is lost, the lease expires
                self._say(GiveBack("dock", self._host.number, now))
            return
        if self._holder.renewal_due(now):
            self._say(Renew("dock", grant.token, now))
        if self._may_use(grant, now):
            self._used += 1
            moment = self._cluster.clock.now
            self._dock.touch(self._host.number, grant.token, moment, moment + self._host.tick_length)

    def _may_use(self, grant: PermitGrant, now: int) -> bool:
        return self._holder.may_use(now, grant.renewed)

    def _say(self, request: Request) -> None:
        assert self._host.replica is not None
        self._host.replica.node.propose(pack(request))


class Careless(Robot):
    """Mutant: uses the dock until it learns that its permit was revoked."""

    def _may_use(self, grant: PermitGrant, now: int) -> bool:
        return True


def sail(seed: int, kind: type[Robot] = Robot, sessions: type[Permits] = Permits) -> tuple[Cluster, Dock]:
    """Simulate a period of faults, followed by a period of recovery."""
    cluster, dock = Cluster(seed, Components(sessions=sessions)), Dock()
    for client in cluster.clients:
        client.resting = True
    for host in cluster.hosts:
        kind(cluster, host, dock)
    cluster.faults = Faults(cluster)
    cluster.clock.run(BAD * TICK)
    cluster.faults.end()
    before = dock.touches
    cluster.clock.run((BAD + 200) * TICK)
    assert dock.touches > before, f"nobody gets the dock any more (seed {seed})"
    return cluster, dock


@pytest.mark.release
@pytest.mark.parametrize("sessions", [Permits, OnePermit])
def test_never_more_robots_at_the_dock_than_places(sessions: type[Permits]) -> None:
    for seed in range(12):
        _, dock = sail(seed, sessions=sessions)
        assert dock.most <= sessions.permits, f"{dock.most} robots at once (seed {seed})"
        assert dock.robots > 1


@pytest.mark.release
def test_tokens_never_go_backwards_at_a_single_dock() -> None:
    for seed in range(12, 20):
        cluster, dock = sail(seed, sessions=OnePermit)
        assert dock.refused == 0
        assert sum(entry.kind == COMMAND for entry in cluster.checks.applied.values()) > 20


@pytest.mark.release
def test_fencing_token_exposes_a_holder_that_ignores_lease_expiry() -> None:
    docks = (sail(seed, Careless, OnePermit)[1] for seed in range(24))
    assert any(dock.most > 1 and dock.refused for dock in docks)


def test_a_permit_that_was_released_before_a_crash_is_not_used_from_an_old_copy_of_the_log() -> None:
    log, old_copy = Semaphores({"dock": 1}), Semaphores({"dock": 1})
    for request in (Ask("dock", 0), Ask("dock", 1), Renew("dock", 1, 10)):
        log.apply(0, pack(request))
    old_copy.restore(log.snapshot())
    log.apply(0, pack(GiveBack("dock", 0, 11)))
    (released,), (successor,) = old_copy.places["dock"].grants, log.places["dock"].grants
    assert (released.robot, successor.robot) == (0, 1)
    assert Holder(LEASE, since=1).may_use(13, released.renewed)  # the lease itself has not ended
    assert not Holder(LEASE, since=12).may_use(13, released.renewed)
