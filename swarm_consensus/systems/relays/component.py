"""One relay: it takes a post of the `Placement`, or else follows a worker as a spare.

Every relay computes the same plan from the states that all robots relay anyway, so relays exchange no messages.

Only the side with a quorum can mend a broken chain, so that side must have a spare. Of n robots, the first spare stands
beside the post j = ceil(n / 2) - 1 of the chain, and replaces that relay at once. If an earlier relay fails, more than
n / 2 robots remain beyond it; if a later one fails, more than n / 2 remain before it. The spare is in both majorities.
"""

from __future__ import annotations

import math

import numpy as np
from scipy.optimize import linear_sum_assignment

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.goal_seeking import GAIN
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.planning.path_planner import GRAZE
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.robot.guidance.yield_requests import FIRST, HOME
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.component import Override, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.topology_control import FORM
from swarm_consensus.systems.relays.placement import Placement, RadioWalls
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

EVERY_S = 0.5  # between two plans
SHARES = (0.8, 0.9, 1.0)  # of the longest link: the hops to try, until the relays suffice
STEPS = 2  # of a plan in one tick
HEADWAY_S = 2.0  # between two spares, beyond twice their separation
SILENT = 0.85  # share of a link within which a lost worker must have failed; it may have moved since its last state
POST_RADIUS = 0.2  # m, within which a relay has reached its post


class RelayComponent(SystemComponent):
    """`relays` are robot indices. If the world file does not name them, they act only while the base is cut off."""

    source = Source.RELAY

    def __init__(self, relays: tuple[int, ...], robot: RobotContext) -> None:
        assert robot.config.task.base is not None
        self._relays = relays
        self._robot = robot
        self._base = robot.config.task.base
        self._walls = PerSite(robot.config, lambda: RadioWalls(robot.config.blocking, GRAZE * robot.clearance))
        self._failed: set[int] = set()  # lost although they were in range; other lost robots may only be cut off
        self._is_cut_off = False  # from the base
        self._mended = 0  # tick at which that ends
        self._plan: Work[None] | None = None  # the one that is being made
        self._due = 0  # tick of the next plan
        self._target: Array | None = None  # (3,) m
        self._gap = 0.0  # m, at which it stops before the target

    def observe(self, context: TickContext) -> None:
        has_ended = self._plan is None or any(next(self._plan, None) is None for _ in range(STEPS))
        if has_ended and context.tick >= self._due:
            self._plan = self._replan(context)
            self._due = context.tick + round(EVERY_S * self._robot.config.rate)

    def _replan(self, context: TickContext) -> Work[None]:
        """Find out who is cut off, place the posts, and take one of them."""
        config, table = self._robot.config, context.neighbours
        places = dict(zip(table.placed, table.positions(table.placed), strict=True)) | {config.index: context.reference}
        lost, link = [robot for robot in table.lost if robot in places], float(table.range.min())
        living = sorted({*places} - {*lost})
        placement = self._placement(table, {robot: places[robot] for robot in lost})
        beyond = self._out_of_range(places, living, lost, link)
        if self._base in beyond or (self._is_cut_off and not table.link_state.lambda2):
            self._mended = context.tick + config.lost_after  # hearing the base is not enough: a link must form
        self._is_cut_off = context.tick < self._mended
        if self._base not in places or not (config.task.relays or self._is_cut_off):
            self._target = None
            return
        relays = {robot: places[robot] for robot in living if robot in self._relays}
        roots = [self._base, *(beyond if self._base in beyond else ())]
        served = [robot for robot in (*living, *beyond) if robot not in (*roots, *relays)]
        nodes, workers = (np.array([places[robot] for robot in robots]) for robots in (roots, served))
        posts = yield from self._chain(placement, nodes, workers, link, len(relays))
        middle = (len(places) - 1) // 2
        if 0 < middle <= len(posts):  # the post of the first spare
            posts.append(placement.beside(posts[middle - 1], np.array([*nodes, *posts, *workers]), FORM * link))
        farthest = sorted(workers, key=lambda place: -placement.distance(place, nodes[0])) or [nodes[0]]
        yield from self._assign(placement, relays, posts, farthest, link)

    def _out_of_range(self, places: dict[int, Array], living: list[int], lost: list[int], link: float) -> list[int]:
        """Return the lost robots that may only be cut off. One that a living robot should hear has failed."""
        self._failed &= {*lost}
        for robot in {*lost} - self._failed:
            within = link if robot in self._relays else SILENT * link
            if self._walls().reaches(np.array([places[each] for each in living]), places[robot], within).any():
                self._failed.add(robot)
        return [robot for robot in lost if robot not in self._failed]

    def _chain(self, placement: Placement, nodes: Array, workers: Array, link: float, relays: int) -> Work[list[Array]]:
        """Return the posts that connect the workers, with the shortest hops for which the relays suffice."""
        for share in SHARES[: -1 if self._is_cut_off else None]:  # no link forms at its full length
            posts = list[Array]()
            for post in placement.posts(nodes, workers, share * link, relays):
                posts += [] if post is None else [post]
                yield 1
            if len(posts) <= relays:
                break
        return posts

    def _assign(
        self, placement: Placement, relays: dict[int, Array], posts: list[Array], workers: list[Array], link: float
    ) -> Work[None]:
        """Take this robot's target of the cheapest assignment. The spares follow the `workers`, in that order."""
        config, costs = self._robot.config, []
        targets, row = [*posts, *workers * len(relays)][: len(relays)], [*relays].index(config.index)
        for target in targets:  # squares keep the order of a chain, and the index breaks ties on all robots alike
            costs.append([(1.0 + 0.01 * robot) * placement.distance(at, target) ** 2 for robot, at in relays.items()])
            yield 1
        own = linear_sum_assignment(np.transpose(costs))[1][row]
        self._target = targets[own]
        self._gap = 0.0
        if own >= len(posts):  # spares trail in a row, since robots that are close together slow each other down
            nearer = sum(cost < costs[own][row] for cost in costs[own])
            is_walled = bool(config.blocking) or config.senses_walls  # the first must follow closely around corners
            spacing = min(placement.apart + HEADWAY_S * config.roster[config.index].speed, 0.3 * link)
            self._gap = nearer * spacing + (placement.apart if is_walled else spacing)

    def _placement(self, table: Neighbours, lost: dict[int, Array]) -> Placement:
        guidance, task = self._robot.planner.guidance, self._robot.config.task
        radii = table.separation + np.minimum(table.view.rho, 0.5 * table.range)
        closed = [(place, float(radii[robot])) for robot, place in lost.items()]
        apart = 2.0 * float(table.separation.max())
        altitude = task.altitude or table.here.z
        return Placement(getattr(guidance, "known", guidance), self._walls(), apart, altitude, closed)

    def intent(self) -> Intent | None:
        """A robot that the world file does not name as a relay helps out only if no operator has sent it elsewhere."""
        helps_out = self._target is not None and not self._robot.active_orders.is_directed
        return Intent(steer=self._steer) if self._robot.config.task.relays or helps_out else None

    def _steer(self, situation: Situation) -> Override:
        """Follow any worker that a link holds back; but while the base is cut off, pull the workers along."""
        here = situation.position
        goal = here if self._target is None else self._target[: len(here)].copy()
        goal[2:] = self._robot.active_orders.task.altitude
        left = math.dist(here, goal) - self._gap
        speed = min(situation.speed, GAIN * max(left, 0.0))
        velocity = attraction(here, self._robot.planner.ahead(here, goal), goal, GAIN, speed)
        if left <= POST_RADIUS:
            velocity = saturate(velocity + making_way(situation), situation.speed)
        is_pushing = self._is_cut_off and left > POST_RADIUS
        preferred = PreferredVelocity(velocity, arrived=left <= POST_RADIUS, pushing=is_pushing)
        return Override(preferred, FIRST if self._is_cut_off else HOME, waits=not self._is_cut_off)
