"""A user's system can read the robot's state, and can reach nothing that changes the shield's."""

from __future__ import annotations

import copy
import gc
import pickle
from enum import Enum
from functools import partial
from types import FunctionType, MethodType, ModuleType

import numpy as np
import pytest
import shapely
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.robot.plugins import read_only
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.territories.rule import Territories

GIVEN = {}


class Collector(System):
    name = "collector"

    def component(self, robot):
        return Collection(robot) if robot.config.index == 0 else None


class Collection(SystemComponent):
    def __init__(self, robot):
        GIVEN["robot"] = robot

    def observe(self, context):
        GIVEN["context"] = context
        GIVEN["own situation"] = GIVEN["robot"].situation(context)

    def prefer(self, situation):
        GIVEN["situation"] = situation


@pytest.fixture
def agent():
    world = small_world(
        vehicles={"seeing": {"kind": "rover", "like": "jackal", "scanner": {}}},
        robots=[{"name": name, "vehicle": "seeing", "position_m": [x, 0]} for name, x in (("a", 0), ("b", 2))],
        obstacles=[{"polygon_m": [[-3, 2], [3, 2], [3, 3], [-3, 3]]}],
        control={"starts": "anywhere", "apart_s": 30},
        agreement={},
        systems=[{"use": f"{__name__}:Collector"}],
    )
    GIVEN.clear()
    scenario = parse_values(world)
    loop = TickLoop(make_engine(Options(scenario), scenario))
    for _ in range(100):
        outputs = loop.step()
    assert "situation" in GIVEN, outputs[0].status.text
    return loop.agents[0]


def is_immutable(value) -> bool:
    kinds = (type(None), int, float, complex, str, bytes, Enum, type, ModuleType, np.generic, shapely.Geometry)
    return isinstance(value, kinds) or (isinstance(value, np.ndarray) and not value.flags.writeable)


def is_frozen(value) -> bool:
    options = getattr(value, "__dataclass_params__", None) or getattr(value, "__struct_config__", None)
    return isinstance(value, (tuple, frozenset)) or (options is not None and options.frozen)


def state_of(shield) -> dict[int, object]:
    """Return the mutable objects of the shield, including the private ones, by their ids."""
    config = shield.config  # of which the shield reads the fields of `SafetyConfig`
    found, due = {id(config): config}, [shield, *[getattr(config, name) for name in SafetyConfig.__annotations__]]
    while due:
        value = due.pop()
        if id(value) not in found and not is_immutable(value) and not callable(value):
            found[id(value)] = value
            due += gc.get_referents(value)
    return {key: value for key, value in found.items() if not is_frozen(value)}


def reachable(value, path, seen, depth=7):
    """Yield all that items and public attributes lead to, each with its path."""
    if is_immutable(value) or id(value) in seen or not depth:
        return
    seen[id(value)] = value
    yield path, value
    if isinstance(value, dict):
        parts = [(f"[{key!r}]", each) for key, each in value.items()]
    elif isinstance(value, (list, tuple, set, frozenset)):
        parts = [(f"[{index}]", each) for index, each in enumerate(value)]
    elif isinstance(value, (np.ndarray, FunctionType, MethodType)):
        parts = [(".base", getattr(value, "base", None))]
    else:
        parts = [(f".{name}", _attribute(value, name)) for name in dir(value) if not name.startswith("_")]
    for step, part in parts:
        yield from reachable(part, path + step, seen, depth - 1)


def _attribute(value, name):
    try:
        return getattr(value, name)
    except (AttributeError, ValueError):
        return None


def leaks(agent) -> list[str]:
    state = state_of(agent.parts.shield)
    assert {id(agent.parts.shield.filter.get(Territories)), id(agent.parts.neighbours.lease)} <= state.keys()
    return [path for path, value in reachable(GIVEN, "", {}) if id(value) in state]


def test_system_reaches_no_writable_part_of_the_shield(agent):
    assert leaks(agent) == []


def test_search_for_writable_parts_finds_one_that_is_handed_out(agent):
    GIVEN["leak"] = partial(print, agent.parts.shield.filter.get(Territories))
    assert "['leak'].args[0]" in leaks(agent)


def test_copies_are_writable_and_give_no_access_to_the_shield(agent):
    context = GIVEN["context"]
    for read in (lambda: context.velocity, lambda: context.reference, lambda: context.neighbours.positions([1])):
        before, own = read().tolist(), read()
        own += 1.0
        assert read().tolist() == before != own.tolist()
    own = GIVEN["copy"] = copy.copy(context)
    own.tick += 5
    own.reference[0] = 9.0
    assert (own.tick - context.tick, own.reference[0]) == (5, 9.0)
    assert own.neighbours.positions([1])[0, 0] == pytest.approx(2, abs=0.2)
    assert isinstance(GIVEN["robot"].situation(own), sc.Situation)
    assert leaks(agent) == []


def test_deep_copy_of_a_view_keeps_the_state_of_its_time(agent):
    fleet = GIVEN["robot"].fleet
    views = [fleet, copy.deepcopy(fleet), pickle.loads(pickle.dumps(fleet))]
    agent.parts.admission.fleet.retire(1)
    assert [each.is_retired(1) for each in views] == [True, False, False]


def test_system_reads_the_state(agent):
    robot, context = GIVEN["robot"], GIVEN["context"]
    assert not robot.fleet.is_gone(1)
    assert context.neighbours.positions([1])[0, :2] == pytest.approx([2, 0], abs=0.2)
    assert context.reference[:2] == pytest.approx([0, 0], abs=0.2)
    assert robot.planner.excursion is agent.parts.planner.excursion
    assert isinstance(GIVEN["own situation"], sc.Situation)
    robot.disk.save("mine", b"kept")
    assert agent.parts.disk.load("mine") == b"kept"


@pytest.mark.parametrize(
    "change",
    [
        lambda robot, _: robot.territories.revoke(1, 0),
        lambda robot, _: robot.fleet.retire(1),
        lambda robot, _: setattr(robot.geofence, "wall", None),
        lambda robot, _: setattr(robot.active_orders, "disarmed", None),
        lambda _, context: context.neighbours.lease.note_alive(1, 10**6),
        lambda _, context: setattr(context.neighbours.here, "x", 9.0),
    ],
)
def test_system_is_told_that_it_may_only_read(agent, change):
    with pytest.raises(AttributeError, match=r"may only read|is read-only"):
        change(GIVEN["robot"], GIVEN["context"])


@pytest.mark.parametrize("name", ["members", "territories", "silent", "near_zone", "closed_zones", "./local.json"])
def test_system_cannot_write_the_files_on_which_guarantees_rest(agent, name):
    with pytest.raises(ValueError, match="only the robot may write it"):
        GIVEN["robot"].disk.save(name, b"")


def test_every_method_that_a_view_offers_exists(agent):
    parts = agent.parts
    objects = [parts.orders, parts.geofence, parts.planner, parts.guidance.progress, parts.admission.fleet]
    objects += [
        parts.neighbours,
        parts.neighbours.places,
        parts.neighbours.margins,
        parts.shield.filter.get(Territories),
    ]
    classes = {type(each).__name__: each for each in objects}
    assert all(
        callable(getattr(classes[kind], name)) for kind, names in read_only._METHODS.items() for name in names.split()
    )
