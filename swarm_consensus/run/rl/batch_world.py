"""The compiled step of one world of `vector_env`.

Each robot has the peer table, link maintenance, safety filter, tracking controller and observation of a real one.
What is left out is the tick around them: robots exchange states instead of frames, and vehicles are ideal.

Most robots are far from all others most of the time. A robot therefore only keeps the states that it has received, and
loads them into a peer table if one of them could constrain it.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final

from librt.random import Random
from librt.vecs import vec
from mypy_extensions import i64, mypyc_attr

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.following import Traits, admitted_share, eased, tracking_command
from swarm_consensus.run.rl.observation import NO_GOAL, ObservationBuilder, put, scaled
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.link_maintenance import LinkMaintenance
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.rules import add_needed_rules
from swarm_consensus.safety.trail import pursue
from swarm_consensus.safety.travel import Odometer
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.utilities.arrays import Vector, norm, spatial

TRUTH: Final = 6  # numbers per robot: position, intervention, contacts that began, lost links
# `Odometer` limits no speed for a robot that is farther away than this many times the unacknowledged travel.
_TRAVEL: Final = 2.2  # above 1 + 1 / beta


@mypyc_attr(acyclic=True)
class SentState:
    """What a robot broadcasts in one tick: its segment at `tick`, and the links of its epoch."""

    def __init__(self, robot: BatchRobot, tick: i64) -> None:
        self.tick, self.length = tick, _distance(robot.setpoint, robot.tail)
        self.setpoint: Vector = robot.setpoint
        self.tail: Vector = robot.tail
        self.velocity: Vector = robot.velocity
        self.stride: float = robot.stride
        self.advertised: tuple[frozenset[int], Any] = robot.advertised


class BatchPeers(PeerTable):
    """The peer table of one place in the roster, which the robots of all worlds use in turn. No robot is ever lost."""

    def __init__(self, config: AgentConfig) -> None:
        super().__init__(config, 0)
        self.config = config
        has_cylinders = any(any(peer.localisation) or peer.lands for peer in config.roster)
        self.is_plain: bool = self.walls is None and not has_cylinders

    def new_links(self, start: frozenset[int]) -> LinkMaintenance:
        longest = self.places.used(self.margins.max_length)
        return LinkMaintenance(replace(self.config, start_links=start), longest, self.links.wall_margin)

    def load(self, robot: BatchRobot, tick: i64, is_due: bool) -> None:
        """Fill the table with what a robot has received, and update its links if the end of an epoch `is_due`."""
        self.links = robot.links
        for sender in range(self.places.count):
            if sender != robot.index:
                state = robot.received[sender]
                self._place(sender, state.tick, state.setpoint[0], state.setpoint[1], state.setpoint[2], 0.0)
                self.places.trail(sender, state.tail[0], state.tail[1], state.tail[2])
                self.lease.granted[sender] = robot.granted[sender]
                if is_due and state.tick:
                    self.links.topology.note_links(sender, state.tick - 1, state.advertised[0], state.advertised[1])
        self.here.move(robot.setpoint[0], robot.setpoint[1], robot.setpoint[2])
        self.here.u, self.here.v, self.here.w = robot.tail[0], robot.tail[1], robot.tail[2]
        if not self.census.is_current:
            self._note_known()
        self.places.measure(tick)
        if is_due:
            self._turn_links(robot.setpoint, tick)
            robot.advertised = frozenset(self.links.maintained), self.links.anchor


class BatchRobot:
    """One robot. Call `start` before each episode."""

    def __init__(self, peers: BatchPeers, neighbours: int, rays: int) -> None:
        config = peers.config
        self.peers = peers
        self._filter = SafetyFilter(config, peers)
        add_needed_rules(self._filter)
        self._walls = self._filter.walls
        self._horizon = Lookahead(config).horizon
        self._traits = Traits(config.vehicle)
        self.observer = ObservationBuilder(config, neighbours, rays)
        self.index: i64 = config.index
        self._epoch: i64 = config.max_age
        self._silent: i64 = math.ceil(config.vehicle.silence * config.rate)  # ticks of its command timeout
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self.stride: float = self._speed * self._period  # m, longest step
        self.radius: float = config.vehicle.radius
        self.goal: Vector = NO_GOAL if config.task.goal is None else spatial(config.task.goal)

    def start(self, position: Vector, heading: float, links: frozenset[int]) -> None:
        """Put the robot at rest at a position, m, with a heading, rad, and with links to these robots."""
        config = self.peers.config
        self.links: LinkMaintenance = self.peers.new_links(links)
        self._odometer = Odometer(config)
        self.advertised: tuple[frozenset[int], Any] = links, self.links.anchor  # for the present epoch
        self.received: list[SentState] = []  # the newest state of each robot
        self.granted: vec[i64] = vec[i64]([0] * len(config.roster))  # as in `Lease`
        if self._walls.margin is not None:
            self._walls.margin = WallMargin(config.vehicle, self._period)
        self.setpoint: Vector = position
        self.tail: Vector = position
        self.body: Vector = position
        self._rest = position
        self._heading = heading
        self._rest = self._ahead_of_tracked(self._traits.lookahead)  # where the tracked point would stop
        self.velocity: Vector = (0.0, 0.0, 0.0)  # m/s, of the setpoint
        self.intervention = 0.0  # m/s, by which the filter changed the last action
        self.touches = 0.0  # number of bodies and walls that it touches
        self._is_free = False  # no other robot can constrain it in this tick

    def look(self, out: vec[float], at: i64, tick: i64) -> None:
        """Write the observation from `out[at]` on, and find whether the other robots are too far away to matter."""
        observer, peers, here = self.observer, self.peers, self.setpoint
        if tick % self._epoch == 0:
            peers.load(self, tick, True)
        observer.begin(out, at, here, self.velocity, self.goal)
        holds, length, is_free = self.links.holds, _distance(here, self.tail), peers.is_plain
        step = self.stride * float(1 + self._silent)  # m, on one command
        horizon = self._horizon
        for sender in range(peers.places.count):
            if sender != self.index:
                state = self.received[sender]
                distance, age = _distance(here, state.setpoint), tick - state.tick
                observer.rank(sender, distance)
                doubt = length + state.length + state.stride * float(1 + age + self._silent)
                travel = self.stride * float(tick - self.granted[sender]) + step
                is_near = distance - doubt < max(peers.margins.apart[sender] + horizon, _TRAVEL * travel)
                is_taut = holds[sender] and (
                    distance + doubt + horizon + step > peers.margins.max_length[sender] or age > self._epoch
                )
                is_free = is_free and not (is_near or is_taut)
        self._is_free = is_free
        for rank in range(observer.count):
            sender = observer.nearest[rank]
            state = self.received[sender]
            offset = (state.setpoint[0] - here[0], state.setpoint[1] - here[1], state.setpoint[2] - here[2])
            observer.describe(out, at, rank, offset, state.velocity, tick - state.tick, holds[sender])

    def move(self, action: Vector, tick: i64) -> None:
        """Filter an action, and move by one period."""
        traits, period = self._traits, self._period
        asked = scaled(action, self._speed, 3 if traits.flies else 2)
        filtered = self._filtered(asked, tick)
        share = 1.0 if traits.flies else self._drive(filtered)
        u, v, w = share * filtered[0], share * filtered[1], share * filtered[2]
        x, y, z = self.setpoint
        self.velocity = (u, v, w)
        self.setpoint = ahead = (x + period * u, y + period * v, z + period * w)
        tail = pursue(self.tail, ahead, traits.lag, traits.braking, period) if traits.trails else ahead
        self._odometer.add(tick, max(period * norm(u, v, w), _distance(self.tail, tail)))
        self.tail = tail
        self.body = tail if traits.flies else self._ahead_of_tracked(-traits.lookahead)

    def _filtered(self, asked: Vector, tick: i64) -> Vector:
        """Return the velocity that the shield allows, m/s, and note the `intervention`."""
        traits, peers, links, limit = self._traits, self.peers, self.links, math.inf
        here = peers.here
        here.move(self.setpoint[0], self.setpoint[1], self.setpoint[2])
        here.u, here.v, here.w = self.tail[0], self.tail[1], self.tail[2]
        if not traits.flies:
            self._walls.observe(Measurement(tick, self._ahead_of_tracked(0.0)))
        stops = links.enabled and len(links.maintained) == 0 and peers.places.count > 1
        if self._is_free:
            constraints = Constraints(3 if traits.flies else 2, self._speed)
            self._walls.constrain(constraints)
            self._filter.altitude.constrain(constraints)
        else:
            peers.load(self, tick, False)
            constraints, stops = self._filter.constraints(), stops or links.stale(peers.places, tick) is not None
            limit = self._odometer.speed_limit(tick, peers.places, peers.lease, peers.margins.contact)
        if stops or constraints.blocked is not None:
            self.intervention = norm(asked[0], asked[1], asked[2])
            return 0.0, 0.0, 0.0
        x, y, z = eased(traits, asked if traits.flies else self._walls.steered(asked), self.velocity, self._period)
        x, y, z = shortened(x, y, z, limit)
        result = constraints.nearest(x, y, z)
        filtered = (result.x, result.y, result.z)
        self.intervention = _distance(asked, filtered) if len(result.rows) > 0 or not result.feasible else 0.0
        return filtered

    def _drive(self, velocity: Vector) -> float:
        """Let a rover execute its tracking controller's command. Return the share of `velocity` that it can follow."""
        traits, margin, period, heading = self._traits, self._walls.margin, self._period, self._heading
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
        starts = [SentState(robot, 0) for robot in self.robots]
        for robot in self.robots:
            robot.received = list(starts)

    def step(self, actions: vec[float], observations: vec[float], truth: vec[float], first: i64) -> None:
        """Advance one period unless `actions` is empty, and write the results. This world's rows begin at `first`."""
        if len(actions):
            for robot in self.robots:
                at = 3 * (first + robot.index)
                robot.move((actions[at], actions[at + 1], actions[at + 2]), self._tick)
            self._tick += 1
            self._under_way.append([SentState(robot, self._tick) for robot in self.robots])
            if len(self._under_way) >= self._delay:
                self._deliver(self._under_way.pop(0))
        for robot in self.robots:
            robot.look(observations, robot.observer.size * (first + robot.index), self._tick)
        for robot in self.robots:
            self._judge(robot, truth, TRUTH * (first + robot.index))

    def _deliver(self, states: list[SentState]) -> None:
        tick = states[0].tick
        for robot in self.robots:
            for sender in range(len(robot.granted)):
                if sender != robot.index and self._random.random() >= self._loss:
                    robot.received[sender] = states[sender]
                    if tick & 1:  # as in `Lease.echo`, every second frame acknowledges those that have just arrived
                        robot.granted[sender] = max(tick - self._delay - 1, 0)

    def _judge(self, robot: BatchRobot, truth: vec[float], at: i64) -> None:
        x, y, z = robot.body
        touches, lost = 0.0, 0.0
        for other in self.robots:
            u, v, w, least = x - other.body[0], y - other.body[1], z - other.body[2], robot.radius + other.radius
            apart2 = u * u + v * v + w * w
            touches += 1.0 if apart2 < least * least and other is not robot else 0.0
            if apart2 > self._range * self._range and robot.links.holds[other.index] and other.links.holds[robot.index]:
                lost += 1.0
        for edge in robot.observer.near:
            touches += 1.0 if edge.distance(x, y) < robot.radius and z <= edge.height else 0.0
        put(truth, at, x, y, z)
        put(truth, at + 3, robot.intervention, max(touches - robot.touches, 0.0), lost)
        robot.touches = touches


def _distance(first: Vector, second: Vector) -> float:
    return norm(first[0] - second[0], first[1] - second[1], first[2] - second[2])
