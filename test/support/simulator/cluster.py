"""Seeded simulation of a Raft cluster: a phase of fault injection, then a phase in which it must recover."""

from __future__ import annotations

from dataclasses import replace

import msgspec

from simulator.checks import Checks, Violation
from simulator.client import Client
from simulator.counters import Counters
from simulator.dice import Dice
from simulator.faults import Faults
from simulator.host import Components, Host
from simulator.linearizability import Operation, faulty_keys
from simulator.network import TICK, Clock, Network
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import MEMBERS, Config, Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import ReplicaNews

BAD = 300  # ticks of fault injection
LOSING = (4, 1)  # (modulus, remainder) of the seeds that include disk loss
GOOD = 200  # ticks within which every client must make progress again
# Large clock drift and small windows, messages and snapshots make short runs reach the edge cases.
SETTINGS = Settings(clock_drift=0.1, message_bytes=64, window=8, snapshot_entries=12)


class Cluster:
    """The robots, clients and faults of one run, fully determined by the seed.

    Without `settings`, the seed also decides whether lease reads are enabled, and whether the leader broadcasts.
    """

    def __init__(self, seed: int, parts: Components | None = None, settings: Settings | None = None) -> None:
        parts = parts or Components()
        self.dice = dice = Dice(seed)
        settings = settings or replace(SETTINGS, lease_reads=dice.chance(0.7), broadcasts=seed % 3 == 2)
        self.clock = Clock()
        self.network = Network(self.clock, dice, self.deliver)
        self.checks = Checks(lambda: parts.sessions(Counters(), most=6))
        self.history: list[Operation] = []
        self.faults: Faults | None = None
        self.clients: list[Client] = []
        count, voting = dice.pick(((3, 3), (4, 3), (5, 3), (5, 5), (6, 5)))
        config = members(range(voting), range(voting, count))
        self.seed, self._fsync = seed, parts.fsync
        self.loses_disks = seed % LOSING[0] == LOSING[1]
        given = (settings, config, parts, self.clock, dice, self.network, self.checks, self._report)
        self.hosts = [Host(number, *given, disk=self.loses_disks * (number + 1)) for number in range(count)]
        self.clients = [Client(number, self.hosts, self.clock, dice, self.history) for number in range(4)]

    def deliver(self, message: Message) -> None:
        self.hosts[message.to].hear(message)

    def _report(self, host: Host, news: ReplicaNews) -> None:
        if self.faults and news.messages:
            self.faults.see(host, news.messages)
        if news.outcomes or news.reads:
            for client in self.clients:
                client.hear(host, news.outcomes, news.reads)

    def is_whole(self) -> bool:
        """Return whether the latest configuration is committed and all its voters still have the disks that it lists.

        A lost disk counts as a permanent failure, and three voters tolerate only one.
        """
        known = [entry for host in self.hosts for entry in host.storage.load().entries if entry.kind == MEMBERS]
        if self._fsync:  # a configuration may be in force, or on its way, before any disk has it
            known += [entry for entry in self.checks.undecided() if entry.kind == MEMBERS]
        settled = [entry for entry in self.checks.applied.values() if entry.kind == MEMBERS]
        if not settled or any(entry not in settled for entry in known):
            return False
        config = msgspec.msgpack.decode(settled[-1].data, type=Config)
        return len(config.voters) > 2 and all(self.hosts[v].disk == config.disk_of(v) for v in config.voters)

    def run(self) -> None:
        """Run both phases; raise `Violation` if a property does not hold."""
        self.faults = Faults(self)
        self.clock.run(BAD * TICK)
        self.faults.end()
        done = [client.done for client in self.clients]
        self.clock.run((BAD + GOOD) * TICK)
        if any(client.done <= before for client, before in zip(self.clients, done, strict=True)):
            raise Violation("progress: a client was not served for 200 ticks after everything was mended")
        self._settle()
        faulty = faulty_keys(self.history)
        if faulty:
            raise Violation(f"linearizability: no order of the operations explains the answers about key {faulty[0]}")

    def _settle(self) -> None:
        """Let the clients finish, and check that all members catch up with a single leader."""
        for client in self.clients:
            client.resting = True
        self.clock.run((BAD + GOOD + 100) * TICK)
        for client in self.clients:
            client.leave_open()
        leaders = [host for host in self.hosts if host.node and host.node.lead]
        if len(leaders) != 1 or leaders[0].node is None:
            raise Violation(f"progress: {len(leaders)} leaders in a sound network")
        log, config = leaders[0].node.state.log, leaders[0].node.state.members.current
        for number in (*config.voters, *config.learners):
            node = self.hosts[number].node
            if node is None or node.state.log.applied != log.last:
                raise Violation(f"progress: member {number} has not caught up")


def run(seed: int, parts: Components | None = None) -> Cluster:
    """Run one seed. A `Violation` includes the seed in its message."""
    cluster = Cluster(seed, parts)
    try:
        cluster.run()
    except Violation as violation:
        raise Violation(f"{violation} (seed {seed}, at tick {cluster.clock.now // TICK})") from None
    return cluster
