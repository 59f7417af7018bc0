"""``swarm report`` on flight records, against the ground truth of the simulation that wrote them."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from recorded_swarm import RecordedSwarm
from rosbags.highlevel import AnyReader

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.replay import replay
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.flight_record.debrief import report, sorties
from swarm_consensus.flight_record.debrief.sorties import find_sorties, select
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import Run
from swarm_consensus.systems.tasks.public import ExecutorAnswer, TaskExecutor

RATE = 10
NOON = 1_780_228_800  # s, 2026-05-31 12:00:00 UTC
NOISE = 0.08  # m: the odometry's noise, and an extrapolation of 0.25 s at most
WORLD: dict[str, Any] = {
    "file_version": 1,
    "name": "yard",
    "bounds_m": [[-9, -9], [9, 9]],
    "radio": {"range_m": 12},
    "control": {"rate_hz": RATE},
    "robots": [
        {"name": name, "vehicle": "rover", "position_m": [-6, y]} for name, y in (("a", -2), ("b", 0), ("c", 2))
    ],
    "mission": {"behaviour": "go_to", "goals_m": {"a": [7, -2], "b": [7, 0], "c": [7, 2]}},
    "expect": {"contacts": 0, "min_separation_m": 1.0, "connected": True, "inside_fence": True},
    "duration_s": 60,
}
Script = Mapping[int, Callable[[TickLoop], object]]


def fly(folder: Path, ticks: int, script: Script | None = None, start: int = NOON, **changes: Any) -> np.ndarray:
    """Record a simulation whose clock starts at a time in s, and return the true positions, (ticks, n, 3)."""
    options = Options(world=WORLD | changes, physics="kinematic")
    engine, path = make_engine(options, resolve(options)), []
    engine.tick = start * RATE
    with RecordedSwarm(engine, folder) as make:
        loop = TickLoop(engine, make_agent=make)
        for tick in range(ticks):
            if script and tick in script:
                script[tick](loop)
            loop.step()
            path.append(engine.truth.position)
    return np.array(path)


def order(word: str) -> Callable[[TickLoop], object]:
    return lambda loop: [agent.order(word) for agent in loop.agents]


def sorties_in(*paths: Path) -> list[sorties.RecordedSortie]:
    return find_sorties(read_sessions(*paths)[0])


def events(run: Run) -> list[tuple[float, str]]:
    return [(round(event.time, 1), event.what) for event in run.verdict.events]


@dataclass(frozen=True)
class RecordedDay:
    folder: Path
    truth: np.ndarray


@pytest.fixture(scope="module")
def day(tmp_path_factory: pytest.TempPathFactory) -> RecordedDay:
    """Three rovers drive for 12 s; c is without power from 4 to 7 s, and a is halted at 9 s."""
    folder = tmp_path_factory.mktemp("records")
    script: Script = {
        40: lambda loop: loop.engine.switch_off(2),
        70: lambda loop: loop.engine.switch_on(2),
        90: lambda loop: loop.agents[0].order("halt"),
    }
    return RecordedDay(folder, fly(folder, 120, script))


@pytest.fixture
def debrief(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., Run]:
    """Write the run folder of the latest sortie, without the plots, which take most of the time."""
    monkeypatch.setattr(report, "write_report", lambda _: None)
    return lambda *paths: report.write_debrief(select(sorties_in(*paths)), tmp_path / "out")


@pytest.mark.release
def test_the_command_writes_a_run_folder_that_is_labelled_everywhere(
    day: RecordedDay, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def stored() -> dict[Path, bytes | None]:
        return {path: path.read_bytes() if path.is_file() else None for path in day.folder.rglob("*")}

    before = stored()
    monkeypatch.chdir(tmp_path)
    assert main(["report", str(day.folder)]) == 0
    assert stored() == before
    folder = tmp_path / "runs" / "yard-2026-05-31-120000"
    assert "the robots' own estimates" in capsys.readouterr().out
    verdict = json.loads((folder / "verdict.json").read_text())
    assert verdict["label"] == replay(*read_run(folder))["label"] == "the robots' own estimates"
    assert (verdict["held"], verdict["metrics"]["contacts"], verdict["metrics"]["frames"]) == (False, None, None)
    marks = {each["name"]: (each["measured"], each["held"]) for each in verdict["expectations"]}
    assert marks.pop("contacts") == (False, False)
    assert marks == dict.fromkeys(("connected", "min_separation_m", "inside_fence"), (True, True))
    page = (folder / "report.html").read_text()
    assert "<h1>yard, 2026-05-31 12:00:00 UTC: the robots&#x27; own estimates</h1>" in page
    assert "<td>contacts<td>not measured" in page
    assert not any(text in page for text in (", true", "% loss", "Every expectation held", "seed 0"))
    with AnyReader([folder]) as reader:
        counts = {each.topic: each.msgcount for each in reader.connections}
        assert reader.start_time == NOON * 10**9
    assert not any("truth" in topic for topic in counts)
    assert [counts[f"/{name}/{topic}"] for name in "ac" for topic in ("odom", "cmd_vel")] == [120, 120, 90, 90]


@pytest.mark.slow
def test_the_paths_and_events_are_those_of_the_simulation(
    day: RecordedDay, debrief: Callable[..., Run], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(report, "CHECKPOINT_TICKS", 50)
    run = debrief(day.folder)
    assert np.linalg.norm(day.truth[-1] - day.truth[0], axis=1).min() > 10 * NOISE
    np.testing.assert_allclose(run.series["path"][:40], day.truth[:40], atol=NOISE)
    np.testing.assert_allclose(run.series["path"][70:], day.truth[70:], atol=NOISE)
    assert run.verdict.metrics["min_separation_m"] == pytest.approx(2.0, abs=2 * NOISE)
    assert np.flatnonzero(np.isnan(run.series["goal"][:, 2])).tolist() == list(range(45, 70))  # after 0.5 s
    expected = [
        (3.9, "c: its record ends without a shutdown"),
        (7.0, "c: its node starts"),
        (8.9, "a: local order halt"),
    ]
    assert set(expected) <= set(events(run))
    assert any(time == 9.0 and what.startswith("a stops: halted") for time, what in events(run))
    assert all(each.detail.endswith("at times without c") for each in run.verdict.expectations if each.measured)
    assert not any("failed" in what or "splits" in what for _, what in events(run))


@pytest.mark.slow
def test_a_robot_without_a_record_is_shown_from_its_frames(day: RecordedDay, debrief: Callable[..., Run]) -> None:
    run = debrief(day.folder / "a.flights", day.folder / "c.flights")
    assert any(note.startswith("No record of b: shown at the setpoints") for note in run.verdict.notes)
    assert run.verdict.metrics["recorded_share"]["b"] == 0.0
    assert np.isnan(run.series["path"][0, 1]).all()
    np.testing.assert_allclose(run.series["path"][5:, 1], day.truth[5:, 1], atol=0.4)  # the setpoint is ahead
    assert not any("packet loss" in what for _, what in events(run))


@pytest.mark.slow
def test_an_added_robot_counts_and_an_absent_one_is_named(tmp_path: Path, debrief: Callable[..., Run]) -> None:
    control = {"rate_hz": RATE, "starts": "anywhere"}
    added = [
        {"name": name, "vehicle": "rover", "position_m": [-6, y], "added": True} for name, y in (("d", 4), ("e", 6))
    ]
    fly(tmp_path / "old", 20, control=control)
    script = {0: lambda loop: loop.engine.switch_off(4)}
    fly(tmp_path / "new", 20, script, control=control, robots=WORLD["robots"] + added)
    run = debrief(tmp_path / "new" / "d.flights", tmp_path / "old")
    assert run.series["names"].tolist() == list("abcde")
    assert np.isfinite(run.series["path"][-1, :, 0]).tolist() == [True] * 4 + [False]
    assert "No record of e, and no frame either: left out of every result." in run.verdict.notes
    assert all(each.detail.endswith("without e") for each in run.verdict.expectations if each.measured)


@pytest.mark.slow
def test_a_damaged_record_is_used_up_to_the_damage(
    day: RecordedDay, tmp_path: Path, debrief: Callable[..., Run]
) -> None:
    shutil.copytree(day.folder, tmp_path / "copy")
    (segment,) = (tmp_path / "copy" / "b.flights").rglob("*.flight")
    segment.write_bytes(segment.read_bytes()[: segment.stat().st_size // 2])
    run = debrief(tmp_path / "copy")
    assert any(note.startswith("The record of b has a gap") and segment.name in note for note in run.verdict.notes)
    assert 0.2 < run.verdict.metrics["recorded_share"]["b"] < 0.6
    assert np.isfinite(run.series["goal"][:, 1]).all()  # its frames take over without an interruption


@pytest.mark.release
def test_a_rotated_record_has_a_gap_that_frames_fill(tmp_path: Path, debrief: Callable[..., Run]) -> None:
    options = Options(world=WORLD, physics="kinematic")
    engine = make_engine(options, resolve(options))
    with (
        RecordedSwarm(engine, tmp_path / "records", bound=160_000) as small,
        RecordedSwarm(engine, tmp_path / "records") as large,
    ):
        loop = TickLoop(engine, make_agent=lambda config, **parts: (large if config.index else small)(config, **parts))
        for _ in range(550):
            loop.step()
    run = debrief(tmp_path / "records")
    assert any(note.startswith("The record of a has a gap") for note in run.verdict.notes)
    assert 0.1 < run.verdict.metrics["recorded_share"]["a"] < 0.9
    assert np.isfinite(run.series["goal"]).all()


@pytest.mark.slow
def test_a_robot_that_never_had_a_position_gets_a_report(tmp_path: Path) -> None:
    options = Options(world=WORLD | {"control": {"rate_hz": RATE, "starts": "anywhere"}}, physics="kinematic")
    engine = make_engine(options, resolve(options))
    with RecordedSwarm(engine, tmp_path / "records") as make:
        TickLoop(engine, make_agent=make).agents[0].tick(TickInput(NOON * RATE, None, ()))
    verdict = report.write_debrief(select(sorties_in(tmp_path / "records")), tmp_path / "out").verdict
    assert {each.mark(True) for each in verdict.expectations} == {"not measured"}
    assert any("booting" in event.what for event in verdict.events)


@pytest.mark.slow
@pytest.mark.release
def test_the_report_names_the_dead_robot_that_has_delayed_an_order(tmp_path: Path) -> None:
    """b fails in the only door, and returns after 25 s. Its own record is not needed."""
    walls = [
        {"polygon_m": [[-3.2, 0.6 * side], [-3, 0.6 * side], [-3, 9 * side], [-3.2, 9 * side]]} for side in (1, -1)
    ]
    robots = [*WORLD["robots"][::2], {"name": "b", "vehicle": "rover", "position_m": [-3.1, 0]}]
    stops = [{"at_m": [-5, -1], "action": "load"}, {"at_m": [-1, -1], "action": "unload"}]
    tasks = [{"name": "<b>late", "robots": ["a"], "stops": stops}]
    script: Script = {40: lambda loop: loop.engine.switch_off(2), 290: lambda loop: loop.engine.switch_on(2)}
    changes = {"obstacles": walls, "robots": robots, "tasks": tasks, "mission": {"behaviour": "tasks"}, "agreement": {}}
    fly(tmp_path / "records", 550, script, **changes, expect={})
    own = [path for path in (tmp_path / "records").iterdir() if not path.name.startswith("b")]
    run = report.write_debrief(select(sorties_in(*own)), tmp_path / "out")
    (late,) = run.verdict.metrics["slowest_orders"]
    cause, seconds = next(iter(late["held_up_by"].items()))
    assert (late["state"], cause, 8 < seconds < 25) == ("done", "b, which was silent", True), late
    assert run.verdict.metrics["lead_time_median_s"] == late["lead_s"] > 25
    page = (tmp_path / "out" / "report.html").read_text()
    assert ("&lt;b&gt;late" in page, "b, which was silent" in page, "polarisation</figcaption>" in page) == (
        True,
        True,
        False,
    )


def test_a_failed_holder_delays_an_order_only_until_its_lease_ends(tmp_path: Path, debrief: Callable[..., Run]) -> None:
    tasks = [{"name": name, "robots": [name], "stops": [{"at_m": [7, y]}]} for name, y in (("a", -2), ("c", 2))]
    script: Script = {70: lambda loop: loop.engine.switch_off(0)}
    fly(tmp_path / "records", 250, script, tasks=tasks, mission={"behaviour": "tasks"}, agreement={}, expect={})
    far = next(e for e in debrief(tmp_path / "records").verdict.metrics["slowest_orders"] if e["name"] == "a")
    assert (far["state"], far["held_up_by"], far["queued_s"] > 7) == (
        "open",
        {"a, which held it and was off": 9.0},
        True,
    )


@pytest.mark.slow
def test_the_endings_of_tasks_and_the_executors_reasons_are_reported(
    tmp_path: Path, debrief: Callable[..., Run]
) -> None:
    def jam(loop: TickLoop) -> None:
        executor = next(each for each in loop.engine.devices if isinstance(each, TaskExecutor))
        executor.callback = lambda asked: ExecutorAnswer(**answers[asked.task])

    answers = {"a": {"error": "conveyor jammed", "fault": "task"}, "b": {"error": "busy", "fault": "station"}, "c": {}}
    places = {"a": [-5.5, -2], "b": [-5.5, 0], "c": [-5.5, 2]}
    tasks = [{"name": name, "robots": [name], "stops": [{"at_m": at, "action": "scan"}]} for name, at in places.items()]
    fly(tmp_path / "records", 120, {0: jam}, tasks=tasks, mission={"behaviour": "tasks"}, agreement={}, expect={})
    run = debrief(tmp_path / "records")
    failure, retry = "task a has failed: 'scan' has failed on a: conveyor jammed", "b: 'scan' of b has failed: busy"
    told = [what for _, what in events(run)]
    assert (told.count(failure), told.count("task c is done by c"), retry in told) == (1, 1, True)
    assert {failure, retry} <= set(run.verdict.notes)
    assert (run.verdict.metrics["tasks_done"], run.verdict.metrics["tasks_failed"]) == (1, 1)


def test_a_violation_in_the_estimates_fails(tmp_path: Path, debrief: Callable[..., Run]) -> None:
    def carry(loop: TickLoop) -> None:
        loop.engine.world.carry(0, -6.0, -0.7, 0.0)

    fly(tmp_path / "records", 10, {0: order("halt"), 5: carry})
    verdict = debrief(tmp_path / "records").verdict
    (separation,) = [each for each in verdict.expectations if each.name == "min_separation_m"]
    assert (separation.mark(True), separation.detail[:22]) == ("FAILED", "first at 0.50 s, a - b")
    assert str(verdict).splitlines()[0].endswith("own estimates: FAILED")


@pytest.mark.release
def test_flights_and_orders_of_drones_are_reported(tmp_path: Path, debrief: Callable[..., Run]) -> None:
    commands = [(1, "bob", "disarm"), (4, "ada", "arm"), (16, "ada", "land")]
    world = {
        "robots": [{"name": f"d{x}", "vehicle": "copter", "position_m": [5 * x - 5, 0, 2]} for x in range(3)],
        "mission": {"behaviour": "go_to", "goals_m": {f"d{x}": [5 * x - 5, 0, 2] for x in range(3)}},
        "armed": False,
        "control": {"rate_hz": RATE, "margin_m": 0.2},
        "sortie": {"autopilot": "ardupilot"},
        "altitude_m": [1, 8],
        "vehicles": {"copter": {"kind": "multirotor", "like": "copter_450"}},
        "agreement": {},
        "security": {"seal": "identity"},
        "operators": [{"name": "ada", "role": "administrator"}, {"name": "bob", "role": "operator"}],
        "commands": [{"at_s": at, "operator": who, "order": what, "heard_by": ["d0"]} for at, who, what in commands],
        "pedestrians": [{"path_m": [[8, -8], [8, 8]], "speed_m_s": 1.0}],
        "expect": {"landed": True, "flights_at_least": 1, "inside_fence": True},
    }
    fly(tmp_path / "records", 280, start=0, **world)
    run = debrief(tmp_path / "records")
    assert run.verdict.held, str(run.verdict)
    told = " | ".join(what for _, what in events(run))
    assert all(text in told for text in ("bob is denied 'disarm'", "ada orders land", "d1 enters landing"))
    shown = replay(*read_run(run.folder))
    assert "land" in [each["action"] for _, orders in shown["in_force"] for each in orders]
    assert np.nanmin(run.series["charge"]) == pytest.approx(min(run.verdict.metrics["lowest_charge"].values()))
    assert "people" not in shown  # only the simulation has them


@pytest.mark.slow
def test_sorties_are_split_at_pauses_and_selected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sorties, "PAUSE_S", 5)
    monkeypatch.setattr(sorties, "MARGIN_S", 1)
    fly(tmp_path / "morning", 140, {0: order("halt"), 20: order("resume"), 35: order("halt"), 110: order("resume")})
    fly(tmp_path / "evening", 5, {0: order("halt")}, start=NOON + 6 * 3600)
    found = sorties_in(tmp_path)
    assert [(each.start[11:19], each.has_motion) for each in found] == [
        ("12:00:01", True),
        ("12:00:10", True),
        ("18:00:00", False),
    ]
    assert (select(found), select(found, 3)) == (found[1], found[2])
    for begin in ("12:00:02", "2026-05-31T14:00:02+02:00", "2026-05-31 12:00:02 UTC", str(NOON + 2)):
        part = select(found, None, begin, "12:00:12")
        assert (part.first, part.last) == ((NOON + 2) * RATE, (NOON + 12) * RATE)
    assert select(found, None, "17:00").first == found[2].first
    for arguments, text in (
        ((4,), "must be 1 to 3"),
        ((None, "19:00"), "nothing was"),
        ((1, "noon"), "must be a time"),
    ):
        with pytest.raises(InputError, match=text):
            select(found, *arguments)


def test_robots_that_hold_their_positions_are_idle(tmp_path: Path) -> None:
    goals = {"a": [-6, -2], "b": [-6, 0], "c": [-6, 2]}
    fly(tmp_path, 50, mission={"behaviour": "go_to", "goals_m": goals})
    (session, *_), _ = read_sessions(tmp_path)
    assert any(tick.command and tick.command.linear.any() for tick in session.ticks())  # against the odometry's noise
    assert [each.has_motion for each in sorties_in(tmp_path)] == [False]


def test_runs_on_a_clock_that_starts_again_are_not_mixed(tmp_path: Path) -> None:
    fly(tmp_path / "first", 20, start=0)
    fly(tmp_path / "second", 10, start=0)
    assert [each.duration for each in sorties_in(tmp_path)] == [2.0, 1.0]


def test_other_swarms_and_unreadable_files_are_listed(
    day: RecordedDay, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    fly(tmp_path / "other", 10, start=NOON + 5, bounds_m=[[-20, -20], [20, 20]])
    (tmp_path / "broken.flight").write_bytes(b"junk")
    paths = [day.folder, tmp_path / "other" / "a.flights", tmp_path / "broken.flight"]
    found = sorties_in(*paths)
    assert [each.robots for each in found] == [["a", "b", "c"], ["a"]]
    assert select(found) is found[0]  # the other starts later, but has fewer robots
    assert main(["report", "--list", *map(str, paths)]) == 0
    assert "broken.flight: not a flight record" in capsys.readouterr().out
    assert main(["report", str(tmp_path / "broken.flight")]) == main(["report", "--list", str(tmp_path / "no")]) == 2


@pytest.mark.release
def test_a_robot_that_is_apart_by_agreement_is_no_split_and_is_due_on_the_clock_of_the_sortie(
    tmp_path: Path, debrief: Callable[..., Run]
) -> None:
    mission = {"behaviour": "go_to", "goals_m": {"a": [-6, -2], "b": [-6, 0], "c": [-6, 4]}}
    parts = {"agreement": {}, "control": {"rate_hz": RATE, "apart_s": 20}, "radio": {"range_m": 3}}
    fly(tmp_path / "records", 120, mission=mission, **parts)
    run = debrief(tmp_path / "records")
    assert {"connected", "territories"} <= {each.name for each in run.verdict.expectations if each.held}
    assert run.verdict.metrics["out_of_contact_max_s"] > 0.0
    ((left, what),) = [each for each in events(run) if each[1].startswith("c leaves by agreement")]
    assert left < float(what.split()[-2]) <= left + 20.0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "differ"),
    [({"floor_plan": "/opt/fleet/b/floor_plan.yaml"}, False), ({"expect": {"contacts": 1}}, True)],
    ids=["the folder", "a setting"],
)
def test_world_files_differ_by_their_settings_and_not_by_their_folders(
    tmp_path: Path, debrief: Callable[..., Run], changes: dict[str, Any], differ: bool
) -> None:
    usual = {"floor_plan": "/opt/fleet/a/floor_plan.yaml"}
    fly(tmp_path / "one", 3, **usual)
    fly(tmp_path / "other", 3, **usual | changes)
    debrief(tmp_path / "one" / "a.flights", tmp_path / "other" / "b.flights")
    assert ("world files differ" in (tmp_path / "out" / "verdict.json").read_text()) == differ
