"""Updates of a small hall among old folders, replaced disks, parked robots and earlier orders.

A run is a few episodes, each of which ends when all robots run and agree again. Hostile drivers steer the robots all
the time: at parked robots, and across the geofence that an operator has ordered.
"""

from __future__ import annotations

import cmath
from collections.abc import Callable, Iterable, Iterator, Sequence
from copy import deepcopy
from functools import partial
from itertools import combinations
from random import Random
from typing import Any

import msgspec
import numpy as np

from campaign.cases import Case
from campaign.draft import between, rectangle
from campaign.findings import Finding
from campaign.judge import with_guarantees
from campaign.script import Script
from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.robot.messages import ExternalInput, Status, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.public import LogStatus
from swarm_consensus.systems.site_updates.public import SiteAdministrator, SiteUpdate
from swarm_consensus.systems.site_updates.status import SiteStatus

World = dict[str, Any]
Steps = Iterator[None]  # yields once per tick
_EAST, _NORTH = 7.0, 5.0  # m; updates change the walls only outside the part in which robots drive
_DRIVEN = (3.0, 1.2)  # m, half the size of that part
_EDGE = 2.0  # m, the east side of the ordered geofence
_AREAS = [(x, y) for x in (-3.5, -0.5) for y in (-1.5, 1.5)]  # m, the middles of possible parking areas
_SPEED = 0.8  # m/s
_LOST_S = 3.0
_PATIENCE_S = 60.0  # for anything that the script waits for
_MANY = 66  # updates in a row, more than 0.6.0 remembered


def folder_case(seed: int, tell: Callable[[str], None] | None = None) -> Case:
    rng = Random(f"{seed} folders")
    starts = [[-5.5, -3.0], [-5.5, 0.0], [-5.5, 3.0], [-2.0, 3.0]][: rng.choice([3, 3, 4])]
    is_changing = rng.random() < 0.8
    world = {
        "file_version": 1,
        "name": "hall",
        "bounds_m": [[-_EAST, -_NORTH], [_EAST, _NORTH]],
        "parking_m": [rectangle(*rng.choice(_AREAS), 0.4, 0.4)] * is_changing,
        "places": [{"name": "mark", "at_m": [0.0, 0.0]}],
        "vehicles": {"cart": {"kind": "rover", "radius_m": 0.25, "speed_m_s": _SPEED}},
        "robots": [{"name": f"r{i}", "vehicle": "cart", "position_m": start} for i, start in enumerate(starts)],
        "radio": {"range_m": 40, "loss": rng.choice([0.0, 0.1, 0.2])},
        "control": {
            "rate_hz": 10,
            "redundancy": 0,
            "lost_after_s": _LOST_S,
            "starts": "anywhere" if is_changing else "file",
        },
        "agreement": {},
        "mission": {"behaviour": "external"},
        "duration_s": 900,
    }
    if rng.random() < 0.7:
        fence = [[-_EAST, -_NORTH], [_EDGE, -_NORTH], [_EDGE, _NORTH], [-_EAST, _NORTH]]
        world["security"] = {"seal": "group"}
        world["operators"] = [{"name": "ada", "role": "administrator"}]
        world["commands"] = [{"at_s": 1, "operator": "ada", "order": "fence", "polygon_m": fence, "heard_by": ["r1"]}]
    return Case(with_guarantees(world), seed, script=partial(FolderScript, tell=tell))


def _move_wall(world: World, rng: Random) -> None:
    world["bounds_m"] = [[-_EAST, -_NORTH], [_EAST, between(rng, _NORTH - 0.4, _NORTH - 0.1)]]


def _move_keep_out(world: World, rng: Random) -> None:
    world["obstacles"] = [{"polygon_m": rectangle(6.5, between(rng, -4.0, 4.0), 0.2, 0.2), "keep_out": True}]


def _replace_zone(world: World, rng: Random) -> None:
    outline = rectangle(between(rng, -1.0, 1.0), 0.0, 0.4, 0.4)
    world["zones"] = [{"name": rng.choice(["lock", "lift"]), "polygon_m": outline, "capacity": rng.choice([1, 2])}]


def _other_area(world: World, rng: Random) -> list[list[list[float]]]:
    free = [area for middle in _AREAS if (area := rectangle(*middle, 0.4, 0.4)) not in world["parking_m"]]
    return [rng.choice(free)] if world["parking_m"] and free else []


def _move_parking(world: World, rng: Random) -> None:
    world["parking_m"] = _other_area(world, rng) or world["parking_m"][:1]


def _add_parking(world: World, rng: Random) -> None:
    world["parking_m"] += _other_area(world, rng)


_CHANGES = (_move_wall, _move_wall, _move_keep_out, _replace_zone, _move_parking, _add_parking)


class FolderScript(Script):
    """The run fails if the log takes a version that nobody has asked for, or if two replicas differ at one index."""

    calm_s = float("inf")
    history_s = 1.0

    def __init__(self, engine: Engine, case: Case, tell: Callable[[str], None] | None = None) -> None:
        super().__init__(engine, case)
        self._tell = tell or (lambda _: None)
        self._rng = Random(f"{case.seed} episodes")
        self._robots = range(len(engine.robots))
        self._is_fenced = "commands" in case.world
        self._versions = [{key: each for key, each in case.world.items() if key != "commands"}]
        self._drawn = 0  # sites
        self._statuses: Sequence[Status | None] = [None] * len(engine.robots)
        self._targets = [0j] * len(engine.robots)
        self._parked: complex | None = None
        self._steps: Steps | None = self._episodes()
        self.updates: list[SiteUpdate] = []

    def begin(self, loop: TickLoop) -> None:
        self._loop = loop
        self._administrator = SiteAdministrator(self.engine, self._statuses)

    def before_tick(self) -> dict[int, ExternalInput]:
        if self.engine.tick % 50 == 0:
            self._targets = [complex(*[self._rng.uniform(-half, half) for half in _DRIVEN]) for _ in self._robots]
        return {robot: ExternalInput(self._command(robot)) for robot in self._robots}

    def _command(self, robot: int) -> VelocityCommand:
        truth, target = self.engine.truth, self._targets[robot] if self._parked is None else self._parked
        turn = cmath.phase((target - self._place(robot)) / cmath.rect(1.0, heading_of(truth.orientation[robot])))
        is_driving = abs(turn) < 0.5 and self.engine.time > 5.0
        return VelocityCommand(np.array([_SPEED * is_driving, 0.0, 0.0]), max(min(2.0 * turn, 1.5), -1.5))

    def _place(self, robot: int) -> complex:
        return complex(*self.engine.truth.position[robot, :2])

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        self._statuses = statuses
        for robot, status in enumerate(statuses):
            report = status and status.report_of(SiteStatus)
            if report and report.newest > len(self._versions):
                self._find("unasked_version", f"r{robot} has version {report.newest} of {len(self._versions)}")
            if status and self._is_fenced and self._place(robot).real > _EDGE:
                self._find("ordered_fence", f"r{robot} has left it")
        if self._steps is not None and next(self._steps, self) is self:
            self._steps = None

    def is_over(self) -> bool:
        return self._steps is None

    def _find(self, kind: str, text: str) -> None:
        self.findings.append(Finding(kind, f"at {self.engine.time:.1f} s, {text}"))

    # Episodes

    def _episodes(self) -> Steps:
        rng = self._rng
        kinds = [self._update, self._replace_disk, self._replace_disk, self._copy_new_folders, self._bring_old_folder]
        kinds += [self._park, self._park, self._leave_alone, self._leave_alone] * bool(self._versions[0]["parking_m"])
        drawn = [rng.choice(kinds) for _ in range(rng.choice([2, 3, 4]))]
        yield from self._wait(5.0)
        for episode in [self._update, *[self._update_often] * (rng.random() < 0.05), *drawn]:
            self._tell(f"{self.engine.time:.1f} s: {episode.__name__.strip('_')}")
            yield from episode()
            yield from self._agree()

    def _update(self) -> Steps:
        """A robot loses its power or its radio in a stage of the update."""
        rng, engine = self._rng, self.engine
        update, stage, hit = self._send(self._changed()), rng.choice(["fetch", "joint"]), rng.choice(self._robots)
        yield from self._until(lambda: update.state in (stage, "in_force"), f"the stage {stage}")
        if rng.random() < 0.5:
            engine.radio_cut = frozenset({hit})
        else:
            engine.switch_off(hit)
        yield from self._wait(between(rng, 0.5, 8.0))
        engine.radio_cut = frozenset()
        self._switch_on()

    def _update_often(self) -> Steps:
        yield from self._restart(self._robots, self._versions[-1])
        yield from self._agree()
        for _ in range(_MANY):
            update = self._send(self._changed(()))
            yield from self._until(lambda update=update: update.state == "in_force", "one of many updates")

    def _replace_disk(self) -> Steps:
        folder = self._rng.choice([self._versions[-1], self._rng.choice(self._versions)])
        yield from self._restart([self._rng.choice(self._robots)], folder, new_computer=True)
        yield from self._wait(8.0)

    def _bring_old_folder(self) -> Steps:
        """Any number of robots go back to an earlier version's folder, or one to a folder that never was in force."""
        rng = self._rng
        if rng.random() < 0.5:
            yield from self._restart(rng.sample(self._robots, rng.choice([1, 2, 3])), rng.choice(self._versions))
        else:
            yield from self._restart([rng.choice(self._robots)], self._changed())

    def _copy_new_folders(self) -> Steps:
        """All robots get a new site in their folders, together or in turn. That does make a version."""
        world = self._changed()
        self._versions.append(world)
        for robots in [self._robots] if self._rng.random() < 0.5 else [[robot] for robot in self._robots]:
            yield from self._restart(robots, world)
            yield from self._until(self._is_log_whole, "the log")
        yield from self._agree()
        self.engine.change_site(self._scenario(world), len(self._versions))

    def _leave_alone(self) -> Steps:
        """The others shut down in turn, which leaves one robot with another folder as the quorum."""
        rng = self._rng
        last, *others = rng.sample(self._robots, len(self._robots))
        folder = rng.choice([self._changed(), rng.choice(self._versions)])
        restarts_alone = rng.random() < 0.3
        if not restarts_alone:
            yield from self._restart([last], folder)
            yield from self._agree()
        for robot in others:
            yield from self._shut_down(robot)
            yield from self._wait(2.0)
        if restarts_alone:
            yield from self._restart([last], folder)
        yield from self._wait(6.0)
        self._switch_on()

    def _park(self) -> Steps:
        """A robot is shut down and pushed into a parking area, before or while an update changes those areas."""
        rng, engine = self._rng, self.engine
        robot, world = rng.choice(self._robots), self._changed([rng.choice([_move_parking] * 3 + [_add_parking])])
        spot = complex(*np.mean(rng.choice(self._versions[-1]["parking_m"]), axis=0))
        others = [each for each in self._robots if each != robot]
        self._parked = -spot  # so that the others leave that area
        yield from self._wait(0.0 if all(abs(self._place(each) - spot) > 2.0 for each in others) else 6.0)
        yield from self._shut_down(robot)
        yield from self._wait(_LOST_S + 0.5)
        if all(abs(self._place(each) - spot) > 1.8 for each in others):
            engine.carry(robot, [spot.real, spot.imag])
        self._parked = self._place(robot)
        update = self._send(world)
        yield from self._wait(9.0)
        if update.state != "in_force" and rng.random() < 0.4:
            yield from self._take_away(robot, update)
        self._parked = None
        self._switch_on()

    def _take_away(self, robot: int, update: SiteUpdate) -> Steps:
        """A robot that is declared away holds up no update. It returns where no other robot drives."""
        engine = self.engine
        engine.carry(robot, None)
        notice = engine.notify("away", robot)
        yield from self._until(lambda: notice.outcome is NoticeOutcome.DONE, "the declaration")
        yield from self._until(lambda: update.state == "in_force", "an update without the robot that is away")
        spots = [complex(-6.0, y) for y in (-4.0, 0.0, 3.5)]
        spot = max(spots, key=lambda spot: min(abs(self._place(each) - spot) for each in self._robots))
        engine.carry(robot, [spot.real, spot.imag])

    # Their parts

    def _changed(self, changes: Iterable[Callable[[World, Random], None]] | None = None) -> World:
        """Return the last version with some changes. Its mark makes it unlike any other site."""
        world = deepcopy(self._versions[-1])
        for change in self._rng.sample(_CHANGES, self._rng.choice([1, 2, 3])) if changes is None else changes:
            change(world, self._rng)
        self._drawn += 1
        return world | {"places": [{"name": "mark", "at_m": [-0.01 * self._drawn, 0.0]}]}

    def _scenario(self, world: World) -> Scenario:
        return resolve(Options(world, seed=self.seed))

    def _send(self, world: World) -> SiteUpdate:
        self._versions.append(world)
        self.updates.append(self._administrator.update(self._scenario(world)))
        return self.updates[-1]

    def _shut_down(self, robot: int) -> Steps:
        self.engine.shut_down(robot)
        yield from self._until(lambda: not self.engine.alive[robot], "a shutdown")

    def _restart(self, robots: Sequence[int], folder: World, new_computer: bool = False) -> Steps:
        engine, loop, scenario = self.engine, self._loop, self._scenario(folder)
        for name, rejoin in (("_configs", False), ("_rejoin_configs", True)):
            old, new = getattr(loop, name), agent_configs(scenario, engine.robots, rejoin=rejoin or _is_fixed(folder))
            setattr(loop, name, tuple([(new if robot in robots else old)[robot] for robot in self._robots]))
        for robot in robots:
            engine.switch_off(robot)
        yield from self._wait(1.0)
        for robot in robots:
            engine.switch_on(robot, new_computer=new_computer)
        yield

    def _switch_on(self) -> None:
        for robot in self._robots:
            if not self.engine.alive[robot]:
                self.engine.switch_on(robot)

    def _wait(self, seconds: float) -> Steps:
        for _ in range(round(seconds * self.engine.scenario.control.rate_hz)):
            yield

    def _until(self, holds: Callable[[], bool], what: str) -> Steps:
        end = self.engine.time + _PATIENCE_S
        yield
        while not holds():
            if self.engine.time > end:
                states = [each and (each.text, each.site_version, *each.reports) for each in self._statuses]
                self._find("livelock", f"the script has waited in vain for {what}; {self.updates[-1]}; {states}")
            yield

    def _is_log_whole(self) -> bool:
        logs = [status and status.report_of(LogStatus) for status in self._statuses]
        return all(log and log.leader and not log.waits and log.index == logs[0].index for log in logs)

    def _agree(self) -> Steps:
        """Wait until all robots have the last version and the same entries, and compare their replicas."""
        wanted = len(self._versions), fingerprint_of(self._scenario(self._versions[-1]), self.engine.robots).site

        def is_agreed() -> bool:
            sites = zip(self._statuses, self._loop.agents, strict=True)
            is_sent = all(each.state == "in_force" for each in self.updates) and self._is_log_whole()
            return is_sent and all((one.site_version, agent.config.fingerprint.site) == wanted for one, agent in sites)

        yield from self._until(is_agreed, f"version {len(self._versions)} on all robots")
        yield from self._wait(2.0)  # in which a folder's proposal would take effect
        yield from self._until(is_agreed, f"version {len(self._versions)} on all robots")
        replicas = [agent.part(LogComponent).log_node._machines.snapshot() for agent in self._loop.agents]
        for one, other in combinations([msgspec.msgpack.decode(each)[2] for each in replicas], 2):
            for name in sorted(one.keys() | other.keys()):
                if one.get(name) != other.get(name):
                    self._find("replicas_differ", f"in the state machine {name!r}")


def _is_fixed(world: World) -> bool:
    return world["control"]["starts"] == "file"
