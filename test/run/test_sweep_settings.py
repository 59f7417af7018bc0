"""``swarm sweep --set`` varies keys of the world file, and writes one table."""

from __future__ import annotations

import csv
import json
import re
import shlex
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from experiments.gateway import depot

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.cli.program import build_parser
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.settings import parse_settings, variants
from swarm_consensus.run.sweep import sweep
from swarm_consensus.run.sweep_table import SweepTable

WORLD = """
file_version: 1
name: pair
bounds_m: [[-4, -4], [4, 4]]
radio: {range_m: 9}
robots:
  - {name: a, vehicle: rover, position_m: [-2, 0], sensors: &same {drift_s: 5}}
  - {name: b, vehicle: rover, position_m: [2, 0], sensors: *same}
expect: {contacts: 0}
duration_s: 0.5
"""


@pytest.fixture(autouse=True)
def _in_a_folder_with_the_world(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "200")
    Path("pair.yaml").write_text(WORLD)


def rows(path: str) -> list[dict[str, str]]:
    with Path(path).open(newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def scenarios(*texts: str, world: str = "pair.yaml") -> list[Any]:
    return [each for _, each in variants(sc.Options(world), parse_settings(texts))]


@pytest.mark.slow
@pytest.mark.release
def test_the_table_has_a_row_for_each_run_and_the_summary_for_each_setting(capsys: pytest.CaptureFixture[str]) -> None:
    varied = ["--set", "robots[1].position_m=[2,0],[0,0]", "--set", "expect.min_separation_m=1,3"]
    assert main(["sweep", "pair.yaml", "--seeds", "0..1", "--jobs", "2", *varied]) == 1
    found, shown = rows("runs/pair-sweep-1.csv"), capsys.readouterr().out
    assert [list(row.values())[:5] for row in found] == [
        [place, least, seed, *(["False", "min_separation_m"] if (place, least) == ("[0, 0]", "3") else ["True", ""])]
        for place in ("[2, 0]", "[0, 0]")
        for least in "13"
        for seed in "01"
    ]
    assert float(found[0]["min_separation_m"]) == pytest.approx(4, abs=0.3)
    assert int(found[0]["frames.sent"]) > 0
    assert [shown.count(each) for each in ("2 of 2", "0 of 2", "position_m=[0, 0]", "pair-sweep-1.csv")] == [3, 1, 2, 1]
    assert main(["sweep", "pair.yaml", "--seeds", "0", "--jobs", "1", "--set", "radio.loss=0"]) == 0
    assert (len(rows("runs/pair-sweep-1.csv")), len(rows("runs/pair-sweep-2.csv"))) == (8, 1)


def test_a_setting_gives_the_run_of_the_edited_file() -> None:
    verdicts = sweep("pair.yaml", [3, 1], jobs=1, settings={"radio.loss": np.array([0, 0.5])}, out="table.csv")
    assert [(each.metrics["settings"]["radio.loss"], each.seed) for each in verdicts] == [
        (0, 3),
        (0, 1),
        (0.5, 3),
        (0.5, 1),
    ]
    Path("lossy.yaml").write_text(WORLD.replace("range_m: 9", "range_m: 9, loss: 0.5"))
    edited, digests = sweep("lossy.yaml", [1], jobs=1)[0], [row["trajectory_sha256"] for row in rows("table.csv")]
    assert digests[0] != digests[2] == edited.metrics["trajectory_sha256"]


def test_the_example_of_the_manual_is_valid() -> None:
    page = (Path(__file__).parents[2] / "docs" / "command-line.md").read_text(encoding="utf-8")
    args = build_parser().parse_args(shlex.split(re.findall(r"^swarm (sweep .*--set.*)", page, re.MULTILINE)[0]))
    assert len(scenarios(*args.set, world=args.world)) == 4


def test_any_key_can_be_set() -> None:
    (found,) = scenarios("control.rate_hz=10", "robots.1.sensors.drift_s=7", "radio.loss=1e-1", "radio={range_m: 8}")
    assert (found.control.rate_hz, found.radio.loss, found.radio.range_m) == (10, 0.1, 8)
    assert [each.sensors.drift_s for each in found.robots] == [5, 7]  # the alias does not spread the change


@pytest.mark.slow
def test_maps_are_found_beside_the_world_file() -> None:
    Path("site").mkdir()
    for name, width in (("a", 8), ("b", 10)):
        image = np.zeros((2 * 8 + 2, 2 * width + 2), dtype=np.uint8)
        image[1:-1, 1:-1] = 254
        Path(f"site/{name}.pgm").write_bytes(b"P5 %d %d 255\n" % image.shape[::-1] + image.tobytes())
        keys = "resolution: 0.5\norigin: [-4.5, -4.5, 0]\nnegate: 0\noccupied_thresh: 0.65\nfree_thresh: 0.2"
        Path(f"site/{name}.yaml").write_text(f"image: {name}.pgm\n{keys}")
    Path("site/world.yaml").write_text(WORLD.replace("bounds_m: [[-4, -4], [4, 4]]", "map: a.yaml"))
    found = scenarios("map=a.yaml,b.yaml", "map.tolerance_m=0.05", world="site/world.yaml")
    assert [np.max(each.bounds_m) for each in found] == pytest.approx([4.5, 6.5], abs=0.05)  # the image


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--set radio.loss=0,2", "pair.yaml with radio.loss=2: radio.loss is 2"),
        ("--set radio.los=0,0.1", "did you mean 'loss'"),
        ("--set radio.range_m=9,1", "pair.yaml with radio.range_m=1: "),
        ("--set robots[2].name=c", "robots is a list of 2 and has no entry 2"),
        ("--set robots.a.name=c", "robots is a list of 2 and has no entry a"),
        ("--set name.first=c", "name is 'pair' and has no key first"),
        ("--set radio..loss=0", "the key must be a path"),
        ("--set radio.loss", "must be given once, with all its values"),
        ("--set radio.loss=0 --set radio.loss=0.1", "must be given once"),
        ("--set radio.loss=", "must be a list of at least one"),
        ("--set radio.loss=[0", "--set radio.loss: while parsing"),
        (" ".join(f"--set k{key}=0,1,2,3,4,5,6,7,8,9" for key in range(9)), "1,000,000,000 combinations"),
        ("--out pair.yaml", "--out pair.yaml: file exists"),
    ],
)
def test_bad_settings_are_refused_before_any_run(
    arguments: str, message: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr("swarm_consensus.run.sweep._monitored_run")
    assert main(["sweep", "pair.yaml", "--jobs", "1", *arguments.split()]) == 2
    assert capsys.readouterr().err.count(message) == 1
    assert (Path("runs").exists(), Path("pair.yaml").read_text()) == (False, WORLD)


def test_a_table_has_no_formula() -> None:
    settings = {"description": '=1+1,"x"\n', "@key": " -a", "robots": [1], "x": -2}
    verdict = Verdict("pair", 0, (), {"settings": settings, "robots": 1, "arrival_s": {"a": None}})
    SweepTable(Path("table.csv")).add(0, verdict)
    (row,) = rows("table.csv")
    assert [row[key] for key in ("description", "'@key", "robots", "x")] == ['\'=1+1,"x"\n', "' -a", "[1]", "-2"]
    assert (row["metrics.robots"], row["arrival_s.a"]) == ("1", "")


@pytest.mark.slow
@pytest.mark.release
def test_a_sweep_over_the_number_of_robots_compares_their_deliveries(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")
    stops = [[{"at_m": [3, y], "stay_s": 8}] for y in (1, 3, 5)]
    world = depot(3, operators=[], duration_s=25, tasks=[{"name": f"t{i}", "stops": s} for i, s in enumerate(stops)])
    spawn = {"polygon_m": [[0.5, 0.5], [1.5, 0.5], [1.5, 5.5], [0.5, 5.5]], "spacing_m": 1.2}
    world["robots"] = [{"group": "bot", "vehicle": "cart", "count": 2, "spawn": spawn}]
    (tmp_path / "depot.yaml").write_text(json.dumps(world))
    assert main(f"sweep {tmp_path}/depot.yaml --robots 1,3 --seeds 0 --jobs 1 --out {tmp_path}/runs.csv".split()) == 0
    one, three = csv.DictReader((tmp_path / "runs.csv").read_text().splitlines())
    assert (one["robots"], three["robots"]) == ("1", "3")
    assert float(one["orders_per_hour"]) < float(three["orders_per_hour"]) == 3 * 3600 / 25
    assert re.search(r"orders per hour.*robots=3[^\n]* 3.0 [^\n]* 432 ", capsys.readouterr().out, re.DOTALL)
