"""User-defined behaviours: loading by name, validation of results, and error reports."""

from __future__ import annotations

from importlib import import_module, reload
from importlib.metadata import EntryPoint
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import msgspec
import numpy as np
import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import MAKERS, PreferredVelocity, Situation, law
from swarm_consensus.motion.behaviours import SHIPPED, loading
from swarm_consensus.motion.behaviours.loading import asked, checked, made, maker_of, topic_of
from swarm_consensus.network.decoded_frame import WORDS
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.utilities.plugins import PluginError

MODULE = """
from swarm_consensus.motion.behaviour import PreferredVelocity, behaviour, law

def plain(situation):
    return PreferredVelocity(0.0 * situation.position, arrived=True)

@law("another_name")
def registered(situation):
    return PreferredVelocity(0.0 * situation.position, arrived=True)

class Made:
    def __init__(self, briefing):
        self.briefing = briefing
    def __call__(self, situation):
        return PreferredVelocity([0.1] * len(situation.position), arrived=False)

def fails(situation):
    return 1 / (situation.tick < 0)

def flat(situation):
    return PreferredVelocity(situation.position[:1], arrived=True)

def lost(situation):
    return PreferredVelocity(situation.position * float("nan"), arrived=True)

def mute(situation):
    return None
"""
WORLD = """
file_version: 1
name: own
bounds_m: [[-6, -6], [6, 6]]
radio: {{range_m: 12}}
robots:
  - {{name: a, vehicle: rover, position_m: [-1, 0]}}
  - {{name: b, vehicle: multirotor, position_m: [1, 0, 1]}}
mission: {{behaviour: "{}"}}
expect: {{contacts: 0}}
duration_s: 2
"""


@pytest.fixture
def module(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest) -> str:
    """Write a user's module, by a name that no other test has imported."""
    name = f"laws_{abs(hash(request.node.name))}"
    (tmp_path / f"{name}.py").write_text(MODULE.replace("another_name", name[:12]))
    monkeypatch.syspath_prepend(str(tmp_path))
    yield name
    for each in set(MAKERS) - SHIPPED:
        del MAKERS[each]


@pytest.mark.parametrize("name", ["plain", "registered", "Made"])
def test_behaviour_loads_from_any_module(module: str, name: str) -> None:
    verdict = judged_run(parse(WORLD.format(f"{module}:{name}"), ""), 0)
    assert verdict.held
    assert verdict.notes == ()
    assert (max(verdict.metrics["path_length_m"].values()) > 0.15) is (name == "Made")


def test_behaviour_is_found_by_its_registered_name(module: str) -> None:
    assert maker_of(f"{module}:{module[:12]}") is MAKERS[module[:12]]


def test_behaviour_is_found_by_entry_point(module: str, monkeypatch: pytest.MonkeyPatch) -> None:
    entry = EntryPoint("gather", f"{module}:Made", loading.GROUP)
    monkeypatch.setattr("importlib.metadata.entry_points", lambda group: [entry] if group == loading.GROUP else [])
    assert maker_of("gather").__name__ == "Made"
    with pytest.raises(PluginError, match="did you mean 'gather'"):
        maker_of("gathr")


def test_late_registration_works() -> None:
    @law("latecomer")
    def latecomer(situation: Situation) -> PreferredVelocity:
        return PreferredVelocity(0.0 * situation.position, arrived=True)

    try:
        assert not check(parse(WORLD.format("latecomer"), ""))
    finally:
        del MAKERS["latecomer"]


def north(situation: Situation) -> str:
    return "north"


@pytest.mark.source
@pytest.mark.parametrize("way", ["after ours", "before ours", "entry point"])
def test_users_behaviour_replaces_a_built_in_one_and_is_validated(monkeypatch: pytest.MonkeyPatch, way: str) -> None:
    ours = import_module("swarm_consensus.motion.behaviours.follow")
    monkeypatch.setitem(MAKERS, "follow", MAKERS["follow"])  # restores it afterwards
    if way == "entry point":
        for name in ("_entry_points", "loading.offered"):
            monkeypatch.setattr(f"swarm_consensus.motion.behaviours.{name}", lambda _: {"follow": f"{__name__}:north"})
    else:
        law("follow")(north)
    if way == "before ours":
        reload(ours)
    verdict = judged_run(parse(WORLD.format("follow"), ""), 0)  # ours would need a leader
    assert "returned str, expected PreferredVelocity" in verdict.notes[0]


@pytest.mark.parametrize(
    ("name", "says"),
    [
        ("fails", ".py:18: ZeroDivisionError: division by zero"),
        ("flat", "returned a velocity of shape (1,), must be (2,)"),
        ("lost", "returned the velocity [nan, nan], must be finite"),
        ("mute", "returned NoneType, expected PreferredVelocity"),
    ],
)
def test_failing_behaviour_stops_the_robot_and_the_verdict_names_the_line(module: str, name: str, says: str) -> None:
    verdict = judged_run(parse(WORLD.format(f"{module}:{name}"), ""), 0)
    assert says in verdict.notes[0]
    assert verdict.notes[0].startswith("a stopped at 0.30 s: its behaviour")
    assert max(verdict.metrics["path_length_m"].values()) < 0.15


@pytest.mark.parametrize(
    ("name", "says"),
    [
        ("nowhere:law", "there is no module 'nowhere': run from the folder that contains it"),
        ("{}:plane", "has no 'plane'; did you mean 'plain'?"),
        ("{}_broken:law", "_broken.py:2: "),
        ("{}_lacks:law", "_lacks.py:1: ModuleNotFoundError: No module named 'missing'"),
    ],
)
def test_check_reports_a_behaviour_that_cannot_be_loaded(module: str, tmp_path: Path, name: str, says: str) -> None:
    (tmp_path / f"{module}_broken.py").write_text("x = 1\ndef (:\n")
    (tmp_path / f"{module}_lacks.py").write_text("import missing\n")
    with pytest.raises(InputError) as refused:
        parse(WORLD.format(name.format(module)), "")
    (problem,) = refused.value.problems
    assert "mission.behaviour is " in problem
    assert says in problem


def test_long_names_get_a_short_topic() -> None:
    assert topic_of("rendezvous") == "rendezvous"
    assert len(topic_of("my_package.my_module:my_law")) == 12
    assert topic_of("my_package.my_module:my_law") != topic_of("my_package.my_module:my_laws")


def test_behaviour_may_return_a_plain_list() -> None:
    class Stub:
        position = np.zeros(2)

    assert asked(lambda _: PreferredVelocity([1, 0], arrived=False), Stub()).velocity.tolist() == [1.0, 0.0]  # type: ignore[arg-type]


PLANAR: Any = SimpleNamespace(position=np.zeros(2))


def test_every_field_is_converted_to_its_declared_type() -> None:
    given: dict[str, Any] = {
        "velocity": np.array([1, 0]),
        "arrived": np.True_,
        "pushing": 1,
        "left": np.float32(2.0),
        "guided": np.False_,
        "note": bytearray(msgspec.msgpack.encode([1, 2])),
        "keeps_course": np.array(True),
        "waits_for": np.int64(2),
        "unreachable": np.str_("a room"),
    }
    assert tuple(given) == PreferredVelocity.__struct_fields__  # a new field needs a conversion, too
    velocity, *others = msgspec.structs.astuple(checked(PreferredVelocity(**given), PLANAR, "it"))
    assert (velocity.dtype, velocity.tolist()) == (np.float64, [1.0, 0.0])
    assert others == [True, True, 2.0, False, b"\x92\x01\x02", True, 2, "a room"]
    assert [type(each) for each in others] == [bool, bool, float, bool, bytes, bool, int, str]


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("waits_for", "rover_2"),
        ("velocity", "north"),
        ("velocity", [1.0, [2.0]]),
        ("velocity", np.array([1j, 0.0])),
        ("velocity", [1e200, 0.0]),
        ("arrived", np.array([True, False])),
        ("pushing", np.zeros((2, 2))),
        ("left", "far"),
        ("left", float("inf")),
        ("left", float("nan")),
        ("unreachable", True),
        ("note", [1, 2]),
        ("note", "text"),
        ("note", 3),
        ("note", b"not MessagePack"),
    ],
)
def test_field_that_cannot_be_converted_is_named_on_one_line(field: str, value: Any) -> None:
    given: dict[str, Any] = {"velocity": np.zeros(2), "arrived": False, field: value}
    with pytest.raises(PluginError, match=rf"^it returned (the )?{field}.*, must be .*$"):
        checked(PreferredVelocity(**given), PLANAR, "it")


def test_note_that_no_frame_carries_is_a_fault() -> None:
    def preferred(size: int) -> PreferredVelocity:
        note = msgspec.msgpack.encode(bytes(size - 3))  # MessagePack adds the type and two bytes of length
        return PreferredVelocity(np.ones(2), arrived=False, note=note)

    assert len(checked(preferred(WORDS), PLANAR, "its behaviour").note or b"") == WORDS
    with pytest.raises(PluginError, match="its behaviour returned a note of 721 bytes, must be at most 720; "):
        checked(preferred(WORDS + 1), PLANAR, "its behaviour")


def test_meanwhile_of_a_class_is_guarded_like_its_law(monkeypatch: pytest.MonkeyPatch) -> None:
    notes = [bytearray(b"\x01"), [1, 2]]

    class Talkative:
        def __call__(self, situation: Situation) -> PreferredVelocity:
            return PreferredVelocity(np.ones(2), arrived=False)

        def meanwhile(self, situation: Situation) -> Any:
            return notes.pop(0)

    monkeypatch.setitem(loading.MAKERS, "talkative", lambda _: Talkative())
    guarded: Any = made("talkative", None)  # type: ignore[arg-type]
    assert asked(guarded, PLANAR).velocity.tolist() == [1.0, 1.0]
    assert type(guarded.meanwhile(PLANAR)) is bytes
    with pytest.raises(PluginError, match=r"returned note=\[1, 2\]"):
        guarded.meanwhile(PLANAR)
    with pytest.raises(PluginError, match="IndexError"):
        guarded.meanwhile(PLANAR)


def test_an_error_in_grow_is_logged_and_a_missing_method_is_not(caplog: pytest.LogCaptureFixture) -> None:
    assert not loading.regrown(object(), None)
    assert not caplog.text
    assert not loading.regrown(SimpleNamespace(grow=lambda _: {}["robot"]), None)
    assert "the method grow of the behaviour failed" in caplog.text
    assert "KeyError: 'robot'" in caplog.text
