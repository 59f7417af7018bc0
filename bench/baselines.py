"""Conventional controllers as baselines, which show that the safety tests can fail.

``plain``: classic control barrier function constraints that treat the last received state as current. ``tense``: the
same constraints for robots and walls, with links maintained by an unbounded potential (M. Ji, M. Egerstedt,
"Distributed coordination control of multiagent systems while preserving connectedness", IEEE Trans. Robotics 23, 2007),
at our control rate and speed limit. ``deaf``: no safety filter. ``sudden``: our constraints for vehicles without
inertia, applied to all vehicles. Each is our agent with only that change: it keeps the tracking margins, the path
planner and deadlock resolution.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Sequence

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.agent import Agent, TickDecision
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.arbiter import TickContext
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety import filter as safety
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.span import RobotPlace


class PlainSafety(safety.Safety):
    """Barrier constraints n.v <= gain (R - D) and -n.v <= gain (D - S), with rho = 0."""

    links = True

    def limits(self, neighbours: Neighbours, closed: Sequence[safety.Closed] = ()) -> Constraints:
        """Build constraints as if the last received states were current."""
        into, own, gain = Constraints(self._dims, self._speed), neighbours.here, self._config.gain
        places = neighbours.places
        for robot, distance in enumerate(places.distance):
            x, y, z = own.x - places.x[robot], own.y - places.y[robot], own.z - places.z[robot]
            z = z if self._dims == 3 else 0.0
            across = max(math.hypot(x, y, z), 1e-9)
            # a ground robot controls only the horizontal component
            x, y, z, slower = x / across, y / across, z / across, gain * distance / across
            into.add(-x, -y, -z, 0.0, slower * max(distance - neighbours.apart[robot], 0.0), self._near[robot])
            if self.links and neighbours.links.holds[robot]:
                into.add(x, y, z, 0.0, slower * max(neighbours.reach[robot] - distance, 0.0), self._link[robot])
        self._space.keep_clear(into, RobotPlace(own.x, own.y, own.z), self.clearance, self._horizon, gain)
        if self._dims == 3:
            self._keep_band(into, own.z)
        return into


class BodiesOnly(PlainSafety):
    """Collision avoidance without link constraints."""

    links = False


class NoSafety(safety.Safety):
    """No constraints: the preferred velocity passes unfiltered."""

    def limits(self, neighbours: Neighbours, closed: Sequence[safety.Closed] = ()) -> Constraints:
        return Constraints(self._dims, self._speed)


class Trusting(Agent):
    """A robot that treats stale neighbour states as current, and stops only without odometry."""

    def _hold(self, odometry: Odometry | None, neighbours: Neighbours, tick: int) -> TickDecision | None:
        return TickDecision("odometry stale") if odometry is None else None


class Tense(Trusting):
    """A robot with an attractive potential on each link, which grows without bound towards the maximum length."""

    def _preferred_velocity(self, context: TickContext) -> PreferredVelocity:
        """Add the tension -sum (2 R - D) / (R - D)^2 w to the preferred velocity."""
        preferred, pull, neighbours = super()._preferred_velocity(context), np.zeros(3), context.neighbours
        for robot in neighbours.links.held:
            distance, reach = neighbours.places.distance[robot], neighbours.reach[robot]
            share = (2.0 * reach - distance) / max(reach - distance, 1e-3) ** 2
            pull += share * (context.reference - neighbours.positions([robot])[0])
        return replace(preferred, velocity=saturate(preferred.velocity - pull[: self._dims], self._speed))


def plain(config: AgentConfig) -> Agent:
    """Return a robot with the classic barrier constraints."""
    return _with(config, PlainSafety)


def tense(config: AgentConfig) -> Agent:
    """Return a robot with an unbounded potential for links."""
    return _with(config, BodiesOnly, Tense)


def deaf(config: AgentConfig) -> Agent:
    """Return a robot without a safety filter."""
    return _with(config, NoSafety)


def sudden(config: AgentConfig) -> Agent:
    """Return a robot that assumes no vehicle has inertia or a command timeout."""
    vehicle = dataclasses.replace(config.vehicle, lag=0.0, braking=math.inf, silence=0.0)
    roster = tuple([dataclasses.replace(peer, trails=False, silence=0.0) for peer in config.roster])
    return Agent(dataclasses.replace(config, vehicle=vehicle, roster=roster))


def _with(config: AgentConfig, kind: type[safety.Safety], robot: type[Agent] = Trusting) -> Agent:
    agent = robot(config)
    agent._safety = kind(config)
    return agent
