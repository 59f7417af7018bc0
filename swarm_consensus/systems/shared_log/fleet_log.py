"""The replicated log with ``starts: anywhere``: its voters follow the fleet, and it survives their loss."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.identity import BLANK, NamedState
from swarm_consensus.agreement.raft.messages import Append, AppendReply, Chunk, Config, Message
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.raft.state import GENERATION
from swarm_consensus.agreement.replica import Replica
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.errors import try_decode
from swarm_consensus.safety.ledger import Ledger, Stage
from swarm_consensus.systems.shared_log import recovery
from swarm_consensus.systems.shared_log.log_node import LogConfig, LogNode
from swarm_consensus.systems.shared_log.recovery import CopyOffer
from swarm_consensus.systems.shared_log.replacement import SILENCE, VoterReplacement, next_config
from swarm_consensus.systems.shared_log.status import LogStatus

OFFER = b"\xc2"  # first byte of an `CopyOffer`; no Raft message starts with it
_QUIET = 2  # election timeouts without a leader after which a robot sends offers
_CROWD = 16  # robots that send one offer each per election timeout; more take turns
_FRESH = 4  # periods for which an offer counts
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(CopyOffer)


def leaving(fleet: Ledger) -> set[int]:
    """Return the robots that have left, are away or are retired."""
    return {robot for robot in range(len(fleet.seats)) if fleet.is_gone(robot) or fleet.is_retired(robot)}


def dismissed(fleet: Ledger) -> set[int]:
    """Return the robots that are away or retired, and so not expected at the next start."""
    return {robot for robot, seat in enumerate(fleet.seats) if seat.stage is Stage.AWAY or seat.retired}


class _FleetVoters(VoterReplacement):
    """Moves the votes to robots that stay. If all leave, all get a vote, so that any majority can resume the log."""

    def __init__(self, own: int, config: LogConfig, fleet: Ledger) -> None:
        super().__init__(own, len(config.voters), config.replace, config.computers)
        self._fleet = fleet
        self._settling = config.settings.delay_ticks
        self._gone: set[int] = set()
        self._quiet = 0  # ticks since the last robot left

    def act(self, node: Node, tick: int) -> None:
        gone = leaving(self._fleet)
        self._gone, self._quiet = gone, self._quiet + 1 if gone <= self._gone else 0
        super().act(node, tick)

    def _next(self, config: Config, heard: set[int], fit: set[int]) -> Config | None:
        gone, wanted = self._gone, self._wanted
        if gone >= {self._own, *heard, *(range(len(self._fleet.seats)) if self._patient else ())}:
            gone, wanted = dismissed(self._fleet), len(self._fleet.seats)
        elif self._quiet < self._settling:
            return None  # robots often leave together, and a handover to one of them would waste round trips
        else:
            gone = gone | self._stand_ins(config, heard - gone, fit - gone, gone)
        return next_config(config, self._own, heard, fit, wanted, gone, self._patient)


class FleetLog(LogNode):
    """A `LogNode` that follows the robot's membership ledger `fleet`. It always replaces silent voters.

    The other arguments are those of `LogNode`, and must include `names`.
    """

    def __init__(self, fleet: Ledger, own: int, count: int, config: LogConfig, *more: Any, **named: Any) -> None:
        self._fleet = fleet
        self._led: int | None = None  # tick of the last contact with a leader, or of the start
        self._offers: dict[int, tuple[CopyOffer, int]] = {}  # by robot, with the tick of arrival
        self._waits = ""  # for whom the log waits, with the repair
        self._copied = 0  # the last generation before which it has kept a copy
        self._is_new = True  # it has had no leader since its start
        config = replace(config, replace=config.replace or SILENCE * config.settings.election_ticks)
        super().__init__(own, count, config, *more, **named)

    def _replacement(self, config: LogConfig) -> VoterReplacement:
        return _FleetVoters(self._own, config, self._fleet)

    def _fenced(self, machines: Mapping[str, Machine]) -> Mapping[str, Machine]:
        self._state_machines = list(machines.values())
        return machines

    @property
    def is_handed_over(self) -> bool:
        """Whether the log can do without the robots that leave. They all wait for that, since they relay messages."""
        state, gone, everybody = self.state, leaving(self._fleet), set(range(len(self._fleet.seats)))
        voters = set(state.members.current.voters)
        if self._own not in (*voters, *state.members.current.learners):
            return True  # it is retired, and the leader sends it nothing more
        is_settled = voters >= everybody - dismissed(self._fleet) if gone == everybody else not voters & gone
        return is_settled and state.members.index <= state.log.commit

    def take_in(self, origin: int, payload: bytes) -> bool:
        if payload[:1] != OFFER:
            return super().take_in(origin, payload)
        offer = try_decode(_decoder, payload[1:])
        if offer is None:
            self.faults += 1
            return True
        state = self._named
        if offer.log != BLANK and self._replica is not None:  # a learner's copy can be recovered too
            self._replica.node.note_existing_log(origin)
        if offer.log != state.identity and BLANK not in (offer.log, state.identity):
            offer = CopyOffer(BLANK, 0, 0, 0, offer.voters, None, offer.is_idle)  # another log is no copy of this one
        elif offer.generation < state.term // GENERATION:
            state.send(AppendReply(state.term, self._own, origin, False, 0, 0))  # as to a stale leader
        self._offers[origin] = offer, self._tick
        return True

    @property
    def _named(self) -> NamedState:
        state = self.state
        assert isinstance(state, NamedState)
        return state

    def _deliver(self, replica: Replica, received: Iterable[Message]) -> None:
        state, settings, tick, received = self._named, self._settings, self._tick, list(received)
        self._keep_copy(state, received)
        super()._deliver(replica, received)
        self._led = tick if self._led is None else self._led
        waited = tick - self._led
        if self.leads or any(isinstance(each, Append | Chunk) and each.term == state.term for each in received):
            self._led = tick
            self._offers = {}
            self._waits = ""
            self._is_new = False
        elif waited >= _QUIET * settings.election_ticks:
            self._look_for_voters(replica, waited)
        elif self._is_new and waited < settings.election_ticks and state.log.last and state.may_lead():
            self._send_offer(recovery.offer_of(state, is_idle=False), settings.heartbeat_ticks)

    def _keep_copy(self, state: NamedState, received: list[Message]) -> None:
        """Copy a voter's file before a recovered log replaces it, since it may hold entries that were lost."""
        for message in received:
            generation = message.term // GENERATION
            is_newer = generation > max(state.log.last_term // GENERATION, self._copied)
            if is_newer and isinstance(message, Chunk) and self._own in state.members.current.voters:
                self._copied = generation
                with suppress(StorageError):  # the copy is only for inspection
                    self._storage.keep_copy(f"before-{generation}")

    def _send_offer(self, offer: CopyOffer, period: int) -> None:
        """Send an offer to all robots if it has changed, or `period` ticks have passed."""
        last, when = self._offers.get(self._own, (None, 0))
        if offer != last or self._tick - when >= period:
            self._offers[self._own] = offer, self._tick
            others = [robot for robot in range(len(self._fleet.seats)) if robot != self._own]
            self.mesh.send(others, OFFER + _encoder.encode(offer))

    def _look_for_voters(self, replica: Replica, waited: int) -> None:
        """Exchange offers; find out for whom the log waits, and recover it if an operator has given them up."""
        own, tick, count = self._own, self._tick, len(self._fleet.seats)
        period = self._settings.election_ticks * math.ceil(count / _CROWD)
        offer = recovery.offer_of(self._named, is_idle=waited >= self._config.lock_lease.lease_ticks)
        self._send_offer(offer, period)
        offers = {robot: each for robot, (each, when) in self._offers.items() if tick - when < _FRESH * period}
        self._waits = self._advice(offers)
        if not self.failed and recovery.must_recover(own, offers, self._fleet):
            start = recovery.generation_start(own, tick // self._rate, offer.generation)
            self._machines.reveal()
            recovery.recover(replica.node, replica.sessions, self._state_machines, start)
            self._led, self._offers = tick, {}

    def _advice(self, offers: Mapping[int, CopyOffer]) -> str:
        """Return for whom the log waits, or ''. A robot that is running is awaited only if its disk does not count."""
        awaited, name = recovery.awaited(offers, self._fleet), self._named.roster.name
        who = ", ".join(map(name, awaited))
        if awaited and all(robot in offers for robot in awaited):
            return f"too few voters have the log: switch {name(min(awaited))} off, and 'swarm fleet away --force'"
        return f"waiting for {who}: switch on, or 'swarm fleet away --force'" if who else ""

    def standing(self, names: Sequence[str]) -> LogStatus | None:
        status = super().standing(names)
        return replace(status, leader="", waits=self._waits) if status is not None and self._waits else status
