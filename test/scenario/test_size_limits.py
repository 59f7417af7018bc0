"""The limits of world files: what exceeds one is refused by name, and the error text is bounded."""

from pathlib import Path

import pytest
import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import limits
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.syntax import text
from swarm_consensus.scenario.syntax.earlier import read_stored

WORLD = """\
file_version: 1
name: small
bounds_m: [[-5, -5], [5, 5]]
radio: {range_m: 4}
robots: [{name: a, vehicle: rover, position_m: [0, 0]}]
duration_s: 10
"""
BOX = "  - {polygon_m: [[2, 2], [3, 2], [3, 3], [2, 3]]}\n"


def problems(more: str) -> tuple[str, ...]:
    with pytest.raises(InputError) as caught:
        parse(WORLD + more, "x.yaml")
    return caught.value.problems


def options(value: str) -> str:
    return f"mission: {{options: {{a: {value}}}}}\n"


@pytest.mark.slow
def test_file_size_limit(tmp_path: Path) -> None:
    path = tmp_path / "x.yaml"
    path.write_text(WORLD.ljust(limits.FILE_BYTES, "#"))
    assert load(path).name == "small"
    path.write_text(WORLD.ljust(limits.FILE_BYTES + 1, "#"))
    with pytest.raises(InputError, match="limit of 16 MB"):
        load(path)


@pytest.mark.parametrize(("name", "limit"), [("OBSTACLES", 3), ("CORNERS", 14)])  # 3 boxes, and 2 corners of bounds_m
def test_map_at_the_limit_is_read_and_one_beyond_is_refused(
    name: str, limit: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(text, name, limit)
    assert len(parse(WORLD + "obstacles:\n" + 3 * BOX, "x.yaml").obstacles) == 3
    (problem,) = problems("obstacles:\n" + 4 * BOX + "the rest is not read: [")
    assert f"limit of {limit} {name.lower()}" in problem
    assert problem.endswith("(line 11)")


def test_obstacles_repeated_by_an_alias_count_towards_the_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(text, "OBSTACLES", 3)
    first = "obstacles:\n" + BOX.replace("- ", "- &box ", 1)
    assert len(parse(WORLD + first + 2 * "  - *box\n", "x.yaml").obstacles) == 3
    assert "limit of 3 obstacles" in problems(first + 3 * "  - *box\n")[0]


def test_largest_map_is_within_the_limit_of_values() -> None:
    # a corner is a list of two numbers; an obstacle is a mapping, a list, a height and two keys
    assert 3 * limits.CORNERS + 5 * limits.OBSTACLES < 0.9 * limits.VALUES
    assert limits.CORNERS + 2 * limits.OBSTACLES < 0.9 * limits.COLLECTIONS


def test_limit_of_lists_and_mappings(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(text, "COLLECTIONS", 8)  # as many as WORLD has
    assert parse(WORLD, "x.yaml")
    assert "limit of 8 lists and mappings" in problems("obstacles: []")[0]


@pytest.mark.parametrize(
    "more",
    [
        "x:\n- &a0 [1]\n" + "".join(f"- &a{i + 1} [{f'*a{i}, ' * 10}]\n" for i in range(9)),
        "x:\n- &a0 {a: 1}\n" + "".join(f"- &a{i + 1} {{<<: [{f'*a{i}, ' * 10}]}}\n" for i in range(9)),
        f"x: [&a {'x' * 64_000}, {'*a, ' * 500}]",
    ],
    ids=["lists", "merges", "text"],
)
def test_aliases_count_as_what_they_repeat(more: str) -> None:
    (problem,) = problems(more)
    assert "limit of 500,000 values" in problem


def test_ordinary_aliases_are_read() -> None:
    more = "obstacles:\n- &box {polygon_m: [[2, 2], [3, 2], [3, 3]]}\n- {<<: *box, height_m: 1}\n"
    assert [obstacle.height_m for obstacle in parse(WORLD + more, "x.yaml").obstacles] == [None, 1.0]


def test_alias_inside_its_own_anchor_is_refused() -> None:
    assert "inside its own anchor" in problems(options("&a [*a]"))[0]


def test_nesting_limit_holds_through_aliases() -> None:
    assert text.read("[" * limits.DEPTH + "]" * limits.DEPTH, "x.yaml")[0]
    chain = "x:\n- &a0 []\n" + "".join(f"- &a{i + 1} [*a{i}]\n" for i in range(limits.DEPTH))
    for more in (chain, "x: " + "[" * limits.DEPTH + "]" * limits.DEPTH, "x: " + "[" * 100_000):
        assert "limit is 100 levels" in problems(more)[0]


@pytest.mark.parametrize("entry", ["  - 1\n", "  - {polygon_m: []}\n"], ids=["form", "meaning"])
def test_number_of_problems_is_bounded(entry: str) -> None:
    exactly, beyond = (problems("obstacles:\n" + count * entry) for count in (limits.PROBLEMS, 3000))
    assert beyond == (*exactly, "x.yaml: there are more problems than the limit of 100 listed; repair these first")


@pytest.mark.parametrize("more", ["? {0}\n: 1", "? {0}\n: 1\n? {0}\n: 2", "armed: *{0}", "armed: !!float {0}"])
def test_length_of_a_problem_is_bounded(more: str) -> None:
    (problem,) = problems(more.format("1" * 100_000 + "x"))
    assert len(problem) <= limits.PROBLEM_LENGTH + len("x.yaml:  (line 10)")


@pytest.mark.parametrize(
    "stored",
    [
        "{a:[1], b:{c:}, d: 'e:[', f: http://g}",
        "%YAML 1.3\n---\na: 1\n",
        "%COLOUR red\n---\na: {b:[1]}\n",
        "a: |\n  \tx\nb: '1'\n",
        "a: &text >\n  \tx\nb: *text\n",
    ],
)
def test_yaml_that_only_pyyaml_accepts_is_read_in_stored_worlds(stored: str) -> None:
    assert not text.is_readable(stored)
    assert read_stored(stored, "x.yaml")[0] == yaml.safe_load(stored)


def test_a_lone_surrogate_in_a_stored_world_is_replaced() -> None:
    assert read_stored(text.write({"a": "\ud800"}), "x.yaml")[0] == {"a": "\N{REPLACEMENT CHARACTER}"}
