"""Decides when a robot goes to charge and which dock it may enter. Entering always requires a valid permit.

Permits come from the replicated log or from the dock itself; `docks.Rights` hides the difference.

A *closed* dock is a constraint of the safety filter, so no behaviour or message can lead the robot onto it. A dock is
open only while the permit, by the robot's own clock, lasts long enough to leave again, and while a slot is free. Robots
whose permits have expired may still occupy slots (`occupancy`), and older permits have priority, so two robots that see
the same free slot never both take it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from math import ceil, inf, pi

import msgspec
import numpy as np
import shapely

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.agreement.semaphore import PermitGrant
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, Way
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.wall_distances import planning_walls
from swarm_consensus.motion.potential import attraction, repulsion, saturate
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.yield_requests import FIRST, LEAVES, turn
from swarm_consensus.robot.peers.neighbours import Neighbours, View
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.safety.ledger import Ledger, Stage
from swarm_consensus.safety.limits import Closed, Limit
from swarm_consensus.safety.obstacles import blocking_walls
from swarm_consensus.systems.charging.dock_distances import DockDistances, DockWay
from swarm_consensus.systems.charging.docks import Berth, Rights
from swarm_consensus.systems.charging.occupancy import Occupancy
from swarm_consensus.systems.charging.reserve import AWAY, DETOUR, SLACK, leave_s, reserve, with_jam
from swarm_consensus.systems.charging.status import Permit
from swarm_consensus.systems.charging.supply import AGAIN, FULL, SupplyMonitor
from swarm_consensus.utilities.arrays import Array

EARLY = 0.15  # state of charge below full from which an idle robot charges early
PAUSE_S = 5.0  # between two early visits; up to twice as long, by robot index
GAIN = 1.5  # 1/s, proportional gain towards the target
EDGE = 0.5  # m outside a dock's edge at which a robot waits to enter
NEAR = 0.1  # m, arrival tolerance
SLOT_RADIUS = 0.3  # m from a slot at which a robot requests the next dock of its tour
WIDTH = 0.6  # m beyond the separation distance within which a waiting robot yields
TOPIC = "dock"  # of the note that presents a fencing token to a dock
MEASURES_S = 0.3  # between two measurements of ways among zones
ROOM = 1.0  # m of free floor that an exit should have beyond the wall clearance
EXITS = 16  # candidate directions for leaving a dock
_encoder = msgspec.msgpack.Encoder()


class Token(msgspec.Struct, array_like=True, frozen=True):
    """The fencing token that a robot presents for a slot of a dock."""

    dock: Count
    place: Count
    token: Count


@dataclass(frozen=True, slots=True)
class ChargingTask:
    """The charging planner's output for one tick."""

    what: str = ""  # status text; '' if the behaviour stays in control
    target: Array | None = None  # (2,) m; None with a status text means stay in place
    closed: tuple[int, ...] = ()  # docks that the robot must not enter
    token: Token | None = None  # to present to the dock
    turn: int = FIRST + 1  # priority among robots blocked by links; lower goes first
    awaits_news: bool = False  # only a message can end its wait: a permit, a position, or the reopening of a zone


def _open(_: Array, __: Array) -> bool:
    return False


def _direct(_: Array, goal: Array) -> Array:
    return goal


class ChargingPlanner:
    """Plans one robot's trips to docks.

    Parameters
    ----------
    config
        Must include a battery and docks.
    rights
        Source of permits: the log or the docks.
    fleet
        Which robots are running, switched off or away.
    way
        Returns the next waypoint towards a goal.
    cut_off
        Returns whether lost robots block every path between two positions.
    clearance
        Minimum distance from walls, m.
    near
        Like `way`, for the final approach. It does not avoid lost robots, which may lie on the dock.
    among_zones
        Returns the way between two positions; None in a world without zones.
    """

    def __init__(
        self,
        config: AgentConfig,
        rights: Rights,
        fleet: Ledger,
        way: Way,
        cut_off: Callable[[Array, Array], bool] = _open,
        clearance: float = 0.0,
        near: Way = _direct,
        among_zones: Callable[[Array, Array], DockWay] | None = None,
    ) -> None:
        assert config.battery is not None
        me = config.roster[config.index]
        self.rights = rights
        self.docks = rights.config.docks
        self.keep: Array = np.array([dock.reach + me.reach + SLACK for dock in self.docks])  # m, for the setpoint
        self.middle: Array = np.array([dock.position for dock in self.docks])
        self.closed = [
            Closed(Limit("dock", name=f"dock {dock.name}"), dock.position, keep, 0.5 * dock.reach)
            for dock, keep in zip(self.docks, self.keep.tolist(), strict=True)
        ]
        self._config, self._fleet = config, fleet
        self._battery = config.battery
        self._way, self._cut_off, self._near = way, cut_off, near
        self._among_zones = among_zones
        self._barred: set[int] = set()  # the docks behind a closed zone or a door that stays shut
        ceiling = config.altitude[1] - config.vehicle.reach if config.vehicle.dims == 3 else 0.0
        self._walls = [wall.polygon for wall in blocking_walls(planning_walls(config), ceiling, clearance)]
        self._clearance = clearance
        self._speed = me.speed
        self._pace = pace(config.vehicle, me.speed, config.rate)
        self.keep_to(config.fence)
        self._leave = ceil(leave_s(max(dock.reach for dock in self.docks), me.reach, self._pace) * config.rate)
        frozen = (config.lost_after + config.max_age + rights.config.lease.lease_ticks) * config.period
        self._frozen = frozen
        self.knows = False  # whether a battery reading has ever arrived
        self._charge = 1.0  # latest state of charge
        self._plan: list[str] = list(rights.config.tour_of(config.index))  # queues to visit, in order
        self.is_idle = False  # the robot may charge early
        self.spare = inf  # J above the reserve
        self._is_early = False  # the present visit is optional
        self._next_early = 0  # tick before which no optional visit starts
        self._uncontested = 0  # last tick in which no robot waited for a slot
        self._supply = SupplyMonitor(config.battery, rights.config, config.rate)
        self._docked: int | None = None  # the dock to which the robot presents its token
        self._leaving = False
        self._started = False
        self._since: int | None = None  # first tick
        self.occupancy = Occupancy(config, rights, fleet)
        self._entered: int | None = None  # the dock that the robot last found room on
        self._blocked = [0] * len(self.docks)  # per dock: slots known to be blocked by lost robots, or without power
        self.permit: tuple[int, PermitGrant] | None = None  # the dock and the grant, while it may enter and means to
        self.exclusive: tuple[int, PermitGrant] | None = None  # the same, while that dock is in its own territory

    @property
    def has_plan(self) -> bool:
        return bool(self._plan)

    def end_visit(self) -> None:
        """Leave the dock. A robot that is still at its reserve then queues again."""
        self._plan = []

    @property
    def must_charge(self) -> bool:
        """Whether the robot is on a visit that is not optional."""
        return bool(self._plan) and not self._is_early

    def keep_to(self, fence: Array) -> None:
        """Recompute paths and dock exits for a geofence, (m, 2) m."""
        if self._among_zones is None:
            paths = planner_for(self._walls, fence, self._clearance)
            self._distances = DockDistances(lambda start, end: DockWay(paths.distance(start, end)), self.middle)
        else:
            self._distances = DockDistances(self._among_zones, self.middle, ceil(MEASURES_S * self._config.rate))
        self._exits = [self._find_exits(place, keep, fence) for place, keep in zip(self.middle, self.keep, strict=True)]

    def tick(
        self, tick: int, setpoint: Array, charge: float | None, neighbours: Neighbours, view: View
    ) -> ChargingTask:
        """Plan one tick."""
        if charge is not None:
            self.knows, self._charge = True, charge
        place = setpoint[:2]
        apart = np.sqrt(((self.middle - place) ** 2).sum(axis=1))
        on = [dock for dock in range(len(self.docks)) if apart[dock] < self.keep[dock]]
        self.occupancy.remember(tick)
        self.occupancy.watch(neighbours)
        if self._supply.failed:
            self._supply.forget(tick, any(self._usable(queue) > 0 for queue, _ in self.rights.config.queues))
        if self._supply.has_stalled(tick, self._docked if len(self._plan) == 1 else None, self._charge):
            self._leaving = True
        self._docked = None
        self._distances.update(place)
        self._note_barred()
        if neighbours.lost or any(self._blocked) or self._supply.failed or self._barred:
            self._blocked = [self._lost_places(dock, place, neighbours, view) for dock in range(len(self.docks))]
        self.rights.elsewhere = False
        self._since = tick if self._since is None else self._since
        if self._fleet.is_gone(self._config.index) or self._fleet.is_retired(self._config.index):
            self._plan, self.rights.wanted = [], frozenset()  # it will not move again, so others get its turn
            return ChargingTask(closed=tuple(range(len(self.docks))))
        if on and self._may_have_had(tick):
            return self._stay(on[0])
        self._make_plan(apart)
        self._charge_early(tick, apart)
        if self._plan and not (on or self._leaving or self.exclusive):
            if not self.rights.keeps_turn:
                self._reconsider(apart, neighbours)
            elif self._hears_most(neighbours):  # a minority partition keeps its place
                self._avoid_blocked_queue(apart)
                self.rights.elsewhere = self._shut_out(self._plan[0], neighbours, view)
        self._advance_plan(on)
        self.rights.wanted, self.rights.charge = frozenset(self._wanted(place)), self._charge
        opened = self._opened(apart, on, neighbours, view)
        grant = self._grant(self._plan[0]) if opened is not None else None
        self.permit = None if opened is None or grant is None else (opened, grant)
        closed = tuple(dock for dock in range(len(self.docks)) if dock != opened)
        task = self._task(place, apart, on, opened, closed, neighbours)
        self._docked = None if task.token is None else task.token.dock
        return task

    def give_up(self, dock: int, tick: int) -> None:
        """Leave a dock that the robot has failed to enter, and avoid it like one without power."""
        self._supply.failed[dock] = tick
        self._leaving = True

    def _grant(self, queue: str) -> PermitGrant | None:
        return self.rights.grant(queue) if self.exclusive is None else self.exclusive[1]

    def _hears_most(self, neighbours: Neighbours) -> bool:
        """Return whether the robots that are not lost are a quorum."""
        return self._fleet.is_quorum(~neighbours.census.lost_bits)

    def _note_barred(self) -> None:
        """A dock stays barred during a visit while another is usable: a second try would cost the robot its turn."""
        closed = {dock for dock, way in enumerate(self._distances.ways) if way.is_closed}
        self._barred = closed | self._barred if self._plan and self._usable(self._plan[0]) > 0 else closed

    def _is_cut_off(self, queue: str) -> bool:
        """Return whether zones bar some docks of a queue, and the others have no usable slot."""
        return self._usable(queue) <= 0 and not self._barred.isdisjoint(self._docks_of(queue))

    def _docks_of(self, queue: str) -> set[int]:
        return {dock for dock, _ in dict(self.rights.config.queues)[queue]}

    def _lost_places(self, dock: int, place: Array, neighbours: Neighbours, view: View) -> int:
        """Return how many slots of a dock lost robots block; all if it is cut off, or has no power."""
        if dock in self._supply.failed or dock in self._barred or self._cut_off(place, self.middle[dock]):
            return len(self.docks[dock].spots)
        return self.occupancy.blocked(dock, neighbours, view)

    # choosing a queue

    def _farthest(self, apart: Array) -> float:
        """Return the distance to the farthest dock, m, or more if a path exceeds the detour `reserve` assumes."""
        return max(float(apart.max()), self._distances.longest() / DETOUR)

    def _nearest(self, berths: tuple[Berth, ...], apart: Array) -> float:
        """Return the distance to the nearest of some slots, m; among zones, the cost of the way there."""
        ways = self._distances.ways
        return min(float(apart[dock]) if self._among_zones is None else ways[dock].cost for dock, _ in berths)

    def _may_have_had(self, tick: int) -> bool:
        """Return whether the robot may hold a permit from before this start that its log does not show yet."""
        again = self._config.start is None and not (self._started or self._plan)
        held = any(self.rights.grant(queue) for queue, _ in self.rights.config.queues)
        return again and not held and tick - (self._since or 0) < self.rights.config.lease.lease_ticks

    def _stay(self, dock: int) -> ChargingTask:
        """Stay on a dock until the permit is known: wait for the log, or query a self-arbitrating dock."""
        queue = next(queue for queue, berths in self.rights.config.queues if dock in {each for each, _ in berths})
        self.rights.wanted = None if self.rights.keeps_turn else frozenset({queue})
        closed = tuple(other for other in range(len(self.docks)) if other != dock)
        return ChargingTask(f"waiting at {self.docks[dock].name}", None, closed)

    def _make_plan(self, apart: Array) -> None:
        """Request a permit when the charge reaches the reserve; after a restart, resume a permit that is still held."""
        needed = with_jam(
            self.reserve(self._farthest(apart)), self._battery, self._pace, self._distances.farthest_door()
        )
        spare = self._charge * self._battery.capacity - needed
        self.spare, self._is_early = spare if self.knows else inf, self._is_early and spare > 0.0 and bool(self._plan)
        if self._plan:
            return
        held = next((queue for queue, _ in self.rights.config.queues if self.rights.grant(queue)), None)
        started, self._started = self._started, True
        if held is not None and not started and self._charge < FULL:
            self._plan = [held]
        elif spare <= 0.0:
            self._plan = [self._choose(apart)]

    def _charge_early(self, tick: int, apart: Array) -> None:
        """Start or give up the optional visit of an idle robot.

        Such a robot never queues. So one that waits for longer than it takes to withdraw a request must charge.
        """
        rights, own = self.rights, self._config.index
        if not self.is_idle or not any(set(rights.waiting(queue)) - {own} for queue, _ in rights.config.queues):
            self._uncontested = tick
        if self._is_early:
            queues = self._grant(self._plan[0]) is None and not self._is_free(self._plan[0])
            if not self.is_idle or queues or tick - self._uncontested > rights.config.lease.delay_ticks:
                self._leaving = True
            self._next_early = tick + round(PAUSE_S * (1.0 + own * 0.618034 % 1.0) * self._config.rate)
        elif self.is_idle and not self._plan and self._charge < self._supply.full - EARLY:
            queue = self._choose(apart)
            if self._next_early <= tick == self._uncontested and self._is_free(queue):
                self._plan, self._is_early = [queue], True

    def _is_free(self, queue: str) -> bool:
        """Return whether a queue is known to have more usable slots than holders and waiters."""
        return round(self.rights.load(queue) * self.rights.config.counts[queue]) < self._usable(queue)

    def _reconsider(self, apart: Array, neighbours: Neighbours) -> None:
        """Choose the least loaded dock, where docks have no waiting list; give up a claim only for a better dock.

        A slot that a robot occupies without a claim, possibly a failed robot, counts as taken.
        """
        away = np.sqrt(((self.occupancy.places(neighbours)[:, None] - self.middle) ** 2).sum(axis=2))
        there = away <= np.add.outer([peer.reach for peer in self._config.roster], [dock.reach for dock in self.docks])
        there[self._config.index] = False

        def taken(queue: str, berths: tuple[tuple[int, int], ...]) -> float:
            bodies = sum(int(there[:, dock].sum()) for dock in {dock for dock, _ in berths})
            is_unusable = berths[0][0] in self._supply.failed or berths[0][0] in self._barred
            return inf if is_unusable else max(self.rights.load(queue), bodies / len(berths))

        share = {queue: taken(queue, berths) for queue, berths in self.rights.config.queues}
        near = {queue: self._nearest(berths, apart) for queue, berths in self.rights.config.queues}
        best = min(share, key=lambda queue: (share[queue], near[queue]))
        held = next((queue for queue in share if self.rights.grant(queue)), None)
        self._plan = [best if held is None or share[held] >= 1.0 > share[best] or share[held] == inf else held]

    def reserve(self, way: float) -> float:
        """Return the charge, J, at which to request a permit when the farthest dock is `way` metres away."""
        robots = sum(seat.stage is not Stage.AWAY for seat in self._fleet.seats)
        permits = sum(self.rights.config.counts.values())
        return reserve(self._battery, self.docks, robots, self._pace, way, self._frozen, sum(self._blocked), permits)

    def _avoid_blocked_queue(self, apart: Array) -> None:
        """Switch queues if the current one has no usable slot, or if the robot is next in it and another is free."""
        own, queue = self._config.index, self._plan[0]
        is_next = own in self.rights.waiting(queue)[:1] and self._is_free(self._choose(apart))
        if not self.rights.config.tour_of(own) and (is_next or self._usable(queue) <= 0):
            self._plan = [self._choose(apart)]

    def _shut_out(self, queue: str, neighbours: Neighbours, view: View) -> bool:
        """Return whether the permit's dock is blocked, barred or dead while another of the same queue has a slot."""
        grant = self.rights.grant(queue)
        if grant is None:
            return False
        dock, _ = self.rights.berth(queue, grant)
        others = self._docks_of(queue) - {dock}
        left = any(self._blocked[other] < len(self.docks[other].spots) for other in others)
        shut = self._blocked[dock] > 0 and not self.occupancy.has_room(dock, grant.token, neighbours, view)
        return left and (shut or dock in self._supply.failed or dock in self._barred)

    def _usable(self, queue: str) -> int:
        """Return how many slots of a queue are not known to be blocked by lost robots."""
        berths = dict(self.rights.config.queues)[queue]
        return len(berths) - sum(self._blocked[dock] for dock in {dock for dock, _ in berths})

    def _choose(self, apart: Array) -> str:
        """Return the queue with the lowest load per usable slot; the nearest dock breaks ties."""

        def cost(queue: str, berths: tuple[tuple[int, int], ...]) -> tuple[float, float]:
            usable = self._usable(queue)
            share = self.rights.load(queue) * len(berths) / usable if usable > 0 else inf
            return share, self._nearest(berths, apart)

        return min(self.rights.config.queues, key=lambda pair: cost(*pair))[0]

    def _wanted(self, place: Array) -> list[str]:
        """Return the queues in which to wait or hold a permit, including a tour's next one once the robot is docked."""
        if self._supply.all_failed and not self._leaving:
            return []
        if self._barred and self._plan and (self._is_cut_off(self._plan[0]) or self._blocks_exchange(self._plan[0])):
            return []  # a robot on the other side may need the slot
        first = self.rights.grant(self._plan[0]) if self._plan else None
        if first is None:
            return self._plan[:1]
        dock, _ = self.rights.berth(self._plan[0], first)
        away = np.sqrt(((self.docks[dock].spots - place) ** 2).sum(axis=1)).min()
        return self._plan[:2] if away < SLOT_RADIUS or self._leaving else self._plan[:1]

    def _blocks_exchange(self, queue: str) -> bool:
        """Return whether this robot is the first of holders that wait for each other's slots, as across a door."""
        waiting = self.rights.waiting(queue)
        holders = {grant.robot for dock in self._docks_of(queue) - self._barred for grant in self.rights.holders(dock)}
        return self.rights.elsewhere and self._config.index in waiting[:1] and bool(holders) and holders <= {*waiting}

    def _advance_plan(self, on: list[int]) -> None:
        """Leave a dock when charged, when the tour's next dock is granted, or to break a deadlock; advance the plan."""
        if not self._plan:
            self._leaving = False
            return
        here = bool(on) and self._grant(self._plan[0]) is not None
        if here:
            last = len(self._plan) == 1
            done = self._charge >= FULL if last else self.rights.left(self._plan[1]) > 0
            low = last and self._charge < AGAIN and not self._is_early and on[0] not in self._supply.failed
            self._leaving = (self._leaving and not low) or done or (not last and self.rights.must_yield)
        elif not on and self._leaving:
            self._leaving = False
            self._plan.pop(0)

    # access to docks

    def _opened(self, apart: Array, on: list[int], neighbours: Neighbours, view: View) -> int | None:
        """Return the dock that the robot may enter, if any."""
        if not self._plan or self._leaving:
            return None
        if self.exclusive is not None:
            return self.exclusive[0]
        queue = self._plan[0]
        grant, left = self.rights.grant(queue), self.rights.left(queue)
        if grant is None or left <= self._leave:
            return None
        dock, _ = self.rights.berth(queue, grant)
        if dock in self._supply.failed:
            return None
        # a robot that starts at the edge of a dock has no claim to a slot
        is_in = dock in on and (dock == self._entered or apart[dock] <= self.docks[dock].reach)
        self._entered = dock if is_in or self.occupancy.has_room(dock, grant.token, neighbours, view) else None
        return self._entered

    # motion

    def _task(
        self,
        place: Array,
        apart: Array,
        on: list[int],
        opened: int | None,
        closed: tuple[int, ...],
        neighbours: Neighbours,
    ) -> ChargingTask:
        queue = self._plan[0] if self._plan else ""
        grant = self._grant(queue) if queue else None
        if on and opened not in on:
            target = self._exit(on[0], place, neighbours)
            return ChargingTask(f"leaves {self.docks[on[0]].name}", target, closed, turn=LEAVES)
        if not queue:
            return ChargingTask(closed=closed)
        unusable = (*self._supply.failed, *self._barred)
        if grant is None or self.rights.berth(queue, grant)[0] in unusable or self._is_cut_off(queue):
            return self._wait(queue, closed)
        dock, number = self.rights.berth(queue, grant)
        name, spot = self.docks[dock].name, self._spot(dock, number, neighbours)
        if dock not in on and (holders := self.occupancy.enclosing(dock)):
            return ChargingTask(f"waiting for {name}: in the territory of {holders[0]}", None, closed)
        if opened is None and apart[dock] < self.keep[dock] + EDGE:
            unplaced = [self._config.roster[robot].name for robot in self.occupancy.unplaced(dock, neighbours)]
            why = f": {', '.join(unplaced[:3])} may be on it" if unplaced else ""
            return ChargingTask(f"waiting at {name}{why}", None, closed, awaits_news=True)
        # not at the edge, where link constraints may hold the robot outside the charging radius
        there = apart[dock] < 2.0 * self.docks[dock].reach - self.keep[dock] + NEAR
        token = Token(dock, number, grant.token) if opened is not None and there else None
        rank = FIRST if opened is None else turn(grant.token, self._config.index)
        return ChargingTask(f"charging at {name}" if token else f"driving to {name}", spot, closed, token, rank)

    def _wait(self, queue: str, closed: tuple[int, ...]) -> ChargingTask:
        """Wait in place, or in front of the zone that bars the way, where the robot learns at once that it opens."""
        if self._is_cut_off(queue):
            dock = min(self._barred & self._docks_of(queue), key=lambda each: self._distances.ways[each].cost)
            what = f"waiting for {self.docks[dock].name}: a closed zone or a door bars the way"
            return ChargingTask(what, self.middle[dock], closed, awaits_news=True)
        dead = ", ".join(self.docks[dock].name for dock in self._supply.failed)
        what = f"waiting for {queue}{f': no power at {dead}' if dead else ''}"
        return ChargingTask(what, None, closed, awaits_news=True)

    def _spot(self, dock: int, number: int, neighbours: Neighbours) -> Array:
        """Return the position to take on a dock, (2,) m: the assigned slot, unless another robot occupies it."""
        spots = self.docks[dock].spots
        others = np.delete(self.occupancy.places(neighbours), self._config.index, axis=0)
        if not len(others):
            return np.asarray(spots[number])
        gap = np.sqrt(((spots[:, None] - others[None]) ** 2).sum(axis=2)).min(axis=1)
        taken = gap[number] < float(neighbours.separation.max())
        return np.asarray(spots[gap.argmax() if taken else number])

    def preferred(self, errand: ChargingTask, situation: Situation) -> PreferredVelocity:
        """Return the preferred velocity for a task: follow the path to the target, or yield to others while waiting."""
        position, asking = situation.position, situation.pushing
        if errand.target is None:
            offset, distance = situation.offset[asking], situation.distance[asking]
            push = repulsion(offset, distance, situation.separation[asking], WIDTH, self._speed)
            return PreferredVelocity(saturate(push, self._speed), arrived=True)
        goal = position.copy()
        goal[:2] = errand.target
        away = float(((goal - position) ** 2).sum())
        far = away > (2.0 * float(self.keep.max())) ** 2
        ahead = situation.beside(self._way(position, goal), goal) if far else self._near(position, goal)
        velocity = attraction(position, ahead, goal, GAIN, self._speed)
        return PreferredVelocity(velocity, arrived=away < NEAR**2, pushing=errand.token is None)

    def told(self) -> tuple[Permit, ...]:
        """Return the permits that this robot knows it holds."""
        grants = [(queue, self.rights.grant(queue)) for queue, _ in self.rights.config.queues]
        return tuple(
            Permit(queue, grant.token, grant.slot, self.rights.left(queue)) for queue, grant in grants if grant
        )

    def _exit(self, dock: int, place: Array, neighbours: Neighbours) -> Array:
        """Return the nearest exit point of a dock that has room, and is not known to be occupied."""
        exits, lack = self._exits[dock]
        others = neighbours.positions(neighbours.living.tolist())[:, :2]
        cost = np.sqrt(((exits - place) ** 2).sum(axis=1)) + lack
        if len(others):
            gap = np.sqrt(((exits[:, None] - others[None]) ** 2).sum(axis=2)).min(axis=1)
            cost = cost + 4.0 * np.maximum(float(neighbours.separation.max()) + SLACK - gap, 0.0)
        return np.asarray(exits[cost.argmin()])

    def _find_exits(self, middle: Array, keep: float, fence: Array) -> tuple[Array, Array]:
        """Return the points around a dock that are clear of walls, or all if none is, (k, 2) m, and the room they lack.

        Between a wall and the closed dock, one other robot is enough to shut this one in.
        """
        angle = 2.0 * pi * np.arange(EXITS) / EXITS
        found = middle + (keep + AWAY) * np.stack((np.cos(angle), np.sin(angle)), axis=1)
        config = self._config
        margin = config.roster[config.index].radius + config.roster[config.index].reach
        points, room = shapely.points(found), np.full(EXITS, inf)  # m to the nearest wall
        if len(fence):
            area = shapely.Polygon(fence)
            room = shapely.distance(area.boundary, points) * shapely.contains(area, points)
        for prism in config.obstacles:
            room = np.minimum(room, shapely.distance(shapely.Polygon(prism.polygon), points))
        free = room > margin if (room > margin).any() else np.ones(EXITS, dtype=bool)
        return found[free], np.maximum(margin + ROOM - room[free], 0.0)


def packed_token(token: Token) -> bytes:
    """Encode a token as a note payload."""
    return _encoder.encode(token)
