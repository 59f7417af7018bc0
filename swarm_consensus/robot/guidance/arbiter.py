"""Picks the source that drives by the table of `robot.intents`, and submits its velocity to the rules of traffic."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.active_orders import TripGoal
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.guidance.yield_requests import HOME, KEPT, YieldRequests
from swarm_consensus.robot.intents import SERVE_TRIPS, WITHOUT_MEANWHILE, Intent, Intents, MotionSource, Source, Steer
from swarm_consensus.robot.override import LawOutput, Override
from swarm_consensus.robot.planning.lazy_situation import context_of
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tick_context import TickContext

_MISSION: Final = Source.MISSION  # a lookup in an enumeration is slow


class MotionArbiter:
    """Call `begin` in each tick after the systems have observed, and then `preferred` unless the robot stops.

    Attributes
    ----------
    override
        What the winner has returned in this tick; None if the rules of traffic have changed its velocity.
    law
        The output of the motion law or the policy that drives in this tick, or None.
    """

    def __init__(
        self,
        config: AgentConfig,
        intents: Intents,
        mission: MissionSource,
        systems: Components,
        requests: YieldRequests,
    ) -> None:
        self._rate: int = config.rate
        self._intents = intents
        self._mission = mission
        self._systems = systems
        self._requests = requests
        self._held_up: int = -config.rate  # last tick at which links blocked a source other than the mission
        self.override: Override | None = None
        self.law: LawOutput | None = None

    def trip_goal(self) -> TripGoal | None:
        """Return the first goal in the table, to which the mission's behaviour is to drive."""
        for intent in self._systems.intents():
            if intent.goal is not None:
                return intent.goal
        return None

    def begin(self) -> None:
        """Forget the last decision, and this robot's yield request."""
        self._intents.driver = None
        self._requests.payload = None
        self.override = None
        self.law = None

    def preferred(self, context: TickContext) -> PreferredVelocity:
        """Return the preferred velocity. Raises `PluginError` if a user's behaviour or any system fails."""
        situation = self._mission.situation(context)
        source, override = self._choose(situation)
        if source is _MISSION:
            preferred = self._mission_in_traffic(override, situation)
        else:
            preferred = self._override_in_traffic(override, situation)
        self.law = override.law
        self.override = override if preferred.velocity is override.preferred.velocity else None
        if source not in WITHOUT_MEANWHILE:
            preferred = self._mission.behaviour.with_note(preferred, situation)
        return preferred if override.hurries else self._mission.paced(preferred)

    def _choose(self, situation: Situation) -> tuple[Source, Override]:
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

    def _mission_in_traffic(self, override: Override, situation: Situation) -> PreferredVelocity:
        """Follow the behaviour, unless a link blocks a neighbour with a shorter remaining path."""
        preferred, context = override.preferred, context_of(situation)
        if not override.yields:
            return preferred
        left = HOME if preferred.left is None else 1 + round(10.0 * preferred.left)
        called = self._follow_request(situation, left)
        if called is not None:
            return replace(called, note=preferred.note)
        preferred = self._adjusted(situation, preferred)
        if preferred.left is not None:
            self._requests.call(preferred, context.velocity, context.active, left)
        return preferred

    def _override_in_traffic(self, override: Override, situation: Situation) -> PreferredVelocity:
        """Follow another source, unless a yield request ranks higher.

        A waiting robot follows any request. A robot that is under way follows one only while links block it too.
        """
        preferred, context = override.preferred, context_of(situation)
        if override.yields and (override.waits or not preferred.arrived):
            preferred = self._adjusted(situation, preferred)
        if override.turn is None:
            return preferred
        if not override.waits:
            self._requests.call(preferred, context.velocity, context.active, override.turn)
            if self._requests.payload is not None:
                self._held_up = context.tick
        if override.waits or context.tick - self._held_up < KEPT * self._rate:
            return self._follow_request(situation, override.turn) or preferred
        return preferred

    def _adjusted(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Let zones and right of way change a velocity."""
        self._intents.yielded_at = situation.tick
        return self._systems.adjust(situation, preferred)

    def _follow_request(self, situation: Situation, left: int) -> PreferredVelocity | None:
        """Follow a yield request, and pass it on to the robots that block this one."""
        answer = self._requests.answer(situation, left)
        if answer is None:
            return None
        preferred, least = answer
        context = context_of(situation)
        self._requests.call(preferred, context.velocity, context.active, least)
        return preferred
