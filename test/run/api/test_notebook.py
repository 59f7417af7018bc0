"""What a researcher tries first in a notebook: worlds as values, misspelt options, and running a cell twice."""

from __future__ import annotations

import gc
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import yaml
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import MAKERS
from swarm_consensus.run.folder import create_folder
from swarm_consensus.runner import make_world, resolve

CELL = """
import numpy as np, swarm_consensus as sc

@sc.law("mine")
def mine(situation):
    return sc.PreferredVelocity(np.array([0, {}, 0])[: len(situation.position)], arrived=False)
"""


@pytest.fixture(autouse=True)
def _notebook(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("swarm_consensus.run.run_record.write_report", lambda *_: None)  # plotting takes seconds
    yield
    MAKERS.pop("mine", None)


@pytest.mark.slow
def test_a_world_is_a_file_a_dictionary_or_a_scenario() -> None:
    world = small_world(duration_s=0.5)
    Path("w.yaml").write_text(yaml.safe_dump(world))
    numeric = world | {"bounds_m": np.array(world["bounds_m"]), "duration_s": np.float32(0.5)}
    runs = [sc.run_world(sc.Options(each)) for each in ("w.yaml", world, numeric, resolve(sc.Options("w.yaml")))]
    assert len({run.verdict.metrics["trajectory_sha256"] for run in runs}) == 1
    assert runs[0].series["path"].shape == (10, 2, 3)
    assert repr(runs[0]) == "<Run small, seed 0, held=True, in runs/small-seed0>"
    assert world == small_world(duration_s=0.5)


@pytest.mark.parametrize(
    ("changes", "says"),
    [
        ({"radio": {"range_m": -1}}, r"^world: radio.range_m is -1, must be [^()]*$"),
        ({"mission": {"behaviour": print}}, "^world: mission.behaviour is of type builtin_function_or_method"),
    ],
)
def test_a_dictionary_is_checked_like_a_file(changes: dict[str, Any], says: str) -> None:
    with pytest.raises(InputError, match=says):
        sc.Simulation(small_world(**changes))


@pytest.mark.parametrize(
    ("given", "says"),
    [
        ({"physics": "mujocco"}, "physics is 'mujocco', must be pybullet, mujoco or kinematic; did you mean 'mujoco'?"),
        ({"transport": "mem"}, "transport is 'mem', must be dds or memory"),
        ({"pace": "real-time"}, "did you mean 'realtime'?"),
        ({"processes": 2}, "processes is 2, must be one or each"),
        ({"seed": 1.5}, "seed is 1.5, must be a whole number"),
        ({"seed": -1}, "seed is -1, must be at least 0"),
        ({"robots": True}, "robots is True, must be a whole number"),
        ({"duration": "5"}, "duration is '5', must be a number"),
        ({"gui": "no"}, "gui is 'no', must be True or False"),
        ({"out": 3}, "out is 3, must be a path"),
        ({"world": None}, "world is None, must be a name, a path, a dictionary or a Scenario"),
    ],
)
def test_wrong_options_are_refused(given: dict[str, Any], says: str) -> None:
    with pytest.raises(InputError, match=re.escape(says)):
        sc.Options(**{"world": "swap"} | given)


@pytest.mark.parametrize("given", [{"physics": "mujocco"}, {"duration": np.nan}, {"robots": 0}, {"vehicle": "tank"}])
def test_a_simulation_refuses_wrong_options(given: dict[str, Any]) -> None:
    with pytest.raises(InputError, match=next(iter(given))):
        sc.Simulation(small_world(), **given)


def test_make_world_says_where_its_robots_come_from() -> None:
    options = sc.Options(small_world())
    scenario = resolve(options)
    with pytest.raises(InputError, match=r"must be the result of .*place.*Simulation"):
        make_world(options, scenario, scenario.robots)


@pytest.mark.slow
def test_a_cell_that_defines_a_law_and_runs_it_works_twice() -> None:
    world = small_world(mission={"behaviour": "mine"}, duration_s=1)
    for north in (0.3, -0.3):
        exec(CELL.format(north), {"__name__": "__main__"})
        run = sc.run_world(sc.Options(world, out="out"))
        assert (sc.load_run("out").series["path"][-1, 1, 1] - 2.0) / north > 0.3  # s, of the 1 s
        assert Path("out/figure.png").exists() == (north < 0)
        (run.folder / "figure.png").touch()
    with pytest.raises(InputError, match="not empty"):
        sc.run_world(sc.Options(world, out="out", overwrite=False))
    with pytest.raises(ValueError, match="registered already, by __main__"):
        exec(CELL.format(0), {"__name__": "another_plugin"})


@pytest.mark.parametrize("files", [["world.yaml"], ["world.yaml", "log.txt", "thesis.tex"], ["report.html"]])
def test_only_a_run_folder_is_overwritten(files: list[str]) -> None:
    for name in files:
        Path(name).touch()
    with pytest.raises(InputError, match="not empty"):
        create_folder(".", "w", 0, overwrite=True)
    assert all(Path(name).exists() for name in files)


@pytest.mark.slow
def test_a_run_of_another_process_is_replaced_only_on_request() -> None:
    world = small_world(duration_s=1)
    sc.run_world(sc.Options(world, out="first")).folder.rename("older")
    with pytest.raises(InputError, match="not empty; name another one, or pass overwrite=True"):
        sc.run_world(sc.Options(world, out="older"))
    assert sc.run_world(sc.Options(world, seed=1, out="older", overwrite=True)).verdict.seed == 1


def test_no_file_of_the_earlier_run_is_left() -> None:
    Path("facts").mkdir()
    for name in ("world.yaml", "log.txt", "video.mp4", "facts/rover.sqlite"):
        Path(name).touch()
    assert list(create_folder(".", "w", 0, overwrite=True).iterdir()) == []


@pytest.mark.slow
@pytest.mark.parametrize("physics", ["kinematic", "pybullet", "mujoco"])
def test_two_simulations_do_not_disturb_each_other(physics: str) -> None:
    if physics != "kinematic":
        pytest.importorskip(physics)
    world = small_world(duration_s=0.5)
    with sc.Simulation(world, physics=physics) as alone:
        expected = alone.run().metrics["trajectory_sha256"]
    first, second = sc.Simulation(world, physics=physics), sc.Simulation(world, physics=physics, seed=1)
    alone.close()  # its PyBullet client number belongs to `first` by now
    while not first.done:
        first.step()
        second.step(np.ones((2, 3)))
    assert first.verdict().metrics["trajectory_sha256"] == expected


@pytest.mark.slow
def test_a_simulation_that_is_replaced_releases_pybullet() -> None:
    pybullet = pytest.importorskip("pybullet")
    sim = sc.Simulation(small_world(), physics="pybullet")
    client = sim._engine.world._bullet.client
    assert pybullet.isConnected(client)
    del sim
    gc.collect()
    assert not pybullet.isConnected(client)
