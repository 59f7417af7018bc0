"""Picks the source that drives, by the table of `robot.intents`."""

from __future__ import annotations

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.intents import SERVE_TRIPS, Intents, MotionSource, Source, Steer
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.plugins.components import Components


class MotionArbiter:
    def __init__(self, intents: Intents, systems: Components) -> None:
        self._intents = intents
        self._systems = systems
        self._traveller = Source.MISSION  # the source of `Intents.trip`

    def choose_trip(self) -> bool:
        """Record the first trip in the table. Return whether the robot has another goal than before."""
        intents = self._intents
        before = intents.trip_goal
        intents.trip = None
        for source in self._systems.sources:
            intent = source.intent()
            if intent is not None and intent.goal is not None:
                intents.trip = intent
                self._traveller = source.source
                break
        return intents.trip_goal != before

    def choose(self, situation: Situation) -> tuple[Source, Override]:
        """Let the first intent steer that wants to, and record who drives."""
        intents = self._intents
        for source in intents.sources:
            intent = source.intent()
            if intent is None or intent.steer is None:
                continue
            row = source.source
            trip = intents.trip if row in SERVE_TRIPS else None
            intents.driver = row if trip is None else self._traveller
            override = self._steered(source, intent.steer, situation)
            if override is not None:
                intents.winner = intent if trip is None else trip
                return row, override
        raise AssertionError("the mission always steers")

    def _steered(self, source: MotionSource, steer: Steer, situation: Situation) -> Override | None:
        """A system that fails stops the robot. A failure of any other source ends the node, since landing needs it."""
        try:
            return steer(situation)
        except Exception as error:
            if source in self._systems.sources:
                raise self._systems.stopped(error) from error
            raise
