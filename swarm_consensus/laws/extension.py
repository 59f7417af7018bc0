"""Connects a motion law to its peers: the mission time, headings, shared values, and notes along the graph."""

from __future__ import annotations

from msgspec import Raw, msgpack

from swarm_consensus.errors import try_decode
from swarm_consensus.laws.clock import LONGEST_LEAD_S
from swarm_consensus.laws.exchange import LawExchange, PeerLaw
from swarm_consensus.laws.relay import Carried, LawRelay
from swarm_consensus.laws.values import encoded
from swarm_consensus.network.decoded_frame import LAW_RELAY, LAW_START, LAW_STATE, DecodedFrame, note
from swarm_consensus.network.frame import ROBOTS, Note, packed
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.intents import Source
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.radio.frame_builder import OwnNotes
from swarm_consensus.robot.radio.listener import FrameListener
from swarm_consensus.robot.shaping import MotionProposal
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.reasons import ActiveStop, Reason
from swarm_consensus.safety.shield import ShieldStep

_MISSED_S = 0.3  # without a frame of a neighbour, after which a robot asks for relays
_AHEAD = 2  # ticks by which a frame may be newer than the robot's clock
_any_value = msgpack.Decoder(Raw)


class LawMessages(FrameListener):
    """Reads and writes the extension's notes in frames."""

    def __init__(self, robot: Parts, exchange: LawExchange) -> None:
        super().__init__()
        self._robot = robot
        self._exchange = exchange
        self._relay = LawRelay(robot.config.rate)
        self._heard = [-1] * ROBOTS  # tick of the last state that has come directly from each robot
        self.relayed_notes: list[tuple[int, Raw]] = []  # since this was last emptied

    def hear(self, frame: DecodedFrame, topic: str, payload: Raw) -> None:
        tick = self._robot.given.tick
        if topic == LAW_START:
            self._exchange.clock.hear(payload, tick)
        elif topic == LAW_STATE:
            self._heard[frame.sender] = tick
            self._exchange.take(_law_in(frame, payload))
        elif topic == LAW_RELAY:
            for each in self._relay.hear(payload, tick):
                self._take_relayed(each, tick)

    def _take_relayed(self, carried: Carried, tick: int) -> None:
        config = self._robot.config
        is_other = carried.robot < len(config.roster) and carried.robot != config.index
        if not (is_other and tick - config.lost_after <= carried.tick <= tick + _AHEAD):
            return
        if carried.tick <= self._exchange.newest[carried.robot].tick:
            return
        payload = try_decode(_any_value, carried.note)
        notes = {} if payload is None else {self._robot.guidance.mission.topic: payload}
        self._exchange.take(PeerLaw(carried.robot, carried.tick, carried.state, notes))
        if payload is not None:
            self.relayed_notes.append((carried.robot, payload))

    def _carried(self, robot: int) -> Carried | None:
        """Return another robot's newest messages as they are passed on; None if there are none."""
        newest = self._exchange.newest[robot]
        words = newest.notes.get(self._robot.guidance.mission.topic, b"")
        return None if newest.tick < 0 else Carried(robot, newest.tick, newest.state, bytes(words))

    def say(self, notes: OwnNotes) -> None:
        robot, exchange = self._robot, self._exchange
        tick, pose, graph = robot.given.tick, robot.tracking.pose, robot.config.graph
        if robot.config.is_computer:
            return
        notes.law = note(LAW_START, exchange.clock.message(tick))
        notes.law += note(LAW_STATE, encoded(None if pose is None else pose.heading, exchange.own))
        if graph is not None and (relayed := self._relay.message(tick, self._missed(tick), self._carried)):
            notes.relayed = (packed(Note(LAW_RELAY, Raw(relayed))),)

    def _missed(self, tick: int) -> int:
        """Return the bitmap of the running robots that this one listens to in any of the graphs, and does not hear."""
        config = self._robot.config
        if config.graph is None or config.index >= config.graph.count:
            return 0
        oldest, sources = max(tick - round(_MISSED_S * config.rate), -1), config.graph.all_sources(config.index)
        running = self._robot.neighbours.census.running
        return sum(1 << robot for robot in running if sources >> robot & 1 and self._heard[robot] <= oldest)


def _law_in(frame: DecodedFrame, state: Raw) -> PeerLaw:
    """Return the law's messages in a frame. They are decoded once for all robots of a process."""
    own = next(remark for remark in frame.remarks if remark.words is state)
    if own.meaning is None:
        notes = {remark.topic: remark.words for remark in frame.remarks if remark.words is not None}
        own.meaning = PeerLaw(frame.sender, frame.tick, bytes(state), notes)
    law: PeerLaw = own.meaning
    return law


class LawExtension(Extension):
    def __init__(self, robot: Parts) -> None:
        self._robot = robot
        self.exchange = LawExchange(robot.config, robot.neighbours)
        self._messages = LawMessages(robot, self.exchange)
        self._free_ticks = 0
        robot.radio.listeners.append(self._messages)

    def begin(self) -> None:
        self._messages.relayed_notes = []

    def sense(self, now: TickContext) -> None:
        robot = self._robot
        self.exchange.tick = now.tick
        now.law_link = self.exchange
        if robot.config.graph is not None and self._reads_graph():
            listened = robot.neighbours.listened(now.tick)
            notes = (*now.notes, *self._messages.relayed_notes)
            now.notes = tuple([(sender, payload) for sender, payload in notes if listened >> sender & 1])

    def _reads_graph(self) -> bool:
        robot = self._robot
        return robot.guidance.mission.behaviour.reads_graph or robot.intents.of(Source.POLICY) is not None

    def learn(self, proposal: MotionProposal | None, stop: ActiveStop | None, step: ShieldStep) -> None:
        """A robot is ready for the mission once it may move, or lacks only its first link.

        Its lead depends on the others' states, so it gives those some time to arrive.
        """
        robot, clock = self._robot, self.exchange.clock
        if clock.start is not None:
            return
        tick, neighbours = robot.given.tick, robot.neighbours
        running = neighbours.census.running
        awaited = [each for each in neighbours.census.unknown if each not in neighbours.lost]
        is_free = (stop is None or stop.hold.reason is Reason.ALONE) and robot.life.cycle.state is LifeState.IN_SWARM
        self._free_ticks = self._free_ticks + 1 if is_free else 0
        if self._free_ticks > (LONGEST_LEAD_S * robot.config.rate if awaited else 0):
            ages = [max(tick - int(neighbours.places.ticks[each]), 0) for each in running]
            clock.propose(tick, max(ages, default=None))
        clock.update(tick, sum(1 << each for each in {robot.config.index, *running, *awaited}))
