"""The script of a shift and of a random site: orders, faults, a person on duty, and the judge."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from random import Random

from campaign.cases import Case
from campaign.executors import Executors
from campaign.findings import CUT_OFF, JAM, Finding
from campaign.script import Script
from campaign.sites.faults import Faults
from campaign.sites.gateway import WiredGateway
from campaign.sites.judge import PATIENCE_S, Sight, SiteJudge
from campaign.sites.person import Person
from campaign.sites.plan import Plan
from campaign.sites.warehouse import Warehouse
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor

KEPT_SHARE = 0.9  # of the deliveries in the first quarter of a shift, which the last quarter must reach
CHARGED = 0.2  # of a battery, that the robots of a site must have taken
_ACTION_S = 2.0  # at most
_REPORTS = 40  # of the progress of a shift
_TRACED_S = 2  # between two such lines of a site

Route = tuple[str, str]  # the names of two stations


class SiteScript(Script):
    """Orders take the `routes` in a random order. `tell` gets lines about the progress.

    The run is settled when the faults are over, robots have charged, all orders have ended, and each robot has served
    a stop or charged since. A robot that has not gets an order of its own, so that no trap hides behind the others.
    """

    calm_s = math.inf  # the site's judge knows when the faults end
    history_s = 1.0
    patience_s = PATIENCE_S

    def __init__(
        self, engine: Engine, case: Case, plan: Plan, routes: Sequence[Route], tell: Callable[[str], None] | None = None
    ) -> None:
        super().__init__(engine, case)
        self.plan = plan
        self._routes = routes
        self._tell = tell
        self._rng = Random(f"{case.seed} orders")
        self._coming: list[Route] = []
        self._next_order = 0.0  # s
        self._calm: float | None = None  # s, when the last fault had ended
        self._is_settled = False
        self.executors = Executors(engine, case.seed, _ACTION_S, sensors=0.7)
        self.judge = SiteJudge(engine, self.patience_s)

    def begin(self, loop: TickLoop) -> None:
        engine = self.engine
        next(each for each in engine.devices if isinstance(each, TaskExecutor)).callback = self.executors.answer
        self.gateway = WiredGateway(loop, self.seed)
        self.faults = Faults(engine, self.plan, self.gateway)
        self.warehouse = Warehouse(engine, self.gateway.client, self.executors)
        self.person = Person(engine, self.plan, self.gateway, self.faults, self.warehouse, self.executors)

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        engine = self.engine
        self.executors.step(statuses)
        self.gateway.take_statuses(statuses)
        self.judge.look(sight := self._sight(statuses))
        if found := [each for each in self._found() if each.kind != JAM]:
            self.findings = found
            return
        self.faults.step()
        if engine.tick % engine.scenario.control.rate_hz == 0:
            self.person.step()
            self.warehouse.step()
            self._give_orders()
            self._tell_progress(sight)

    def _found(self) -> list[Finding]:
        """A shift has no excuse for an empty battery."""
        found = [*self.executors.findings, *self.warehouse.findings, *self.judge.findings]
        is_shift = self.plan.shift_s is not None
        return [Finding("empty_battery", each.text) if each.kind == CUT_OFF and is_shift else each for each in found]

    def _sight(self, statuses: Sequence[Status | None]) -> Sight:
        faults, person = self.faults, self.person
        return Sight(
            statuses,
            loaded=self.executors.decks,
            acting=self.executors.acting,
            has_orders=bool(self.warehouse.open),
            has_fault=faults.is_active or person.is_busy,
            barred=[faults.door_name] * faults.door.is_jammed + [self.plan.aisle] * person.is_aisle_closed,
            reached=self.gateway.reached,
            alarms=self.gateway.alarms,
        )

    def _give_orders(self) -> None:
        engine, plan, warehouse = self.engine, self.plan, self.warehouse
        running = [robot for robot, is_on in enumerate(engine.alive) if is_on]
        if self._calm is None and self.faults.are_over and self.person.is_done:
            self._calm = engine.time
        if plan.shift_s is not None:
            flows, has_room = engine.time < plan.shift_s, True
        else:
            flows, has_room = self._calm is None or self.judge.gained < CHARGED, len(warehouse.open) < len(running)
        if flows and has_room and engine.time >= self._next_order:
            self._next_order = engine.time + plan.order_every_s
            self._order_delivery()
        elif not flows and not warehouse.open:
            unproved = [robot for robot in running if not self.judge.has_served_since(robot, self._calm or 0.0)]
            self._is_settled = not unproved
            for robot, place in zip(unproved, self._nearest_stations(unproved), strict=True):
                warehouse.order([{"place": place, "action": "scan"}], robots=[engine.robots[robot].name])

    def _order_delivery(self) -> None:
        self._coming = self._coming or self._rng.sample(self._routes, len(self._routes))
        first, last = self._coming.pop()
        stay = {"stay_s": self.plan.stay_s} if self.plan.stay_s else {}
        due = {"due_s": self._rng.choice(self.plan.due_s)} if self.plan.due_s and self._rng.random() < 0.5 else {}
        stops = [{"place": first, "action": "load", **stay}, {"place": last, "action": "unload", **stay}]
        self.warehouse.order(stops, **due)

    def _nearest_stations(self, robots: Sequence[int]) -> list[str]:
        names = {name for route in self._routes for name in route}
        stations = [each for each in self.engine.scenario.places if each.name in names]
        places = self.engine.truth.position[list(robots), :2]
        return [min(stations, key=lambda each: math.dist(each.at_m[:2], place)).name for place in places]

    def _tell_progress(self, sight: Sight) -> None:
        """A site's lines are frequent, and say what each robot does."""
        now, shift_s = self.engine.time, self.plan.shift_s
        if self._tell and round(now) % (_TRACED_S if shift_s is None else math.ceil(shift_s / _REPORTS)) == 0:
            charges = " ".join(f"{each:.0%}" for each in self.engine.batteries.share[self.engine.alive])
            alarms = ", ".join(f"{each.cause} {' '.join(each.robots)}" for each in sight.alarms) or "none"
            orders = f"{len(self.executors.delivered)} delivered, {len(self.warehouse.open)} open"
            barred = ", ".join(sight.barred) or "none"
            line = f"seed {self.seed}, {now:.0f} s: {orders}; charge {charges}; barred: {barred}; alarms: {alarms}"
            self._tell("\n    ".join([line, *(self.judge.states(sight) if shift_s is None else ())]))

    def is_over(self) -> bool:
        return self._is_settled

    def quarters(self) -> list[int]:
        """Return the deliveries in each quarter of a shift."""
        shares = [4.0 * time / (self.plan.shift_s or self.engine.time) for time in self.warehouse.deliveries.values()]
        return [sum(quarter <= share < quarter + 1 for share in shares) for quarter in range(4)]

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        found = self._found()
        if not self._is_settled:
            found.append(
                Finding("livelock", f"the site has not settled; open orders: {', '.join(self.warehouse.open)}")
            )
        if self._calm is None or not self.faults.was_door_tried or self.judge.gained < CHARGED:
            found.append(Finding("vacuous", "a fault has not come about or has not ended, or no robot has charged"))
        first, *_, last = self.quarters()
        if self.plan.shift_s is not None and last < KEPT_SHARE * first:
            found.append(Finding("throughput", f"the last quarter has {last} deliveries, the first {first}"))
        return found
