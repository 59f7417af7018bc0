"""Picks the source that drives, by the table of `robot.intents`."""

from __future__ import annotations

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.active_orders import TripGoal
from swarm_consensus.robot.intents import SERVE_TRIPS, Intent, Intents, MotionSource, Source, Steer
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.plugins.components import Components


class MotionArbiter:
    def __init__(self, intents: Intents, systems: Components) -> None:
        self._intents = intents
        self._systems = systems

    def trip_goal(self) -> TripGoal | None:
        """Return the first goal in the table, to which the mission's behaviour is to drive."""
        for intent in self._systems.intents():
            if intent.goal is not None:
                return intent.goal
        return None

    def choose(self, situation: Situation) -> tuple[Source, Override]:
        """Let the first intent steer that wants to, and record who drives."""
        trip: tuple[MotionSource, Intent] | None = None
        for source in self._intents.sources:
            intent = source.intent()
            if intent is None:
                continue
            if trip is None and intent.goal is not None:
                trip = source, intent
            if intent.steer is None:
                continue
            row = source.source
            driver, winner = trip if trip is not None and row in SERVE_TRIPS else (source, intent)
            self._intents.driver = driver.source
            override = self._steered(source, intent.steer, situation)
            if override is not None:
                self._intents.winner = winner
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
