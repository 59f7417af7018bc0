"""Data on a user's object is not confused with a hook of the same name, and a wrong hook is reported."""

from __future__ import annotations

import inspect
import json
import pickle
from dataclasses import make_dataclass
from functools import partial

import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.system import RobotPart, System
from swarm_consensus.robot.plugins.user_object import UserObject
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.simulation.device import Device


def hooks_of(interface) -> list[str]:
    return [name for name, _ in inspect.getmembers(interface, inspect.isroutine) if not name.startswith("_")]


def clashing(interface, **methods):
    """Return a class whose instances have data under the name of every hook."""
    methods["__init__"] = lambda self: vars(self).update(dict.fromkeys(hooks_of(interface), ("monday.csv",)))
    return type("Mine", (interface,), methods)


def clashing_world(monkeypatch):
    """Return a world with a system in the short form, and one that supplies its parts in the other ways."""
    short = clashing(
        System,
        part=lambda *_: clashing(RobotPart)(),
        device=lambda *_: clashing(Device)(),
        judge=lambda *_: clashing(Judge, metrics=lambda _: {"short": 1})(),
    )
    full = clashing(
        System,
        component=lambda *_: clashing(SystemComponent)(),
        devices=lambda *_: [clashing(Device)()],
        judges=lambda *_: [clashing(Judge, metrics=lambda _: {"full": 1})()],
    )
    monkeypatch.setitem(globals(), "short", short)
    monkeypatch.setitem(globals(), "full", full)
    return small_world(
        vehicles={"seeing": {"kind": "rover", "like": "rover", "scanner": {}}},  # so that devices are asked for solids
        robots=[{"name": name, "vehicle": "seeing", "position_m": [x, 0]} for name, x in (("ada", 0), ("bo", 2))],
        mission={"behaviour": "go_to", "goals_m": {"ada": [0, 3], "bo": [2, 3]}},
        systems=[{"use": f"{__name__}:{name}", "name": name} for name in ("short", "full")],
        duration_s=1,
    )


def test_robots_run_with_data_under_the_name_of_every_hook(monkeypatch):
    verdict = sc.Simulation(clashing_world(monkeypatch), physics="kinematic").run()
    assert not [note for note in verdict.notes if "failed" in note]
    assert verdict.metrics["path_length_m"]["ada"] > 0.0
    assert (verdict.metrics["short"], verdict.metrics["full"]) == (1, 1)


@pytest.mark.slow
def test_commands_call_no_hook_on_the_users_own_object(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "world.yaml").write_text(json.dumps(clashing_world(monkeypatch)))
    assert main(["check", "world.yaml", "--vehicle", "seeing"]) == 0
    assert main(["run", "world.yaml", "--transport", "memory", "--physics", "kinematic", "--out", "run"]) == 0


def files(scenario, series):
    return {"mine.txt": ""}


class Option(System):
    def __init__(self):
        self.files = ["monday.csv"]


@pytest.mark.parametrize(
    "attributes",
    [
        {"files": lambda self, world, _: files(world, None)},
        {"files": lambda *_: files(None, None)},
        {"files": staticmethod(files)},
        {"files": classmethod(lambda _, scenario, series: files(scenario, series))},
        {"files": property(lambda _: files)},
        {"__init__": lambda self: setattr(self, "files", partial(files))},
        {"__init__": Option.__init__, "files": staticmethod(files)},
    ],
)
def test_every_way_of_supplying_a_hook_works(attributes):
    assert UserObject(type("Mine", (System,), attributes)()).files(None, {}) == {"mine.txt": ""}


@pytest.mark.parametrize("slots", [False, True])
def test_field_of_a_dataclass_is_no_hook(slots):
    mine = make_dataclass("Mine", [("files", tuple, ("monday.csv",))], bases=(System,), slots=slots)
    assert UserObject(mine()).files(None, {}) == {}


def test_computers_run_a_users_system():
    assert UserObject(Option()).uses_log()


@pytest.mark.parametrize("definition", [lambda self, extra: "hot", "hot", property(lambda self: "hot")])
def test_wrong_definition_of_a_hook_stops_the_robot(definition, monkeypatch):
    part = type("Part", (SystemComponent,), {"reason_to_hold": definition})
    monkeypatch.setitem(globals(), "wrong", type("Mine", (System,), {"component": lambda *_: part()}))
    world = small_world(systems=[{"use": f"{__name__}:wrong"}], duration_s=0.5)
    assert any("TypeError" in note for note in sc.Simulation(world, physics="kinematic").run().notes)


def test_system_keeps_its_own_attribute_and_can_be_pickled():
    system = pickle.loads(pickle.dumps(systems_of(parse_values(small_world(systems=[{"use": f"{__name__}:Option"}])))))[
        0
    ]
    assert isinstance(system, Option)
    assert (system.name, system.files(None, {}), system._owner.files) == ("option", {}, ["monday.csv"])
