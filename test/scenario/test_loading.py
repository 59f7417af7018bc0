"""Parsing world files: all invalid fields are reported together, one sentence each, and only InputError is raised."""

import math
import string

import msgspec
import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import dump, parse

VALID = """\
file_version: 1
name: small
bounds_m: [[-5, -5], [5, 5]]
radio:
  range_m: 4.0
  loss: 0.1
robots:
  - {name: scout, vehicle: multirotor, position_m: [0, 0, 1]}
  - group: rover
    vehicle: rover
    count: 2
    spawn: {polygon_m: [[-2, -2], [2, -2], [2, 2], [-2, 2]], spacing_m: 0.8}
mission: {behaviour: rendezvous, goal_m: [3, 0]}
faults: [{robot: rover_1, crash_s: 2, restart_s: 4}]
duration_s: 10
"""


def problems(text: str) -> tuple[str, ...]:
    with pytest.raises(InputError) as caught:
        parse(text, "x.yaml")
    return caught.value.problems


def changed(old: str, new: str) -> str:
    assert old in VALID
    return VALID.replace(old, new)


def test_the_valid_text_is_valid() -> None:
    scenario = parse(VALID, "x.yaml")
    assert scenario.name == "small"
    assert scenario.radio.loss == 0.1
    assert scenario.control.rate_hz == 20


@pytest.mark.parametrize(
    ("typed", "meant"), [("010", 10), ("08", 8), ("0x10", 16), ("8.", 8), (".5e1", 5), ("+7", 7), ("010.5", 10.5)]
)
def test_numbers_parse_as_a_user_expects(typed: str, meant: float) -> None:
    assert parse(changed("range_m: 4.0", f"range_m: {typed}"), "x.yaml").radio.range_m == meant


@pytest.mark.parametrize("text", ["", "# nothing\n", "---\n"])
def test_empty_text_is_reported(text: str) -> None:
    (problem,) = problems(text)
    assert problem.startswith("x.yaml: the file is empty, must be a mapping with the keys file_version, name,")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "sentence"),
    [
        # unknown keys, with the nearest valid one
        ("  loss: 0.1", "  los: 0.1", "radio.los is not a known key; did you mean 'loss'? (line 6)"),
        ("duration_s: 10", "duration_s: 10\nzzz: 1", "zzz is not a known key (line 16)"),
        ("spacing_m: 0.8", "spacing_m: 0.8, 7: 1", "robots[1].spawn.7 is not a known key (line 12)"),
        # missing keys, with the line of the enclosing section
        ("duration_s: 10\n", "", "duration_s is missing"),
        ("  range_m: 4.0\n", "", "radio.range_m is missing (line 4)"),
        ("vehicle: multirotor, ", "", "robots[0].vehicle is missing (line 8)"),
        # wrong types
        ("range_m: 4.0", "range_m: far", "radio.range_m is 'far', must be a number (line 5)"),
        ("range_m: 4.0", "range_m: 1:30", "radio.range_m is '1:30', must be a number (line 5)"),
        ("range_m: 4.0", "range_m: true", "radio.range_m is true, must be a number (line 5)"),
        ("range_m: 4.0", "range_m: [4]", "radio.range_m is [4], must be a number (line 5)"),
        ("range_m: 4.0", "range_m:", "radio.range_m is empty, must be a number (line 5)"),
        ("count: 2", "count: 2.5", "robots[1].count is 2.5, must be a whole number (line 11)"),
        ("name: small", "name: 7", "name is 7, must be text (line 2)"),
        ("[[-5, -5], [5, 5]]", "wide", "bounds_m is 'wide', must be a list (line 3)"),
        ("[[-5, -5], [5, 5]]", "[[-5, -5], [5, west]]", "bounds_m[1][1] is 'west', must be a number (line 3)"),
        ("duration_s: 10", "duration_s: 10\naltitude_m: [1]", "altitude_m has 1 values, must have 2 (line 16)"),
        ("duration_s: 10", "duration_s: 10\nexpect: {connected: 1}", "expect.connected is 1, must be true or false"),
        ("mission: {behaviour: rendezvous, goal_m: [3, 0]}", "mission: go", "mission is 'go', must be a mapping with"),
        ("goal_m: [3, 0]", "goals_m: [3, 0]", "mission.goals_m is [3, 0], must be a mapping (line 13)"),
        ("goal_m: [3, 0]", "goals_m: {3: [0, 0]}", "mission.goals_m has the key 3, must be text (line 13)"),
        (
            "vehicle: rover",
            "vehicle: rovr",
            "robots[1].vehicle is 'rovr', must be copter_450, crazyflie, jackal, multirotor, outdoor_rover, ",
        ),
        ("  loss: 0.1", "  walls: through", "radio.walls is 'through', must be block or pass (line 6)"),
        # numbers out of bounds or not finite
        ("range_m: 4.0", "range_m: -3", "radio.range_m is -3, must be greater than 0 (line 5)"),
        ("range_m: 4.0", "range_m: 0", "radio.range_m is 0, must be greater than 0 (line 5)"),
        ("range_m: 4.0", "range_m: .nan", "radio.range_m is nan, must be a finite number (line 5)"),
        ("range_m: 4.0", "range_m: .inf", "radio.range_m is inf, must be a finite number (line 5)"),
        ("range_m: 4.0", "range_m: 1e7", "radio.range_m is 10000000.0, must be at most 1000000 (line 5)"),
        ("range_m: 4.0", "range_m: 1" + "0" * 400, "radio.range_m is 1000"),
        ("range_m: 4.0", "range_m: 0x1" + "0" * 9000, "radio.range_m is a number too long to show, must be at most"),
        ("range_m: 4.0", "range_m: [0x1" + "0" * 9000 + "]", "radio.range_m is [a number too long to show], must be"),
        ("loss: 0.1", "loss: 1.1", "radio.loss is 1.1, must be at most 1 (line 6)"),
        ("loss: 0.1", "loss: -0.1", "radio.loss is -0.1, must be at least 0 (line 6)"),
        ("count: 2", "count: 0", "robots[1].count is 0, must be at least 1 (line 11)"),
        (
            "position_m: [0, 0, 1]",
            "position_m: [0, .nan, 1]",
            "robots[0].position_m[1] is nan, must be a finite number",
        ),
        ("file_version: 1", "file_version: '1'", "file_version is '1', must be 1, without quotes (line 1)"),
        (
            "behaviour: rendezvous",
            "behaviour: rendezvous}\nsecurity: {seal: Group",
            "security.seal is 'Group', must be ",
        ),
        # YAML syntax
        (
            "  loss: 0.1",
            "\tloss: 0.1",
            "while scanning a plain scalar, found a tab character that violates indentation, indent by",
        ),
        ("radio:", "radio: [", "while parsing a flow sequence, "),
        ("  loss: 0.1", "  range_m: 5", "key 'range_m' is given twice (line 6)"),
        ("name: small", "[1, 2]: small", "a key must be text (line 2)"),
        ("name: small", "name: !!python/object:os.system {}", "could not determine a constructor for the tag"),
        ("name: small", "name: !!bool maybe", "not YAML that this program reads: 'maybe'"),
        ("name: small", "name: *other", "found undefined alias, quote a text that begins with * (line 2)"),
        ("duration_s: 10", "duration_s: 10\n---\nname: second", "expected a single document in the stream"),
        ("name: small", "name: " + "[" * 5000, "too deeply nested"),
        ("name: small", "name: \x00", "remove the control character U+0000 (line 2)"),
        ("name: small", "name: 2026-13-45", "not YAML that this program reads: month must be in 1..12"),
        # a consistency problem also has a line number
        (
            "crash_s: 2",
            "crash_s: 5",
            "faults[0].restart_s is 4, must be at least a tick, 0.05 s, after crash_s, which is 5 (line 14)",
        ),
    ],
)
def test_bad_input_gets_one_sentence(old: str, new: str, sentence: str) -> None:
    found = problems(changed(old, new))
    matching = [problem for problem in found if problem.startswith(f"x.yaml: {sentence}")]
    assert len(matching) == 1, found
    assert all(problem.startswith("x.yaml: ") and "\n" not in problem for problem in found)


def test_all_problems_are_reported_in_line_order() -> None:
    text = VALID.replace("duration_s: 10", "duration_s: soon").replace("loss: 0.1", "loss: 2").replace("count", "cuont")
    assert problems(text) == (
        "x.yaml: radio.loss is 2, must be at most 1 (line 6)",
        "x.yaml: robots[1].cuont is not a known key; did you mean 'count'? (line 11)",
        "x.yaml: duration_s is 'soon', must be a number (line 15)",
    )


def test_consistency_problems_are_reported_together() -> None:
    text = (
        VALID.replace("crash_s: 2", "crash_s: 5").replace("robot: rover_1", "robot: rovr_1").replace(", [5, 5]]", "]")
    )
    assert problems(text) == (
        "x.yaml: bounds_m has 1 corners, must have at least 3 (or 2 opposite corners of a rectangle) (line 3)",
        "x.yaml: faults[0].restart_s is 4, must be at least a tick, 0.05 s, after crash_s, which is 5 (line 14)",
        "x.yaml: faults[0].robot is 'rovr_1', there is no such robot; did you mean 'rover_1'? (line 14)",
    )


def test_schema_problems_do_not_hide_consistency_problems() -> None:
    text = """\
file_version: 1
name: all
bounds_m: [[-6, -4], [6, 4], [6, -4], [-6, 4]]
radio: {range_m: 4.0, los: 0.1}
robots:
  - {name: a, vehicle: rover, position_m: [-3, 0]}
  - {name: a, vehicle: rover, position_m: [-3, 0]}
  - {name: b, vehicle: rover, position_m: [.nan, 0]}
  - {name: c, vehicle: rover, position_m: [3, 0], speed_m_s: 9}
  - {group: d, vehicle: rover, count: 9, spawn: {polygon_m: [[1, 1], [2, 1], [2, 2], [1, 2]], spacing_m: 1}}
mission: {goal_m: [1, 0]}
obstacles:
  - {polygon_m: [[2, -1], [4, -1], [4, 1], [2, 1]]}
faults: [{robot: e, crash_s: soon}, {robot: c, crash_s: 3, restart_s: 2}]
duration_s: 10
"""
    assert [problem.removeprefix("x.yaml: ").split(", ")[0] for problem in problems(text)] == [
        "bounds_m must not cross or touch itself: Self-intersection[0 0] (line 3)",
        "radio.los is not a known key; did you mean 'loss'? (line 4)",
        (
            "robots: 'a' and 'a' overlap: they are 0.00 m apart and touch below 0.36 m; start them at least 0.72 m "
            "apart (line 5)"
        ),
        "robots[1] repeats the robot name 'a' of robots[0]; rename one of them (line 7)",
        "robots[2].position_m[0] is nan",
        "robots[3].speed_m_s is 9",
        "robots[3]: 'c' starts inside obstacles[0]; move its position_m into free space (line 9)",
        "faults[0].crash_s is 'soon'",
        "faults[0].robot is 'e'",
    ]


def test_checks_that_depend_on_an_invalid_field_are_skipped() -> None:
    # links cannot be checked without the range; a misspelt key is read as the key that is suggested for it
    text = changed("range_m: 4.0", "range_m: -1").replace("behaviour: rendezvous", "behavior: formation, base: scout")
    assert problems(text) == (
        "x.yaml: radio.range_m is -1, must be greater than 0 (line 5)",
        "x.yaml: mission.behavior is not a known key; did you mean 'behaviour'? (line 13)",
        (
            "x.yaml: mission.slots_m is missing: formation needs it (one offset from the formation's centre per robot) "
            "(line 13)"
        ),
    )


@pytest.mark.parametrize(
    ("old", "new", "sentence"),
    [
        (
            "name: scout, vehicle: multirotor, position_m",
            "name: scout, vehicle: multirotor, spawn_m",
            "robots[0].spawn_m",
        ),
        ("count: 2\n    spawn: {polygon_m", "position: 2\n    span: {polygon_m", "robots[1].position"),
    ],
)
def test_robot_with_a_misspelt_position_key_is_not_placed(old: str, new: str, sentence: str) -> None:
    found = problems(changed(old, new))
    assert found[0].startswith(f"x.yaml: {sentence} is not a known key; did you mean")
    assert all("is not a known key" in problem or "faults" in problem for problem in found)


def test_unsupported_file_version_is_the_only_reported_problem() -> None:
    text = changed("file_version: 1", "file_version: 2").replace("loss", "loses")
    assert problems(text) == ("x.yaml: file_version is 2, this program reads version 1 (line 1)",)


@pytest.mark.parametrize("version", ["one", "true", "1.0", ""])
def test_non_integer_file_version_is_rejected(version: str) -> None:
    assert problems(changed("file_version: 1", f"file_version: {version}"))[0].startswith("x.yaml: file_version is ")


def test_numbers_may_be_written_with_a_bare_exponent() -> None:
    assert parse(changed("loss: 0.1", "loss: 1e-1"), "x.yaml").radio.loss == 0.1


def test_anchors_and_merges_work() -> None:
    text = changed("duration_s: 10", "duration_s: &t 10\nexpect: {<<: {by_s: *t}, arrived_within_m: 2}")
    assert parse(text, "x.yaml").expect.by_s == 10.0


def test_a_dumped_scenario_reads_back_the_same() -> None:
    scenario = parse(VALID, "x.yaml")
    assert parse(dump(scenario), "y.yaml") == scenario


@pytest.mark.release
@settings(deadline=None)
@given(
    x=st.floats(-3, 3),
    loss=st.floats(0, 1),
    words=st.one_of(st.text(st.characters(codec="utf-8"), max_size=30), st.sampled_from(["1e5", "on", "~", "1:30"])),
)
def test_dump_preserves_numbers_bit_for_bit_and_text_exactly(x: float, loss: float, words: str) -> None:
    scenario = parse(VALID, "x.yaml")
    scenario = msgspec.structs.replace(
        scenario,
        description=words,
        radio=msgspec.structs.replace(scenario.radio, loss=loss),
        mission=msgspec.structs.replace(scenario.mission, goal_m=[x, x / 3]),
    )
    again = parse(dump(scenario), "y.yaml")
    assert again == scenario
    assert math.copysign(1, again.mission.goal_m[0]) == math.copysign(1, x)  # -0.0 == 0.0, but their bits differ


def judged(text: str) -> None:
    """Parse the text; the only allowed exception is an InputError with printable one-line problems."""
    try:
        assert isinstance(parse(text, "x.yaml"), Scenario)
        return
    except InputError as error:
        told = error.problems
    assert told
    for problem in told:
        assert problem.startswith("x.yaml: ")
        assert "\n" not in problem
        problem.encode()


@pytest.mark.release
@settings(deadline=None)
@given(
    st.integers(0, len(VALID)),
    st.integers(0, 12),
    st.text(st.sampled_from(string.printable + "é\u2028\x00\ufeff"), max_size=8),
)
def test_mutated_text_parses_or_raises_input_error(start: int, length: int, inserted: str) -> None:
    judged(VALID[:start] + inserted + VALID[start + length :])


_leaf = (
    st.none()
    | st.booleans()
    | st.integers()
    | st.floats()
    | st.text(max_size=8)
    | st.sampled_from(["rover", "rover_1", "go_to", 0, -1, 1e-300, 1e300, "\x1b[31m"])
)
_anything = st.recursive(
    _leaf,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5) | st.integers(), inner),
    max_leaves=8,
)


def paths(value: object, here: tuple[object, ...] = ()) -> list[tuple[object, ...]]:
    children = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    return [here, *(path for key, child in children for path in paths(child, (*here, key)))]


@pytest.mark.release
@settings(deadline=None, max_examples=300)
@given(st.data())
def test_any_value_in_any_field_parses_or_raises_input_error(data: st.DataObject) -> None:
    content = yaml.safe_load(VALID)
    for _ in range(data.draw(st.integers(1, 3))):
        path = data.draw(st.sampled_from(paths(content)[1:]))
        holder = content
        for step in path[:-1]:
            holder = holder[step]
        holder[path[-1]] = data.draw(_anything)
    judged(yaml.safe_dump(content, allow_unicode=True))


@pytest.mark.parametrize("watt_hours", [0.9, 480, 300_000], ids=["Crazyflie", "24 V and 20 Ah", "container carrier"])
def test_real_batteries_fit_the_bound_on_energy(watt_hours):
    battery = parse(f"{VALID}battery: {{capacity_j: {3600 * watt_hours}}}\n", "small").battery
    assert battery.capacity_j == 3600 * watt_hours


@pytest.mark.parametrize(
    ("value", "repair"), [("1e11", "must be at most 10000000000 "), ("480 Wh", "in J (1 Wh is 3,600 J)")]
)
def test_a_wrong_energy_is_refused_with_its_bound_or_unit(value, repair):
    with pytest.raises(InputError) as caught:
        parse(f"{VALID}battery: {{capacity_j: {value}}}\n", "small")
    assert repair in str(caught.value)
