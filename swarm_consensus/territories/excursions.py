"""Carries out a robot's excursions: it claims a territory, leaves, returns in time, and releases the territory.

Behaviours and systems ask through `Excursion`. Three excursions need no request: to a goal beyond the links, the way
home, and that of a drone which the others would leave without a quorum, by parting or on the ground. All of this
only proposes; the guarantees rest on `Territories`.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.flight.sortie import SortieControl
from swarm_consensus.motion.excursion import PACE, SPARE_S, ExcursionPhase, ExcursionPlan, round_trip
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.network.frame import unpack_ids
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.ledger import Stage
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.territories.claim_drawing import CLAIM_S, ClaimDrawing
from swarm_consensus.territories.link_drag import LinkDrag
from swarm_consensus.territories.shapes import AT_PAD, TerritoryShapes
from swarm_consensus.territories.voters import Voters
from swarm_consensus.utilities.arrays import Array

_NARROW_S: Final = 5.0  # between two releases of the way behind it
_STUCK_S: Final = 20.0  # without progress on its way back, after which it releases the territory wherever it can
_AREA_TOLERANCE: Final = 0.15  # m, within which a point counts as in an area or at its goal
_NEAR: Final = 0.9  # share of a link's maximum length, at which it certainly forms
_CLAIMING: Final = Hold(Reason.PARTING, "waiting for the others to grant its territory")
_REJOINING: Final = Hold(Reason.PARTING, "waiting for a majority, to release its territory")
_NO_WAY_HOME: Final = Hold(Reason.PARTING, "waiting for a majority, because its territory lacks the way home")
RETURNING: Final = Hold(Reason.PARTING, "returning to the others")


class ExcursionControl:
    """Call `observe` in each tick, after the life cycle. It sets `hold`, and `goal`, (3,) m, for the way back."""

    def __init__(self, robot: Parts, territories: Territories, sortie: SortieControl) -> None:
        config, neighbours, planner = robot.config, robot.neighbours, robot.planner
        self._config = config
        self._rate = config.rate
        self._speed = config.roster[config.index].speed
        self._excursion = planner.excursion
        self._territories = territories
        self._shapes = TerritoryShapes(config, neighbours, planner)
        self._voters = Voters(config, territories, neighbours)
        self._claims = ClaimDrawing(
            config, territories, self._shapes, self._voters, planner.excursion, sortie, robot.systems
        )
        self._links = LinkDrag(config, sortie)
        self._planner = planner
        self._sortie = sortie
        self._life = robot.life
        self._orders = robot.orders
        self._admission = robot.admission
        self._intents = robot.intents
        self.hold: Hold | None = None
        self.goal: Array | None = None
        self._behaviour = robot.orders.task.behaviour  # under which the plan was made
        self._since = 0  # tick of the last change of phase
        self._way_back = ProgressWatch(_AREA_TOLERANCE)
        self._held_since = 0  # tick
        self._aside: tuple[float, float] | None = None  # m, instead of a return place that is near a lost robot
        self._partners: list[int] = []  # to which it had links when it left
        self._borders: list[object] = []  # that the planner knows

    def observe(self, now: TickContext) -> None:
        excursion, territories = self._excursion, self._territories
        if now.tick % max(self._rate // 2, 1) == 0 and self._config.roster[self._config.index].lands:
            self._count_voters(now)
        may_leave = excursion.longest or excursion.plan or self._life.has_goal or self._config.battery
        if not (territories.is_used or may_leave or self._claims.is_drawing):
            return
        self.hold = None
        self.goal = None
        self._way_back.elapse(self._config.period)
        own = territories.own
        stored = territories.table.entries.get(self._config.index)
        self._mind_borders(now)
        if self._orders.task.behaviour != self._behaviour:
            self._behaviour = self._orders.task.behaviour
            excursion.plan = None
        self._claims.drop_if_outdated()
        if self._claims.is_drawing:
            self.hold = _CLAIMING if self._claims.advance() else None
        elif own is None or (own.stage is ClaimStage.RELEASED and not territories.is_pending):
            self._regroup(now, own)
        elif own.stage is ClaimStage.CLAIMED:
            self._await_grant(now, own)
        elif own.stage is ClaimStage.HELD and stored is not None and stored.stage is ClaimStage.CLAIMED:
            self.hold = _CLAIMING  # until its disk has the grant
        elif territories.holds:
            self._work_apart(now, own)
        else:  # it has started with an old territory, or is outside it, or waits for its release to be acknowledged
            excursion.plan = None
            self._enter(ExcursionPhase.RETURNING, now.tick)
            self.hold = _REJOINING
            territories.release()
        if self._orders.descends and self._sortie.homeward is None:  # a landing ranks above the way back
            self.goal = None
        is_waiting = self.hold is _CLAIMING or self.hold is _NO_WAY_HOME
        self._sortie.awaits_territory = is_waiting or (self.goal is not None and not self._is_stuck)

    def _count_voters(self, now: TickContext) -> None:
        depends = len(self._config.roster) > 2 and self._sortie.lands_if_cut_off  # of two, the one in the air decides
        is_exposed = depends and self._voters.needs_grounded(counts_holders=False)
        if now.neighbours.liveness.has_quorum and now.neighbours.liveness.has_lease:
            self._excursion.needs_grounded = is_exposed and self._voters.needs_grounded(counts_holders=True)
            self._life.faults.expects_battery_change = is_exposed
        if self._territories.is_ready:
            self._excursion.abandoned = {each.robot: each.shape for each in self._voters.lost_holders(now.tick)}

    def _enter(self, phase: ExcursionPhase, tick: int) -> None:
        if phase is not self._excursion.phase:
            self._excursion.phase = phase
            self._since = tick
            self._links.restart()
            self._way_back.restart()
            self._excursion.is_held_back = False
            self._excursion.time_left = math.inf
            self._aside = None

    def _mind_borders(self, now: TickContext) -> None:
        """Tell the planner of changed territories, and apply the word of ``swarm fleet away``."""
        territories, excursion, fleet = self._territories, self._excursion, self._admission.fleet
        for robot, entry in territories.table.entries.items() if now.tick % self._rate == 0 else ():
            is_removed = robot < len(fleet.seats) and fleet.stage(robot) is Stage.AWAY and fleet.seats[robot].seated
            if entry.rings and is_removed and not fleet.seats[robot].pending:
                territories.revoke(robot, entry.number)
        borders = [territories.holds, round(self._shapes.clearance, 1), *territories.borders.values()]
        if borders == self._borders:
            return
        own = territories.own
        self._borders = borders
        excursion.clearance = self._shapes.clearance
        others = [border.closed for robot, border in territories.borders.items() if robot != self._config.index]
        excursion.closed = closed = shapely.union_all([shapely.Polygon(), *others])
        entries = [territories.table.entries[robot] for robot in territories.borders if robot != self._config.index]
        excursion.area = shapely.Polygon()
        excursion.away = [(each.tick, each.due) for each in entries if each.due]
        if self._planner.map is not None:
            self._planner.map.own.foreign = closed
        if own is not None and territories.holds:
            excursion.area = self._shapes.inner(own.shape)
            closed = self._outside(own.shape)
        self._planner.close(closed, self._shapes.clearance, "a territory")

    def _outside(self, shape: shapely.Polygon) -> shapely.Geometry:
        return shapely.Polygon(self._config.fence).union(shape).envelope.buffer(1.0).envelope.difference(shape)

    # Before it leaves

    def _stay_together(self, now: TickContext) -> None:
        excursion, home = self._excursion, self._sortie.homeward
        dock = self._intents.winner.dock_target()
        goal = self._intents.goal(self._orders.task) if dock is None else dock
        aim = home or (None if goal is None else (float(goal[0]), float(goal[1])))
        excursion.is_held_back = self._links.holds_back(now, aim, excursion.is_held_back)
        if now.tick < self._claims.retry or not self._territories.is_ready or self._life.hold() is not None:
            return
        if home is not None:
            excursion.plan = None
        if excursion.plan is None:
            excursion.plan = self._claims.automatic = self._own_plan(now, home, goal if dock is None else None)
        if excursion.plan is None or (self._planner.is_changing and not excursion.plan.is_urgent):
            return
        if self._claims.begin(now, excursion.plan):
            self.hold = _CLAIMING
        if excursion.plan is not None:
            self._enter(ExcursionPhase.CLAIMING, now.tick)

    def _own_plan(self, now: TickContext, home: tuple[float, float] | None, goal: Array | None) -> ExcursionPlan | None:
        excursion, sortie = self._excursion, self._sortie
        leavers = self._voters.leavers()
        if leavers and sortie.lands_if_cut_off and not self._voters.leave_a_quorum():
            due = max([each.due for each in leavers])
            sortie.is_left_behind = sortie.is_left_behind or due <= now.tick
            if sortie.is_left_behind and home is None:  # from the next tick on it is homeward
                return None
            place = shapely.Point(now.here.numbers[:2] if home is None else self._shapes.beside_lost(home))
            return ExcursionPlan(place, math.inf if home else (due - now.tick) / self._rate, is_urgent=True)
        is_far = home is not None and math.dist(now.here.numbers[:2], home) > AT_PAD
        if not (excursion.is_held_back or (excursion.needs_grounded and is_far)):
            return None
        if home is not None:
            return ExcursionPlan(shapely.Point(self._shapes.beside_lost(home)), math.inf, is_urgent=True)
        if goal is None or self._behaviour != "go_to" or not self._orders.cruises:
            return None
        way = sortie.way_to(now.reference, (float(goal[0]), float(goal[1])))
        is_near = round_trip(way, self._speed) < excursion.longest
        return ExcursionPlan(shapely.Point(goal[:2]), excursion.longest) if is_near else None

    def _await_grant(self, now: TickContext, own: Territory) -> None:
        """Draw the claim again around robots that have come into it, and around the claims of lower indices."""
        plan, territories = self._excursion.plan, self._territories
        self.hold = _CLAIMING
        if plan is None:
            territories.release()
        elif now.tick - self._since > self._config.lost_after + CLAIM_S * self._rate:
            self._claims.refuse(now.tick, "the others have not granted the territory")
        elif self._is_outranked(own) or self._is_obstructed(now, own):
            self._claims.begin(now, plan)

    def _is_outranked(self, own: Territory) -> bool:
        """Return whether a territory or claim that the drawing did not know of overlaps the claim, and will stay."""
        entries = self._territories.table.entries.values() if self._claims.has_new_borders else ()
        return any(_outranks(each, own) and each.shape.intersects(own.shape) for each in entries)

    def _is_obstructed(self, now: TickContext, own: Territory) -> bool:
        """Return whether the claim has waited for some time, and what is in its way will not be drawn again."""
        if now.tick - own.tick < self._rate * (1.0 + own.robot % 4 / 4.0):
            return False
        entries = self._territories.table.entries
        return any(
            robot not in entries or _outranks(entries[robot], own) for robot in self._territories.obstacles(own.shape)
        )

    # With a territory

    def _work_apart(self, now: TickContext, own: Territory) -> None:
        """Go on with the work in the territory, leave for good, or return to the others."""
        excursion, home = self._excursion, self._sortie.homeward
        if excursion.phase is ExcursionPhase.CLAIMING and self._lingers(now, own):
            self.hold = _CLAIMING
            return
        self._partners = sorted(unpack_ids(own.links))
        if excursion.phase is not ExcursionPhase.RETURNING:
            self._enter(ExcursionPhase.APART, now.tick)
        if self._is_obsolete(excursion.plan):
            excursion.plan = None
        is_down = self._admission.leaves is not None or self._sortie.has_landed
        goes_home = home is not None and excursion.area.distance(shapely.Point(home)) < _AREA_TOLERANCE
        works_alone = self._works_on(excursion.plan)
        if works_alone and home is None and not is_down:
            self._work_alone(now, own)
        elif works_alone and home is not None and self._waits_for_way(now, home):
            self.hold = _NO_WAY_HOME
            self._territories.release()
        elif is_down or goes_home or not own.due:
            self._leave_for_good(now, own, goes_home, is_down)
        elif not self._life.has_goal or home is not None:
            self._return_in_time(now, own, home is not None)

    def _is_obsolete(self, plan: ExcursionPlan | None) -> bool:
        """Return whether a plan that nobody has requested has lost its reason: its goal, or the lack of a quorum."""
        if plan is None or plan is not self._claims.automatic:
            return False
        if plan.is_urgent:
            return self._claims.only_waits(plan) and self._voters.leave_a_quorum()
        goal = self._intents.goal(self._orders.task)
        return goal is None or not plan.area.distance(shapely.Point(goal[:2])) < _AREA_TOLERANCE

    def _work_alone(self, now: TickContext, own: Territory) -> None:
        """Keep the territory until the others are back. Once the work is done, keep only the way to the pad."""
        excursion, plan, pad = self._excursion, self._excursion.plan, self._sortie.pad
        if not excursion.needs_grounded and self._territories.release():
            excursion.plan = None
        if plan is not None and plan.area.is_empty and pad is not None:
            self._narrow(now, own, pad)

    def _works_on(self, plan: ExcursionPlan | None) -> bool:
        """Return whether a plan is a system's request to go on with its work while the others may be switched off."""
        return plan is not None and plan is not self._claims.automatic and plan.is_urgent and math.isinf(plan.duration)

    def _waits_for_way(self, now: TickContext, home: tuple[float, float]) -> bool:
        """Return whether the territory lacks the way home, and the drone has the charge to wait for its release."""
        reserve, place = self._config.battery_reserve, shapely.Point(self._shapes.beside_lost(home))
        has_charge = reserve is not None and now.charge is not None and now.charge > reserve
        return has_charge and self._excursion.area.distance(place) > _AREA_TOLERANCE

    def _lingers(self, now: TickContext, own: Territory) -> bool:
        """Return whether the robots near it still need it: to learn that it leaves, or as voters for their claims."""
        known, entries, waited = now.neighbours, self._territories.table.entries, now.tick - own.tick
        present = [robot for robot in range(len(self._config.roster)) if known.liveness.present >> robot & 1]
        stayers = [robot for robot in present if robot not in entries or entries[robot].stage is not ClaimStage.HELD]
        waiting = [robot for robot in stayers if robot != self._orders.task.base and not known.is_grounded(robot)]
        strands = bool(waiting) and not self._voters.leave_a_quorum()
        self._held_since = self._held_since if self._held_since > own.tick else now.tick + 1  # its first such frame
        is_unheard = any(known.lease.granted[robot] < self._held_since for robot in stayers)
        is_needed = is_unheard or strands or any(each.stage is ClaimStage.CLAIMED for each in entries.values())
        return waited < self._config.max_age + (self._config.lost_after + CLAIM_S * self._rate) * is_needed

    def _leave_for_good(self, now: TickContext, own: Territory, goes_home: bool, is_down: bool) -> None:
        """Give up the way that is behind the robot, and at its end all but the place where it stands."""
        sortie = self._sortie
        self._excursion.plan = None
        is_over = is_down or not self._life.has_goal or (self._orders.halted is not None and not goes_home)
        if not (is_down or self._life.has_goal) and self._risks_its_way_home() and sortie.return_unless_it_can_wait():
            return
        if is_over and self._territories.release():
            return
        if is_down or sortie.homeward is not None:
            self._narrow(now, own, None if is_down else sortie.homeward)

    def _risks_its_way_home(self) -> bool:
        """Return whether its territory leads to its pad, and the voters for the next one may be switched off."""
        excursion, pad = self._excursion, self._sortie.pad
        return (
            excursion.needs_grounded
            and pad is not None
            and excursion.area.distance(shapely.Point(pad)) < _AREA_TOLERANCE
        )

    def _narrow(self, now: TickContext, own: Territory, goal: tuple[float, float] | None) -> None:
        """Keep only the way to a goal, m, or else the place where the robot stands."""
        is_due = now.tick - own.tick >= (self._rate if goal is None else _NARROW_S * self._rate)
        if is_due and now.tick % self._rate == 0:
            if goal is not None and self._excursion.area.distance(shapely.Point(goal)) >= _AREA_TOLERANCE:
                goal = self._shapes.beside_lost(goal)
            shape = self._shapes.ahead(own.shape, goal)
            if shape is not None and shape.area < 0.8 * own.shape.area:
                self._territories.narrow(shape)

    def _return_in_time(self, now: TickContext, own: Territory, must_return: bool) -> None:
        excursion, (x, y, z) = self._excursion, own.return_place
        if now.tick % self._rate == 0 or excursion.time_left == math.inf:
            if self._planner.map is not None:  # sensed obstacles count only in a path that has been asked for
                self._planner.guidance.way(now.reference[:2], np.array((x, y)))
            way = self._planner.distance(now.reference, np.array((x, y, z)))
            excursion.time_left = (own.due - now.tick) / self._rate - way / (PACE * self._speed) - SPARE_S
            self._way_back.approach(way)
        if excursion.phase is ExcursionPhase.APART and (
            excursion.plan is None or excursion.time_left <= 0 or must_return
        ):
            excursion.plan = None
            self._enter(ExcursionPhase.RETURNING, now.tick)
        if excursion.phase is ExcursionPhase.RETURNING:
            self.goal = np.array((*(self._aside or (x, y)), z))
            is_there = math.dist(now.here.numbers[:2], self.goal[:2]) < _AREA_TOLERANCE or self._is_stuck
            if (
                is_there
                and not self._territories.release()
                and self._territories.is_ready
                and now.tick % self._rate == 0
            ):
                self._aside = self._shapes.clear_of_lost(excursion.area, (x, y))

    def _regroup(self, now: TickContext, own: Territory | None) -> None:
        """Approach the robots to which it had links, since a link that was taut does not form again by itself."""
        known, waited = now.neighbours, 0 if own is None else now.tick - own.tick
        self._partners = [each for each in self._partners if each in known.living and not known.links.holds[each]]
        far = [
            each
            for each in self._partners
            if known.places.far[each] + known.places.rho[each] > _NEAR * known.range[each]
        ]
        if self._partners and waited < (_STUCK_S * self._rate if far else 3 * self._config.max_age):
            self.goal = now.reference.copy()
            self.goal[:2] = known.positions(far[:1])[0, :2] if far else self.goal[:2]
        else:
            self._partners = []
            if self._excursion.phase is ExcursionPhase.TOGETHER:  # else the systems first get a tick to ask again
                self._stay_together(now)
            else:
                self._enter(ExcursionPhase.TOGETHER, now.tick)

    @property
    def _is_stuck(self) -> bool:
        return self._way_back.idle > _STUCK_S


def _outranks(other: Territory, own: Territory) -> bool:
    """Return whether a claim must give way to another robot's entry. Of two claims, that of the lower index stays."""
    return other.robot != own.robot and (other.stage is not ClaimStage.CLAIMED or other.robot < own.robot)
