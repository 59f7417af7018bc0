"""Every shipped behaviour and system takes in a robot that is added during a run, or its world is refused."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np
import pytest

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours import SHIPPED as BEHAVIOURS
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import ExternalInput, Goal
from swarm_consensus.robot.plugins.system import RobotPart, System
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.registry import SHIPPED as SYSTEMS
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.systems.files.status import BundleStatus
from swarm_consensus.systems.operators import configuration
from swarm_consensus.systems.shared_log.status import LogStatus
from swarm_consensus.systems.shared_map.component import SharedMapComponent
from swarm_consensus.systems.site_updates.public import SiteAdministrator
from swarm_consensus.systems.tasks.model.status import TaskStatus

RATE, NEW = 10, -1
SEEING = {"seeing": {"kind": "rover", "like": "rover", "speed_m_s": 0.45, "scanner": {"range_m": 4, "beams": 90}}}
LOG = {"agreement": {}, "security": {"seal": "identity"}, "operators": [{"name": "ada", "role": "administrator"}]}
SLOTS = [[-1.2, 0], [0, 1.2], [1.2, 0]]


def world(count: int = 3, vehicle: str = "rover", new: str = "", **keys: Any) -> dict[str, Any]:
    """Return a world whose founders r_1, r_2, ... start within a second, and to which a last robot is added at 4 s."""
    robots = [
        {"name": f"r_{i + 1}", "vehicle": vehicle, "position_m": [1.5 * (i % 5) - 3, -1.5 * (i // 5) - 1]}
        | ({"joins_s": 0.5 * (i % 3)} if i < count else {"joins_s": 4, "added": True, "position_m": [-6, -4]})
        for i in range(count + 1)
    ]
    robots[-1]["vehicle"] = new or vehicle
    return {
        "file_version": 1,
        "name": "growing",
        "bounds_m": [[-7, -5], [7, 5]],
        "radio": {"range_m": 20, "loss": 0.1},
        "control": {"starts": "anywhere", "rate_hz": RATE, "lost_after_s": 2, "absent_after_s": 2},
        "robots": robots,
        "duration_s": 90,
    } | keys


class Story:
    """A run in memory."""

    def __init__(self, described: dict[str, Any]) -> None:
        options = Options(described, physics="kinematic")
        self.loop = TickLoop(make_engine(options, resolve(options)))
        self.status: list[Any] = []

    def until(self, second: float, inputs: dict[int, ExternalInput] | None = None) -> Story:
        while self.loop.engine.time < second:
            self.status = [each and each.status for each in self.loop.step(inputs)]
            assert not [each.mode for each in self.status if each and each.faulty]
        assert self.loop.engine.world.contacts == []
        return self

    def distance(self, robot: int, *place: float) -> float:
        return float(np.hypot(*(self.loop.engine.truth.position[robot, :2] - place)))

    def reports(self, kind: type) -> list[Any]:
        return [each.reports_of(kind)[0] for each in self.status if each]


class Counting:
    """A user's behaviour with an array by robot index."""

    def __init__(self, briefing: Briefing) -> None:
        self._seen = np.zeros(briefing.count)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        self._seen[situation.others] += 1
        return PreferredVelocity(np.array([0.3, 0.0]), arrived=False)


class Remembering:
    """A user's behaviour that stops after 5 s, unless it is constructed again."""

    def __init__(self, briefing: Briefing) -> None:
        self._left = 5 * RATE

    def grow(self, briefing: Briefing) -> None:
        """Keep the state."""

    def __call__(self, situation: Situation) -> PreferredVelocity:
        self._left -= 1
        return PreferredVelocity(np.array([0.0, 0.3 * (self._left > 0)]), arrived=False)


class Names(System, RobotPart):
    """A user's system that copies the roster."""

    def part(self, config: AgentConfig) -> RobotPart:
        part = Names()
        part.config, part.names = config, config.names
        return part

    def grow(self) -> None:
        self.names = self.config.names

    def status(self) -> dict[str, str]:
        return {"last": self.names[-1]}


class Fixed(System):
    def fixed_roster(self, scenario: Any) -> list[str]:
        return ["its table has one row per robot"]


def mission(behaviour: str, **keys: Any) -> dict[str, Any]:
    return {"mission": {"behaviour": behaviour, **keys}}


def order(at: float, what: str, **more: Any) -> dict[str, Any]:
    return {"at_s": at, "operator": "ada", "order": what, "heard_by": ["r_1"], **more}


def has_set_off(story: Story) -> bool:
    return story.distance(NEW, -6, -4) > 1.0  # 5 s after its admission; explorers turn on the way


def near(*place: float, within: float) -> Callable[[Story], bool]:
    return lambda story: story.distance(NEW, *place) < within


def goes_to_a_goal(story: Story) -> bool:
    story.until(story.loop.engine.time + 0.1, {3: ExternalInput(goal=Goal(-4.0, -4.0))})
    return story.until(17).distance(NEW, -4, -4) < 0.4


def takes_an_update(story: Story) -> bool:
    wanted = resolve(Options(world(**LOG, places=[{"name": "shelf", "at_m": [2, 2]}])))
    SiteAdministrator(story.loop.engine, story.status).update(wanted)
    return {each.site_version for each in story.until(20).status} == {2} and not story.status[NEW].is_stopped


def shares_its_map(story: Story) -> bool:
    part = story.loop.agents[0].parts.systems.find(SharedMapComponent)
    sets_off = any(has_set_off(story.until(second)) for second in range(12, 40))  # it first explores its own corner
    return sets_off and bool(part._replica.of(3))


CASES: dict[str, tuple[dict[str, Any], Callable[[Story], bool] | str]] = {
    "rendezvous": (world(), has_set_off),
    "consensus": (world(**mission("consensus", graph="line", goal_m=[3, 2], informed=["r_1"])), has_set_off),
    "coverage": (world(**mission("coverage")), has_set_off),
    "explore": (world(**mission("explore", base="r_1")), has_set_off),
    "flocking": (world(**mission("flocking", goal_m=[3, 2], spacing_m=1.5)), has_set_off),
    "follow": (world(**mission("follow", leader="r_1", goal_m=[3, 2])), has_set_off),
    "formation spare": (world(**mission("formation", slots_m=SLOTS, goal_m=[-2, -1])), near(-2, -1, within=3.0)),
    "formation led": (world(**mission("formation", slots_m=SLOTS[:2], leader="r_1", goal_m=[3, 2])), has_set_off),
    "go_to informed": (world(**mission("go_to", goal_m=[3, 2], informed=["r_1"])), has_set_off),
    "patrol": (world(**mission("patrol", points_m=[[-4, 3], [4, 3], [4, -3], [-3, -3]])), has_set_off),
    "wait": (world(**mission("wait")), lambda story: story.distance(NEW, -6, -4) < 0.05),
    "external": (world(**mission("external")), goes_to_a_goal),
    "routes right_of_way": (
        world(**mission("go_to", routes_m={"r_1": [[-3, 0], [-3, 2.5]], "r_4": [[-5, -4], [-5, -2]]})),
        lambda story: max(story.distance(0, -3, 2.5), story.distance(NEW, -5, -2)) < 0.4,
    ),
    "estimates": (
        world(quantities=[{"name": "load", "law": "mean", "source": "values", "values": {"r": 1, "r_4": 5}}]),
        lambda story: all(each.values[0].value.tolist() == [2.0] for each in story.status),  # (1 + 1 + 1 + 5) / 4
    ),
    "shared_map": (world(vehicle="seeing", vehicles=SEEING, **mission("explore")), shares_its_map),
    "files shared_log jobs": (
        world(**LOG, bundle={"name": "map", "source": "r_1", "signed_by": "ada", "bytes": 2000}),
        lambda story: all(each.index and each.digest for each in story.reports(BundleStatus)),
    ),
    "operators": (
        world(**LOG, commands=[order(3, "halt")]),
        lambda story: story.status[NEW].reason is Reason.HALTED and story.distance(NEW, -6, -4) < 0.05,
    ),
    "charging": (
        world(
            agreement={"permits": {}},
            battery={"capacity_j": 400, "idle_w": 1, "motion_j_m": 5, "charge_w": 50, "start": {"r_4": 0.2}},
            docks=[{"name": "west", "position_m": [-4.5, -3], "reach_m": 0.8, "power_w": 25}],
        ),
        lambda story: story.status[NEW].errand == "charging at west",
    ),
    "tasks": (
        world(
            **mission("tasks"), agreement={}, tasks=[{"name": "a", "robots": ["r_4"], "stops": [{"at_m": [-4, -4]}]}]
        ),
        lambda story: all(each.done == 1 for each in story.until(20).reports(TaskStatus)),
    ),
    "zones": (
        world(
            **mission("go_to", routes_m={"r_4": [[-3, -4]]}),
            agreement={},
            zones=[{"name": "bay", "polygon_m": [[-4, -5], [-2, -5], [-2, -3], [-4, -3]], "capacity": 1}],
        ),
        lambda story: story.until(25).distance(NEW, -3, -4) < 0.4,
    ),
    "site_updates": (world(**LOG), takes_an_update),
    "user behaviour": (world(**mission(f"{__name__}:Counting")), has_set_off),
    "user behaviour with grow": (
        world(**mission(f"{__name__}:Remembering")),
        lambda story: story.distance(0, -3, 0.5) < 0.3,  # 5 s at 0.3 m/s, less the turn
    ),
    "user system": (
        world(systems=[{"use": f"{__name__}:Names"}]),
        lambda story: {each.systems["names"]["last"] for each in story.status} == {"r_4"},
    ),
    "user system fixed": (world(systems=[{"use": f"{__name__}:Fixed"}]), "its table has one row per robot"),
    "decisions": (world(4, **LOG, decisions=[{"name": "go", "about": "meeting_point"}]), "fixed set of voters"),
    "seek choices": (
        world(
            **mission("seek", agreed_goal="gas", spread_s=5),
            choices=[{"name": "gas", "kind": "map", "bump_m": 4, "field": {"base": 1}}],
        ),
        "fixed number of robots",
    ),
    "squads": (world(11, agreement={}, squads={"size": 4}), "squads are formed"),
    "leader": (world(**mission("follow", leader="r_4", goal_m=[3, 2])), "mission.leader"),
    "relays": (world(**mission("go_to", base="r_1", relays=["r_2"], goal_m=[3, 2])), has_set_off),
    "new relay": (world(**mission("go_to", base="r_1", relays=["r_4"], goal_m=[3, 2])), "mission.relays"),
    "first scanner": (world(new="seeing", vehicles=SEEING), "first scanner"),
    "sight": (world(vehicle="seeing", vehicles=SEEING, radio={"range_m": 20, "walls": "block"}), "line of sight"),
    "wall margin": (world(new="outdoor_rover", radio={"range_m": 20, "walls": "block"}), "margin from walls"),
}


def test_there_is_a_case_for_every_shipped_behaviour_and_system() -> None:
    assert {*BEHAVIOURS, *SYSTEMS} <= {word for name in CASES for word in name.split()}


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("name", CASES)
def test_an_added_robot_takes_part_or_the_world_is_refused(name: str) -> None:
    described, expected = CASES[name]
    if isinstance(expected, str):
        with pytest.raises(InputError, match=expected):
            parse(json.dumps(described), name)
        return
    story = Story(described).until(12)
    assert {*name.split()} & {*SYSTEMS} <= {system.name for system in systems_of(story.loop.engine.scenario)}
    assert expected(story), [each.mode for each in story.status]


@pytest.mark.release
def test_orders_files_and_estimates_go_on_while_ten_robots_become_two_and_ten_again() -> None:
    faults = [{"robot": f"r_{i}", "shutdown_s": 8 + 0.3 * i, "restart_s": 22 + 0.3 * i} for i in range(2, 10)]
    story = Story(
        world(
            9,
            **LOG | {"security": {"seal": "none"}},
            **mission("external"),
            quantities=[{"name": "load", "law": "mean", "source": "values", "values": {"r": 1, "r_10": 11}}],
            bundle={"name": "map", "source": "r_1", "signed_by": "ada", "bytes": 2000, "budget_bytes_s": 1000},
            commands=[order(16, "goto", goal_m=[-6, -2], to=["r_10"]), order(21, "halt", to=["r_5"])],
            faults=faults,
        )
    ).until(21.9)
    assert [each.values[0].value.tolist() for each in story.status if each] == [[6.0]] * 2
    assert story.distance(NEW, -6, -4) > 1.0
    assert all(each.index for each in story.reports(BundleStatus))
    story.until(30)
    assert [each.reason is Reason.HALTED for each in story.status] == [robot == 4 for robot in range(10)]
    assert [each.values[0].value.tolist() for each in story.status] == [[2.0]] * 10
    assert len({each.digest for each in story.reports(LogStatus)}) == 1
    assert all(each.index and each.digest for each in story.reports(BundleStatus))


@pytest.mark.release
@pytest.mark.parametrize("is_full", [False, True])
def test_a_halt_is_lifted_after_the_journal_has_rolled_over_or_failed_to(
    is_full: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    def save(disk: MemoryDisk, name: str, data: bytes) -> None:
        if is_full:
            raise StorageError("the disk is full")
        disk.files[name] = data

    usual = configuration.orders_of
    monkeypatch.setattr(configuration, "orders_of", lambda scenario: replace(usual(scenario), span=2))
    gotos = [order(5 + i, "goto", goal_m=[3, i]) for i in range(3)]
    story = Story(world(**LOG, commands=[*gotos, order(8, "halt"), order(10, "resume")])).until(7)
    monkeypatch.setattr(MemoryDisk, "save", save)
    assert {each.reason for each in story.until(9.5).status} == {Reason.HALTED}
    for status in story.until(12).status:
        assert (status.mode, status.orders.lines) == ("moving", 5)
        assert ("journal not written" in dict(status.refused)) == is_full
