"""Adds territories to a robot: their rule in the shield, their notes in frames, and the excursions into them."""

from __future__ import annotations

from functools import partial

from msgspec import Raw

from swarm_consensus.flight.sortie import SortieControl
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.network.decoded_frame import DIGEST, DecodedFrame
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.messages import Status, search_area
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.radio.frame_builder import OwnNotes
from swarm_consensus.robot.radio.listener import FrameListener
from swarm_consensus.robot.stop_table import StopRow
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.rules.territories.table import ENTRIES
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.territories.excursions import RETURNING, ExcursionControl
from swarm_consensus.territories.store import load_territories, save_territories


class TerritoryExtension(Extension):
    """It is also the source of motion that takes the robot from its territory back to the others."""

    def __init__(self, robot: Parts) -> None:
        config, sortie = robot.config, robot.find(SortieControl)
        assert sortie is not None
        stored = load_territories(config, robot.disk)
        self.source = Source.EXCURSION
        self._robot = robot
        self.territories = Territories(config, robot.neighbours, stored, partial(save_territories, config, robot.disk))
        self.excursions = ExcursionControl(robot, self.territories, sortie)
        robot.rules.add(self.territories)
        robot.radio.listeners.append(TerritoryListener(self.territories))
        robot.stops.add(StopRow.PARTING, self._parting)
        robot.intents.add(self)

    def observe(self, now: TickContext) -> None:
        self.excursions.observe(now)

    def _parting(self) -> Hold | None:
        life = self._robot.life
        hold: Hold | None = self.excursions.hold
        return None if life.is_forced or life.sinks else hold

    def intent(self) -> Intent | None:
        return None if self.excursions.goal is None else Intent(steer=self._steer, cause=RETURNING)

    def _steer(self, situation: Situation) -> Override:
        goal = self.excursions.goal
        assert goal is not None
        return Override(self._robot.guidance.mission.travel(situation, goal), hurries=True, yields=False)

    def report(self, status: Status, decision: TickDecision) -> None:
        robot, territories = self._robot, self.territories
        if not territories.is_used:
            return
        entries = [entry for entry in territories.table.entries.values() if entry.robot < len(robot.names)]
        status.excursion = robot.planner.excursion.phase
        status.territories = tuple([entry for entry in entries if entry.rings])
        status.claims = tuple([(entry.robot, entry.number, entry.stage) for entry in entries])
        own, tick = territories.own, robot.given.tick
        if own is not None and territories.holds and not territories.is_ready and not 0 < own.due < tick:
            return  # it is away itself, and would not know who has come back
        present = robot.neighbours.liveness.present
        late = [entry for entry in entries if entry.stage is ClaimStage.HELD and 0 < entry.due < tick]
        missing = [entry for entry in late if entry.robot != robot.config.index and not present >> entry.robot & 1]
        status.overdue = tuple([(robot.names[entry.robot], search_area(entry)) for entry in missing])


class TerritoryListener(FrameListener):
    def __init__(self, territories: Territories) -> None:
        super().__init__(knows_claims=True)
        self._territories = territories

    def accepts(self, frame: DecodedFrame, tick: int) -> bool:
        """Return whether this robot has stored all territories that the sender knows."""
        digest = b""
        entries: Raw | None = None
        for remark in frame.remarks:
            if remark.topic == DIGEST and remark.words is not None:
                digest = bytes(remark.words)
            elif remark.topic == ENTRIES:
                entries = remark.words
        if not digest and not self._territories.is_used:
            return True
        return self._territories.accepts(digest, entries, tick)

    def say(self, notes: OwnNotes) -> None:
        if self._territories.is_used:
            digest, entries = self._territories.table.notes()
            notes.required = (*notes.required, *digest)
            notes.urgent = entries
