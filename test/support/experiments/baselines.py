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

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.shaping import ShapingStep
from swarm_consensus.run.unshielded import NoShield
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Closed, Limit
from swarm_consensus.safety.reasons import ActiveStop
from swarm_consensus.safety.shield import MotionRequest, SetpointFollower, ShieldStep
from swarm_consensus.utilities.arrays import spatial


class PlainShield(NoShield):
    """Barrier constraints n.v <= gain (R - D) and -n.v <= gain (D - S), with rho = 0."""

    links = True

    def constraints(self, closed: Sequence[Closed] = ()) -> Constraints:
        """Build constraints as if the last received states were current."""
        into, peers, gain = super().constraints(), self.peers, self.config.gain
        own, places = peers.here, peers.places
        for robot, distance in enumerate(places.used(places.distance).tolist()):
            x, y, z = own.x - places.x[robot], own.y - places.y[robot], own.z - places.z[robot]
            z = z if into.flies else 0.0
            across = max(math.hypot(x, y, z), 1e-9)
            # a ground robot controls only the horizontal component
            x, y, z, slower = x / across, y / across, z / across, gain * distance / across
            into.add(-x, -y, -z, 0.0, slower * max(distance - peers.margins.apart[robot], 0.0), Limit("near", robot))
            if self.links and peers.links.holds[robot]:
                into.add(
                    x, y, z, 0.0, slower * max(peers.margins.max_length[robot] - distance, 0.0), Limit("link", robot)
                )
        tail = own.u, own.v, own.w
        own.u, own.v, own.w = own.x, own.y, own.z  # the classic constraints know only the setpoint
        self.walls.constrain(into)
        own.u, own.v, own.w = tail
        self.filter.altitude.constrain(into)
        return into


class TenseShield(PlainShield):
    """An attractive potential on each link, which grows without bound towards the maximum length."""

    links = False

    def step(self, request: MotionRequest | None, stop: ActiveStop | None, follower: SetpointFollower) -> ShieldStep:
        """Add the tension -sum (2 R - D) / (R - D)^2 w to the requested velocity."""
        pull, peers = np.zeros(3), self.peers
        for robot in peers.links.maintained:
            distance, reach = peers.places.distance[robot], peers.margins.max_length[robot]
            share = (2.0 * reach - distance) / max(reach - distance, 1e-3) ** 2
            pull += share * (self.setpoint - peers.positions([robot])[0])
        return super().step(request and MotionRequest(spatial(request.velocity - pull)), stop, follower)


def plain(config: AgentConfig) -> Agent:
    """Return a robot with the classic barrier constraints."""
    return Agent(config, shield=PlainShield)


def tense(config: AgentConfig) -> Agent:
    """Return a robot with an unbounded potential for links."""
    return Agent(config, shield=TenseShield)


def deaf(config: AgentConfig) -> Agent:
    """Return a robot without a safety filter, which does not avoid others in good time either."""
    agent = Agent(config, shield=NoShield)
    steps = agent.parts.guidance.steps
    row = steps.rows.index(ShapingStep.KEEPING_RIGHT)
    del steps.rows[row], steps.entries[row]
    return agent


def sudden(config: AgentConfig) -> Agent:
    """Return a robot that assumes no vehicle has inertia or a command timeout."""
    vehicle = dataclasses.replace(config.vehicle, lag=0.0, braking=math.inf, silence=0.0)
    roster = tuple([dataclasses.replace(peer, trails=False, silence=0.0) for peer in config.roster])
    return Agent(dataclasses.replace(config, vehicle=vehicle, roster=roster))
