"""Fault injection, both random and targeted.

Random faults miss bugs that need a specific sequence of events. Targeted faults therefore wait for a critical moment: a
member has just become leader, granted a vote, appended a configuration or transferred leadership.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from simulator.dice import Dice
from simulator.host import Host
from simulator.network import TICK, Weather
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import (
    MEMBERS,
    Append,
    AppendReply,
    Message,
    TimeoutNow,
    VoteReply,
    VoteRequest,
)
from swarm_consensus.errors import SwarmError

if TYPE_CHECKING:
    from simulator.cluster import Cluster


class Faults:
    """Injects faults into a cluster, at rates drawn from its seed."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._dice = cluster.dice
        self._active = True
        self.lost = 0  # number of lost disks
        self._kept: list[Message] = []  # replayed much later
        dice = self._dice
        self._crashes = dice.pick((0.0, 0.02, 0.08))
        self._splits = dice.pick((0.0, 0.03, 0.1))
        self._sleeps = dice.pick((0.0, 0.03))
        self._crowds = dice.pick((0.0, 0.0, 0.1))
        self._changes = dice.pick((0.0, 0.1, 0.5))
        self._replays = dice.pick((0.0, 0.1))
        self._hunts = dice.pick((0.0, 0.03))
        self._malice = dice.pick((0.0, 0.3, 0.8))  # probability of exploiting a critical moment
        cluster.network.weather = Weather(
            loss=dice.pick((0.0, 0.05, 0.3)),
            duplicate=dice.pick((0.0, 0.1, 0.3)),
            delay=dice.pick((TICK // 2, TICK, 3 * TICK)),
            straggler=dice.pick((0.0, 0.02, 0.1)),
        )
        cluster.clock.after(TICK, self._turn)
        self._disks = Dice(cluster.seed)  # a separate stream, so that disk loss does not shift the other draws
        if cluster.loses_disks:
            cluster.clock.after(TICK, self._lose)

    def end(self) -> None:
        """Stop injecting faults, heal the network and restart all crashed members."""
        self._active = False
        self._cluster.network.heal()
        for host in self._cluster.hosts:
            host.storage.power_cut = None
            host.start()
            host.crowd(False)

    def _turn(self) -> None:
        """Inject this tick's random faults."""
        if not self._active:
            return
        dice, cluster = self._dice, self._cluster
        cluster.clock.after(TICK, self._turn)
        if dice.chance(self._crashes):
            self._crash(dice.pick(cluster.hosts))
        if dice.chance(self._splits):
            self._split()
        if dice.chance(self._splits):
            cluster.network.cut.clear()
        if dice.chance(self._sleeps):
            dice.pick(cluster.hosts).sleep(dice.between(1, 25) * TICK)
        if dice.chance(self._crowds):
            dice.pick(cluster.hosts).crowd(dice.chance(0.5))
        if dice.chance(self._changes) and (not cluster.loses_disks or cluster.is_whole()):
            self._change()
        if dice.chance(self._hunts):
            self._hunt()
        if self._kept and dice.chance(self._replays):
            for _ in range(dice.between(1, 5)):
                cluster.deliver(dice.pick(self._kept))

    # Random faults

    def _crash(self, host: Host) -> None:
        """Crash now or during the next write, and restart later."""
        dice = self._dice
        if dice.chance(0.5):
            host.storage.power_cut = dice.pick(("before", "after"))
        else:
            host.crash()
        self._cluster.clock.after(dice.between(1, 40) * TICK, self._revive, host)

    def _lose(self) -> None:
        """Occasionally replace a robot's disk with an empty one and restart the robot."""
        dice, cluster = self._disks, self._cluster
        if not self._active:
            return
        cluster.clock.after(TICK, self._lose)
        if dice.chance(0.3) and cluster.is_whole():
            host = dice.pick(cluster.hosts)
            host.lose_disk(1000 + cluster.clock.fresh())
            self.lost += 1
            cluster.clock.after(dice.between(1, 10) * TICK, self._revive, host)

    def _revive(self, host: Host) -> None:
        if self._active:
            host.start()

    def _split(self) -> None:
        """Partition the network in two, cut random directed links, or isolate a leader."""
        dice, cluster = self._dice, self._cluster
        network, numbers = cluster.network, range(len(cluster.hosts))
        network.cut.clear()
        kind = dice.between(0, 3)
        if kind == 0:
            side = {number for number in numbers if dice.chance(0.5)}
            network.split(side, set(numbers) - side)
        elif kind == 1:
            network.cut.update((a, b) for a in numbers for b in numbers if dice.chance(0.3))
        else:
            leaders = [host.number for host in cluster.hosts if host.leads()]
            self._isolate(dice.pick(leaders or numbers), one_way=kind == 3)

    def _isolate(self, number: int, one_way: bool = False) -> None:
        """Isolate a member, possibly together with a second one. With `one_way`, cut only inbound links."""
        dice, cluster = self._dice, self._cluster
        group = {number} | ({dice.between(0, len(cluster.hosts) - 1)} if dice.chance(0.5) else set())
        others = {host.number for host in cluster.hosts} - group
        if one_way:
            cluster.network.cut.update((other, each) for other in others for each in group)
        else:
            cluster.network.split(group, others)

    def _hunt(self) -> None:
        """Provoke a stale read: cut the leader's link to one member, then isolate the leader during its lease.

        In half of the cases the other followers restart at that moment, and so forget their last contact with the
        leader.
        """
        dice, cluster = self._dice, self._cluster
        leaders = [host.number for host in cluster.hosts if host.leads()]
        if not leaders:
            return
        leader, rival = leaders[-1], dice.between(0, len(cluster.hosts) - 1)
        cluster.network.weather = Weather(delay=TICK // 2)
        cluster.network.cut = {(leader, rival)}
        cluster.clock.after(dice.between(8, 30) * TICK, self._strike, leader, rival, dice.chance(0.5))

    def _strike(self, leader: int, rival: int, forgetful: bool) -> None:
        cluster = self._cluster
        if not self._active:
            return
        others = {host.number for host in cluster.hosts} - {leader}
        cluster.network.cut.clear()
        cluster.network.split({leader}, others)
        for number in others - {rival} if forgetful else ():
            cluster.hosts[number].crash()
            cluster.hosts[number].start()

    def _change(self) -> None:
        """Request a membership change or a leadership transfer."""
        dice, cluster = self._dice, self._cluster
        leaders = [host for host in cluster.hosts if host.node and host.node.lead and not host.is_asleep]
        if not leaders:
            return
        host = dice.pick(leaders)
        node = host.node
        if node is None:
            return
        config = node.state.members.current
        member = dice.between(0, len(cluster.hosts) - 1)
        voters, learners = set(config.voters) - {member}, set(config.learners) - {member}
        try:
            if dice.chance(0.3):
                node.transfer(member)
            elif member in config.learners and dice.chance(0.8):
                node.change(members([*voters, member], list(learners)))
            elif member in config.voters and (len(voters) >= 3 or dice.chance(0.1)):
                node.change(members(list(voters), [*learners, member] if dice.chance(0.5) else list(learners)))
            elif member not in config.voters:
                node.change(members(config.voters, [*learners, member]))
        except SwarmError:
            return
        host.pump()

    # Targeted faults

    def see(self, host: Host, messages: list[Message]) -> None:
        """Inspect a member's outgoing messages for a critical moment to inject a fault."""
        if not self._active:
            return
        if self._replays and messages:
            self._keep(self._dice.pick(messages))
        if self._malice:
            for message in messages:
                self._use(host, message)

    def _keep(self, message: Message) -> None:
        """Store a message for replay. The first ten are never evicted."""
        if len(self._kept) < 60:
            self._kept.append(message)
        else:
            self._kept[self._dice.between(10, 59)] = message

    def _use(self, host: Host, message: Message) -> None:
        dice = self._dice
        if isinstance(message, VoteReply) and message.granted and not message.pre:
            if dice.chance(self._malice / 2):  # tests that the vote is durable
                host.crash()
                self._cluster.clock.after(dice.between(0, 2) * TICK, self._revive, host)
            if dice.chance(self._malice):  # tests that a duplicated vote counts once
                self._cluster.network.send(message)
        elif isinstance(message, VoteRequest):
            self._use_candidacy(message)
        elif isinstance(message, Append):
            self._use_append(host, message)
        elif isinstance(message, TimeoutNow) and dice.chance(self._malice):
            self._cluster.clock.after(dice.between(5, 40) * TICK, self._cluster.deliver, message)
        elif isinstance(message, AppendReply) and message.success and dice.chance(self._malice / 50):
            if dice.chance(0.5):  # tests that acknowledged entries are durable
                host.crash()
                self._cluster.clock.after(dice.between(0, 2) * TICK, self._revive, host)
            else:  # tests that a stale acknowledgement does not count for newer entries
                self._cluster.clock.after(dice.between(5, 60) * TICK, self._cluster.deliver, message)

    def _use_candidacy(self, request: VoteRequest) -> None:
        """Isolate the leader while another member campaigns; during a pre-vote, also restart the other voters."""
        dice, cluster = self._dice, self._cluster
        leaders = [host.number for host in cluster.hosts if host.leads()]
        if not leaders:
            if not request.pre and dice.chance(self._malice / 4):
                self._isolate(dice.between(0, len(cluster.hosts) - 1))
        elif dice.chance(self._malice / (6 if request.pre else 2)):
            cluster.clock.after(1, self._strike, dice.pick(leaders), request.sender, request.pre)

    def _use_append(self, host: Host, message: Append) -> None:
        dice = self._dice
        fresh = any(entry.kind == MEMBERS for entry in message.entries) or (
            message.entries and message.entries[-1].term == message.term and message.previous_term < message.term
        )
        if fresh and dice.chance(self._malice / 4):  # a new leader, or a new configuration
            self._isolate(host.number)
        elif fresh and dice.chance(self._malice / 8):
            self._crash(host)
