"""Replay data: positions, periods without power, partitions and events."""

from __future__ import annotations

import base64
import json
import re
import zlib
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from swarm_consensus.evaluation.replay import MOST, linked, moment_in, replay, replay_section
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run

pytestmark = pytest.mark.usefixtures("unrendered_plots")

WORLD = """
file_version: 1
name: pair
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 9, partitions: [{from_s: 1, until_s: 2, groups: [[a]]}]}
robots:
  - {name: a, vehicle: rover, position_m: [-2, 0]}
  - {name: b, vehicle: rover, position_m: [1, 0]}
  - {name: c, vehicle: rover, position_m: [0, 2]}
mission: {behaviour: go_to, goal_m: [0, -2]}
faults: [{robot: c, crash_s: 1.5}]
control: {rate_hz: 10, max_age_s: 0.3}
expect: {connected: true}
duration_s: 4
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    place = tmp_path_factory.mktemp("replay")
    (place / "pair.yaml").write_text(WORLD)
    return run(Options(world=place / "pair.yaml", physics="kinematic", out=place / "run")).folder


@pytest.fixture
def played(folder: Path) -> dict[str, Any]:
    return replay(*read_run(folder))


@pytest.mark.slow
def test_places_are_those_of_the_run_to_the_centimetre(folder: Path, played: dict[str, Any]) -> None:
    path = read_run(folder)[2]["path"]
    every = round(played["step"] * 10)
    x = np.cumsum(played["x"], axis=1).T / 100.0
    np.testing.assert_allclose(x[:-1], path[::every][: len(x) - 1, :, 0], atol=0.00501)
    np.testing.assert_allclose(x[-1], path[-1, :, 0], atol=0.00501)


def test_a_crash_a_partition_and_links_have_their_times(played: dict[str, Any]) -> None:
    assert played["off"] == [[2, 1.5, 3.9]]  # to the last tick
    parts = {time: tuple(each) for time, each in played["parts"]}
    assert parts[0.0] == (0, 0, 0)
    assert (1, 0, 0) in parts.values()  # a alone, while c lives
    assert list(parts.values())[-1] == (0, 0, -1)  # healed, and c has no power
    assert played["links"][:3] == [[0.0, 0, 1], [0.0, 0, 2], [0.0, 1, 2]]
    assert [1.5, "c has failed"] in played["events"]


def test_an_expectation_names_its_moment(played: dict[str, Any]) -> None:
    ((name, _, mark, where, at),) = played["verdict"]
    assert (name, mark) == ("connected", "held")
    assert at == moment_in(where) == pytest.approx(1.4, abs=0.11)  # a was heard at 1.0 s last, and that ages


def test_times_lead_to_their_moment_and_nothing_else_does() -> None:
    assert linked("first at 1.20 s, <b>") == 'first at <a href="#replay" data-at="1.20">1.20 s</a>, &lt;b&gt;'
    assert linked("within 3.2 s, 5 s late") == "within 3.2 s, 5 s late"
    assert moment_in("never") is None


def test_a_run_goes_into_a_page_with_the_map_library_and_its_licence(played: dict[str, Any]) -> None:
    section = replay_section(played)
    (packed,) = re.findall(r'id="run">(.*?)</script>', section)
    content = json.loads(zlib.decompress(base64.b64decode(packed)))
    assert content["run"] == json.loads(json.dumps(played))
    assert not any(line.startswith(("import", "export")) for line in content["script"].splitlines())
    assert "Volodymyr Agafonkin" in section
    assert len(section) < 90_000  # Leaflet alone has 162 kB before it is packed


def test_samples_without_a_position_are_marked_and_hold_a_known_one(folder: Path) -> None:
    scenario, verdict, _ = read_run(folder)
    path = np.full((4, 3, 3), np.nan)
    path[:, 0], path[1, 1], path[3, 1] = 0.0, (1, 2, 3), (2, 2, 3)
    series = {"time": np.arange(4.0), "path": path, "stride": np.array(10), "off": np.array([[1, 0.25, 0.5]])}
    found = replay(scenario, verdict, series | {"label": np.array("estimates")})
    assert (found["step"], found["label"], found["off"]) == (1.0, "estimates", [[1, 0.25, 0.5]])
    assert found["unknown"] == [[1, 0, 1], [1, 2, 3], [2, 0, 4]]
    assert (found["x"][1], found["z"][1]) == ([100, 0, 0, 100], [300, 0, 0, 0])


def test_a_long_run_of_many_is_thinned(folder: Path) -> None:
    scenario, verdict, _ = read_run(folder)
    ticks = 50_000
    long = {"time": np.arange(ticks) / 10, "path": np.zeros((ticks, 3, 3)), "goal": np.zeros((ticks, 3))}
    found = replay(scenario, verdict, long)
    assert sum(map(len, found["x"])) <= MOST + 6
    assert found["links"] == found["parts"] == []  # series of 0.1.0 have neither
