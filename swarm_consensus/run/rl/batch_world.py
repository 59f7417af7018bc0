"""The compiled step of one world of `vector_env`.

Each robot has the peer table, link maintenance, safety filter, tracking controller and observation of a real one.
What is left out is the tick around them: robots exchange states instead of frames, and vehicles are ideal.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from librt.random import Random
from librt.vecs import vec
from mypy_extensions import i64, mypyc_attr

from swarm_consensus.arrays import Vector, norm, spatial
from swarm_consensus.motion.potential import shortened
from swarm_consensus.network.frame import unpack_ids
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.following import Traits, admitted_share, eased, tracking_command
from swarm_consensus.run.rl.observation import NO_GOAL, ObservationBuilder, put, scaled
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.trail import pursue
from swarm_consensus.safety.travel import Odometer
from swarm_consensus.safety.wall_margin import WallMargin

TRUTH: Final = 6  # numbers per robot: position, intervention, contacts that began, lost links


@mypyc_attr(acyclic=True)
class SentState:
    """What a robot broadcasts in one tick: its segment at `tick`, and the links of its epoch."""

    def __init__(self, robot: BatchRobot, tick: i64) -> None:
        self.tick, self.setpoint, self.tail, self.velocity = tick, robot.setpoint, robot.tail, robot.velocity
        self.sender = robot.index
        self.links, self.anchor = robot.peers.links.bitmap, robot.peers.links.anchor


class BatchPeers(PeerTable):
    """A peer table among robots that never fail, so that none is lost."""

    def __init__(self, config: AgentConfig) -> None:
        super().__init__(config, 0, None, len(config.roster))  # small tables keep many worlds in the cache
        self.velocities = vec[float]([0.0] * (3 * len(config.roster)))  # m/s, as last received

    def hear(self, state: SentState, delay: i64) -> None:
        robot = state.sender
        self._place(robot, state.tick, state.setpoint[0], state.setpoint[1], state.setpoint[2], 0.0)
        self.places.trail(robot, state.tail[0], state.tail[1], state.tail[2])
        put(self.velocities, 3 * robot, state.velocity[0], state.velocity[1], state.velocity[2])
        self.lease.direct[robot] = state.tick
        if state.tick & 1:  # as in `Lease.echo`, every second frame acknowledges the frames that have just arrived
            self.lease.granted[robot] = state.tick - delay - 1
        if state.tick > (self._epochs[robot] + 1) * self._max_age:  # the first state of a later epoch
            self._epochs[robot] = (state.tick - 1) // self._max_age
            self.links.topology.note_links(robot, state.tick - 1, unpack_ids(state.links), state.anchor)

    def look(self, setpoint: Vector, tail: Vector, tick: i64) -> None:
        self.here.move(setpoint[0], setpoint[1], setpoint[2])
        self.here.u, self.here.v, self.here.w = tail[0], tail[1], tail[2]
        if not self._is_noted:
            self._note_known()
        self.places.measure(tick)
        self._turn_links(setpoint, tick)


class BatchRobot:
    """One robot. Call `start` before each episode."""

    def __init__(self, config: AgentConfig, neighbours: int, rays: int) -> None:
        self._config, self._filter, self._traits = config, SafetyFilter(config), Traits(config.vehicle)
        self.observer = ObservationBuilder(config, neighbours, rays)
        self.index: i64 = config.index
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self.radius: float = config.vehicle.radius
        self.goal: Vector = NO_GOAL if config.task.goal is None else spatial(config.task.goal)

    def start(self, position: Vector, heading: float, links: frozenset[int]) -> None:
        """Put the robot at rest at a position, m, with a heading, rad, and with links to these robots."""
        self.peers, self._odometer = BatchPeers(replace(self._config, start_links=links)), Odometer(self._config)
        if self._filter.margin is not None:
            self._filter.margin = WallMargin(self._config.vehicle, self._period)
        self.setpoint = self.tail = self.body = self._rest = position
        self._heading = heading
        self._rest = self._ahead_of_tracked(self._traits.lookahead)  # where the tracked point would stop
        self.velocity: Vector = (0.0, 0.0, 0.0)  # m/s, of the setpoint
        self.intervention = 0.0  # m/s, by which the filter changed the last action
        self.touches = 0.0  # number of bodies and walls that it touches

    def move(self, action: Vector, tick: i64) -> None:
        """Filter an action, and move by one period."""
        traits, links, period = self._traits, self.peers.links, self._period
        asked = scaled(action, self._speed, 3 if traits.flies else 2)
        if not traits.flies:
            self._filter.observe(self._ahead_of_tracked(0.0), self.setpoint, self.tail)
        constraints = self._filter.limits(self.peers)
        is_unlinked = links.enabled and not links.maintained and self.peers.places.count > 1
        filtered, is_changed = (0.0, 0.0, 0.0), True
        if constraints.blocked is None and not is_unlinked and links.stale(self.peers.places, tick) is None:
            x, y, z = eased(traits, asked if traits.flies else self._filter.off_walls(asked), self.velocity, period)
            limit = self._odometer.speed_limit(tick, self.peers.places, self.peers.lease, self.peers.contact)
            x, y, z = shortened(x, y, z, limit)
            result = constraints.nearest(x, y, z)
            filtered, is_changed = (result.x, result.y, result.z), len(result.rows) > 0 or not result.feasible
        self.intervention = _distance(asked, filtered) if is_changed else 0.0
        share = 1.0 if traits.flies else self._drive(filtered)
        u, v, w = share * filtered[0], share * filtered[1], share * filtered[2]
        x, y, z = self.setpoint
        self.velocity = (u, v, w)
        self.setpoint = ahead = (x + period * u, y + period * v, z + period * w)
        tail = pursue(self.tail, ahead, traits.lag, traits.braking, period) if traits.trails else ahead
        self._odometer.add(tick, max(period * norm(u, v, w), _distance(self.tail, tail)))
        self.tail = tail
        self.body = self.tail if traits.flies else self._ahead_of_tracked(-traits.lookahead)

    def _drive(self, velocity: Vector) -> float:
        """Let a rover execute its tracking controller's command. Return the share of `velocity` that it can follow."""
        traits, margin, period, heading = self._traits, self._filter.margin, self._period, self._heading
        x, y, z = self._rest
        share = admitted_share(traits, self.setpoint, self._rest, velocity, heading, period, margin)
        gap = (self.setpoint[0] - x, self.setpoint[1] - y, 0.0)
        bound = traits.tracking if margin is None else margin.bound
        command = tracking_command(traits, heading, gap, velocity, share, bound, self._speed, period + traits.silence)
        turn: float = period * command.yaw_rate
        ahead, aside = period * spatial(command.linear)[0], traits.lookahead * turn
        cosine, sine = math.cos(heading), math.sin(heading)
        self._rest = (x + cosine * ahead - sine * aside, y + sine * ahead + cosine * aside, z)
        self._heading += turn
        return share

    def _ahead_of_tracked(self, length: float) -> Vector:
        """Return a point on the body's axis, m. The tracked point trails `_rest` as the tail trails the setpoint."""
        x = self.tail[0] + (self._rest[0] - self.setpoint[0]) + length * math.cos(self._heading)
        y = self.tail[1] + (self._rest[1] - self.setpoint[1]) + length * math.sin(self._heading)
        return x, y, self.tail[2]


class BatchWorld:
    """One episode of one world. A state arrives after `delay` ticks, unless it is lost with probability `loss`."""

    def __init__(self, robots: Sequence[BatchRobot], radio_range: float, delay: i64, loss: float, seed: int) -> None:
        self.robots, self._range, self._delay, self._loss = list(robots), radio_range, delay, loss
        self._random = Random(seed)
        self._tick: i64 = 0
        self._under_way: list[list[SentState]] = []  # oldest first
        self._deliver([SentState(robot, 0) for robot in self.robots], 0.0)  # all start positions are known

    def step(self, actions: vec[float], first: i64) -> None:
        """Advance one period. `actions` has three numbers per row, and this world's rows begin at `first`."""
        at = 3 * first
        for robot in self.robots:
            robot.move((actions[at], actions[at + 1], actions[at + 2]), self._tick)
            at += 3
        self._tick += 1
        self._under_way.append([SentState(robot, self._tick) for robot in self.robots])
        self._deliver(self._under_way.pop(0) if len(self._under_way) >= self._delay else [], self._loss)

    def _deliver(self, states: list[SentState], loss: float) -> None:
        for robot in self.robots:
            for state in states:
                if state.sender != robot.index and self._random.random() >= loss:
                    robot.peers.hear(state, self._delay)
            robot.peers.look(robot.setpoint, robot.tail, self._tick)

    def report(self, observations: vec[float], truth: vec[float], first: i64) -> None:
        """Write the observations and the ground truth into the rows from `first` on."""
        for robot in self.robots:
            row, observer, peers = first + robot.index, robot.observer, robot.peers
            x, y, z = robot.body
            at = observer.size * row
            observer.write(
                observations, at, peers, self._tick, robot.setpoint, robot.velocity, robot.goal, peers.velocities
            )
            touches, lost = 0.0, 0.0
            for other in self.robots:
                if other is not robot:
                    apart = _distance(robot.body, other.body)
                    touches += 1.0 if apart < robot.radius + other.radius else 0.0
                    if apart > self._range and peers.links.holds[other.index] and other.peers.links.holds[robot.index]:
                        lost += 1.0
            for edge in observer.near:
                touches += 1.0 if edge.distance(x, y) < robot.radius and z <= edge.height else 0.0
            put(truth, TRUTH * row, x, y, z)
            put(truth, TRUTH * row + 3, robot.intervention, max(touches - robot.touches, 0.0), lost)
            robot.touches = touches


def _distance(first: Vector, second: Vector) -> float:
    return norm(first[0] - second[0], first[1] - second[1], first[2] - second[2])
