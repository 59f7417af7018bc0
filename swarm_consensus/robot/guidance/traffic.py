"""The first shaping step: it submits the winning source's velocity to yield requests and to the systems' traffic."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.yield_requests import HOME, KEPT, YieldRequests
from swarm_consensus.robot.intents import Intents, Source
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.planning.lazy_situation import context_of
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.shaping import MotionProposal

_MISSION: Final = Source.MISSION  # a lookup in an enumeration is slow


class TrafficRules:
    def __init__(self, config: AgentConfig, intents: Intents, systems: Components, requests: YieldRequests) -> None:
        self._rate: int = config.rate
        self._intents = intents
        self._systems = systems
        self._requests = requests
        self._held_up: int = -config.rate  # last tick at which links blocked a source other than the mission

    def apply(self, proposal: MotionProposal) -> None:
        stated = proposal.stated
        if proposal.source is _MISSION:
            proposal.preferred = self._mission_in_traffic(stated, proposal.situation)
        else:
            proposal.preferred = self._override_in_traffic(stated, proposal.situation)
        if proposal.preferred.velocity is not stated.preferred.velocity:
            proposal.override = None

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
