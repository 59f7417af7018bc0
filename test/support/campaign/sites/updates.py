"""Updates of a random site while it works, with faults that are aimed at their stages."""

from __future__ import annotations

import cmath
from collections.abc import Callable, Sequence
from copy import deepcopy
from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

import shapely

from campaign.cases import Case
from campaign.draft import between, rectangle
from campaign.executors import Executors
from campaign.findings import JAM, Finding
from campaign.script import Script
from campaign.sites.floors import site_case
from campaign.sites.folders import folder_case
from campaign.sites.gateway import WiredGateway
from campaign.sites.judge import Sight, SiteJudge
from campaign.sites.warehouse import Warehouse
from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import Status
from swarm_consensus.rovers.checks.dead_spots import dead_spot_warnings
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.shared_log.public import LogStatus
from swarm_consensus.systems.site_updates.public import SiteAdministrator, SiteUpdate
from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor

World = dict[str, Any]
_LONGEST_S = 500.0
_ATTEMPTS = 100  # to draw a change that the product accepts
_ROOM = 2.0  # m from a new obstacle to anything else
_WHOLE_EVERY = 25  # seeds; a whole site costs as much as many small halls
_FAULTS = ("leader off", "leader unheard", "robot off", "robot unheard", "all off")


def update_case(seed: int, tell: Callable[[str], None] | None = None) -> Case:
    """Return a site of `site_case`, without its plan."""
    case = site_case(seed)
    world = case.world | {"faults": [], "duration_s": _LONGEST_S}
    return replace(case, world=world, script=partial(UpdateScript, tell=tell))


def hall_or_site_case(seed: int, tell: Callable[[str], None] | None = None) -> Case:
    """Return a seed of the search of updates: mostly of `folder_case`, and else of `update_case`."""
    return (folder_case if seed % _WHOLE_EVERY else update_case)(seed, tell)


def _stations(world: World) -> list[dict[str, Any]]:
    return [each for each in world["places"] if each["name"].startswith("station")]


def _move_station(world: World, rng: Random) -> None:
    """A station moves along its wall, with its conveyor."""
    station = rng.choice(_stations(world))
    here, ahead = complex(*station["at_m"]), cmath.rect(1.0, station.get("heading_rad", rng.uniform(-3.1, 3.1)))
    shift = 1j * ahead * rng.choice([-1, 1]) * between(rng, 0.2, 0.6)

    def moved(point: Sequence[float]) -> list[float]:
        return [round(point[0] + shift.real, 3), round(point[1] + shift.imag, 3)]

    station["at_m"] = moved(station["at_m"])
    for wall in world["obstacles"] if "heading_rad" in station else ():
        shape = shapely.Polygon(wall["polygon_m"])
        if shape.area < 0.3 and shape.distance(shapely.Point(here.real, here.imag)) < 1.0:
            wall["polygon_m"] = [*map(moved, wall["polygon_m"])]


def _free_spot(world: World, rng: Random, room: float) -> list[float]:
    """Return a point with some room about it, m; raise `InputError` if the draw has none."""
    fence = shapely.Polygon(world["bounds_m"])
    taken = [shapely.Polygon(each["polygon_m"]) for each in (*world["obstacles"], *world["zones"])]
    taken += [shapely.Point(each["at_m"]) for each in world["places"]]
    taken += [shapely.Point(each["position_m"]) for each in world["docks"] if "position_m" in each]
    free = fence.difference(shapely.union_all(taken).buffer(room))
    west, south, east, north = fence.bounds
    for _ in range(_ATTEMPTS):
        if free.contains(shapely.Point(point := [between(rng, west, east), between(rng, south, north)])):
            return point
    raise InputError(["no room"])


def _add_keep_out(world: World, rng: Random) -> None:
    """It is not solid, since a robot that is off may lie there."""
    world["obstacles"].append({"polygon_m": rectangle(*_free_spot(world, rng, _ROOM), 0.2, 0.2), "keep_out": True})


def _add_zone(world: World, rng: Random) -> None:
    rule = rng.choice([{"speed_m_s": 0.4}, {"capacity": 1}])
    outline = rectangle(*_free_spot(world, rng, _ROOM), between(rng, 0.3, 0.6), between(rng, 0.3, 0.6))
    world["zones"].append({"name": f"zone_{len(world['zones'])}", "polygon_m": outline, **rule})


def _change_aisle(world: World, rng: Random) -> None:
    aisle = world["zones"][1]
    rule = rng.choice([{}, {"speed_m_s": 0.3}, {"capacity": 1}])
    world["zones"][1] = {"name": aisle["name"], "polygon_m": aisle["polygon_m"], **rule}


def _rename_dock(world: World, rng: Random) -> None:
    rng.choice(world["docks"])["name"] += "_b"


def _add_station(world: World, rng: Random) -> None:
    world["places"].append({"name": f"station_{len(world['places'])}_new", "at_m": _free_spot(world, rng, 1.5)})


_CHANGES = (_move_station, _move_station, _add_keep_out, _add_zone, _change_aisle, _rename_dock, _add_station)


class UpdateScript(Script):
    """One to three updates follow each other, of which the last may go back. Each meets a fault in one of its stages.

    The run is settled when all robots and the gateway have the last version, and a delivery has been done since.
    A trap or a livelock fails the run, but ends it only once the updates are over, so that it hides no fault of theirs.
    """

    calm_s = float("inf")
    history_s = 1.0

    def __init__(self, engine: Engine, case: Case, tell: Callable[[str], None] | None = None) -> None:
        super().__init__(engine, case)
        self._tell = tell or (lambda _: None)
        rng = self._rng = Random(f"{case.seed} updates")
        self._worlds = [case.world]
        self._left = rng.choice([1, 2, 2, 3])
        self._due = between(rng, 3.0, 20.0)  # s, of the next update
        self._fault: tuple[str, str] | None = None  # and the stage at which it begins
        self._ends: float | None = None  # s, the present fault
        self._versions: set[int | None] = set()  # that the robots have; None for one that is off
        self._has_last_order = False
        self._is_settled = False
        self.updates: list[SiteUpdate] = []
        self.executors = Executors(engine, case.seed, 2.0, sensors=0.7)
        self.judge = SiteJudge(engine)

    def begin(self, loop: TickLoop) -> None:
        engine = self.engine
        next(each for each in engine.devices if isinstance(each, TaskExecutor)).callback = self.executors.answer
        self.gateway = WiredGateway(loop, self.seed)
        self.gateway.client.follow_site()
        self.warehouse = Warehouse(engine, self.gateway.client, self.executors)
        self._administrator = SiteAdministrator(engine, [None] * len(engine.robots))

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        engine, gateway, executors = self.engine, self.gateway, self.executors
        executors.step(statuses)
        gateway.take_statuses(statuses)
        gateway.reached = [robot for robot in gateway.reached if robot not in engine.radio_cut]
        has_fault, has_orders = self._ends is not None, bool(self.warehouse.open)
        sight = Sight(
            statuses, executors.decks, executors.acting, has_orders, has_fault, (), gateway.reached, gateway.alarms
        )
        self.judge.look(sight)
        self._versions = {status and status.site_version for status in statuses}
        postponed = (JAM,) if self._has_one_version else (JAM, "trap", "livelock")
        self.findings = [each for each in self._found() if each.kind not in postponed]
        self._disturb(statuses)
        if engine.tick % engine.scenario.control.rate_hz == 0:
            self.warehouse.step()
            self._update()
            self._give_orders()
            versions = [status and status.site_version for status in statuses]
            self._tell(
                "\n    ".join([f"{engine.time:.0f} s: {self.updates[-1:]} {versions}", *self.judge.states(sight)])
            )

    def _found(self) -> list[Finding]:
        return [*self.executors.findings, *self.warehouse.findings, *self.judge.findings]

    @property
    def _has_one_version(self) -> bool:
        return not self._left and self._is_calm and self._versions == {self.updates[-1].version}

    @property
    def _is_calm(self) -> bool:
        return self._ends is None and all(each.state == "in_force" for each in self.updates)

    def _update(self) -> None:
        rng, now = self._rng, self.engine.time
        if any(each.state == "refused" for each in self.updates):
            self.findings.append(Finding("update_refused", self.updates[-1].why))
        if not all(each.state == "in_force" for each in self.updates):
            self._due = now + between(rng, 0.0, 10.0)
            return
        if not self._left or now < self._due or self._ends is not None:
            return
        for _ in range(_ATTEMPTS):
            try:
                world = self._drawn()
                scenario = resolve(Options(world, seed=self.seed))
                if world != self._worlds[-1] and not next(dead_spot_warnings(scenario), ""):
                    self.updates.append(self._administrator.update(scenario))
                    break
            except InputError:
                continue
        else:
            raise AssertionError(f"seed {self.seed} finds no update")
        self._worlds.append(world)
        self._left -= 1
        self._fault = rng.choice(_FAULTS), rng.choice(["fetch", "joint"])

    def _drawn(self) -> World:
        rng = self._rng
        if self._left == 1 and len(self._worlds) > 1 and not self._has_new_station and rng.random() < 0.3:
            return self._worlds[0]
        world = deepcopy(self._worlds[-1])
        for change in rng.sample(_CHANGES, rng.choice([1, 2, 3])):
            change(world, rng)
        return world

    @property
    def _has_new_station(self) -> bool:
        return len(self._worlds[-1]["places"]) > len(self._worlds[0]["places"])

    def _disturb(self, statuses: Sequence[Status | None]) -> None:
        engine, rng, robots = self.engine, self._rng, range(len(self.engine.robots))
        if self._ends is not None and engine.time >= self._ends:
            self._ends, engine.radio_cut = None, frozenset()
            for robot in [each for each in robots if not engine.alive[each]]:
                engine.switch_on(robot)
        if self._fault is None or self.updates[-1].state not in (self._fault[1], "in_force"):
            return
        (who, how), self._fault = self._fault[0].split(), None
        leaders = [log.leader for status in statuses if status and (log := status.report_of(LogStatus))]
        leading = [robot for robot in robots if engine.robots[robot].name in leaders]
        hit = {"leader": leading[:1], "all": list(robots)}.get(who) or [rng.choice(robots)]
        self._tell(f"{who} {how}: {hit}")
        self._ends = engine.time + between(rng, 0.5, 12.0)
        if how == "unheard":
            engine.radio_cut = frozenset(hit)
        for robot in hit if how == "off" else ():
            engine.switch_off(robot)

    def _give_orders(self) -> None:
        warehouse, client = self.warehouse, self.gateway.client
        if self._left or not self._is_calm:
            is_due = len(warehouse.open) < 2
        else:
            is_known = client.site.is_current and client.site_versions().version == self.updates[-1].version
            is_due = is_known and not self._has_last_order
            self._has_last_order = self._has_last_order or is_due
            self._is_settled = not is_due and self._has_last_order and not warehouse.open and self._has_one_version
        if is_due:
            first, last = self._rng.sample([each.name for each in client.places if each.name.startswith("station")], 2)
            warehouse.order([{"place": first, "action": "load"}, {"place": last, "action": "unload"}])

    def is_over(self) -> bool:
        return self._is_settled

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        state = f"updates: {self.updates}; open orders: {', '.join(self.warehouse.open)}"
        if not self._has_one_version:
            return [Finding("different_versions", f"robots: {self._versions}; {state}"), *self._found()[:1]]
        return self._found() + [Finding("livelock", f"the site has not settled; {state}")] * (not self._is_settled)
