"""A run that is stopped, killed or out of disk space leaves a folder that is complete or can be recovered."""

from __future__ import annotations

import errno
import os
import pickle
import pty
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from itertools import count
from pathlib import Path

import numpy as np
import pytest
from processes import processes_that_name
from rosbags.highlevel import AnyReader

from swarm_consensus import Options, Simulation, load_run, run_world
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.evaluation.appointed import FaultJudge
from swarm_consensus.evaluation.checkpoints import CHECKPOINTS, Checkpoints, last_checkpoint
from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.recovery import recover
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.folder import create_folder
from swarm_consensus.run.progress import ProgressLine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.block_file import BlockWriter

PAIR = {
    "file_version": 1,
    "name": "pair",
    "bounds_m": [[-5, -5], [5, 5]],
    "radio": {"range_m": 9},
    "robots": [{"name": name, "vehicle": "rover", "position_m": [x, 0]} for name, x in (("a", -3), ("b", 3))],
    "mission": {"behaviour": "rendezvous", "goal_m": [0, 4]},
    "battery": {"capacity_j": 1000},
    "expect": {"contacts": 0, "arrived_within_m": 0.5},
    "duration_s": 7,
}
BATCH = 40  # ticks between two checkpoints in these tests


class CrashError(Exception):
    """Ends a run without letting it finish its folder."""


@pytest.fixture(autouse=True)
def frequent_checkpoints_without_a_report(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {"CHECKPOINT_TICKS": 1, "CHECKPOINT_S": np.inf, "_SHARE": np.inf}.items():
        monkeypatch.setattr(f"swarm_consensus.run.run_record.{name}", value)
    monkeypatch.setattr("swarm_consensus.run.run_record.write_report", lambda *_: None)  # plotting takes seconds


def at_tick(monkeypatch: pytest.MonkeyPatch, tick: int, action: Callable[[], object]) -> None:
    def record(_: ProgressLine, record: TickRecord) -> None:
        if record.tick == tick:
            action()

    monkeypatch.setattr(ProgressLine, "record", record)


def crash() -> None:
    raise CrashError


@pytest.fixture
def crashed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder with checkpoints after 0, 40, 80 and 120 ticks."""
    at_tick(monkeypatch, 130, crash)
    with pytest.raises(CrashError):
        run_world(Options(PAIR, out=tmp_path / "crashed"))
    return tmp_path / "crashed"


def stepped(ticks: int, world: object = PAIR) -> Simulation:
    simulation = Simulation(world)
    for _ in range(ticks):
        simulation.step()
    return simulation


def recorded_ticks(folder: Path) -> int:
    with AnyReader([folder]) as reader:
        return sum(connection.topic == "/clock" for connection, _, _ in reader.messages())


def contents(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.mark.slow
def test_a_recovered_run_equals_one_that_was_evaluated_at_its_last_checkpoint(crashed: Path) -> None:
    found, expected = load_run(crashed), stepped(3 * BATCH)
    np.testing.assert_equal(dict(found.series), expected.series())
    assert found.verdict.expectations == expected.verdict().expectations
    assert found.verdict.metrics["trajectory_sha256"] == expected.verdict().metrics["trajectory_sha256"]
    assert found.verdict.metrics["cut_short"]
    assert not found.verdict.complete
    assert "recovered up to 6.00 s" in found.verdict.notes[-1]
    assert recorded_ticks(crashed) >= 3 * BATCH
    assert not (crashed / CHECKPOINTS).exists()


@pytest.mark.release
def test_checkpoints_do_not_change_the_result_of_a_run(tmp_path: Path) -> None:
    found = run_world(Options("pallet", duration=2.5, out=tmp_path))  # its map is sampled when a result is asked for
    expected = Simulation("pallet", duration=2.5)
    verdict = expected.run()
    np.testing.assert_equal(dict(found.series), expected.series())
    for metrics in (found.verdict.metrics, verdict.metrics):
        del metrics["wall_s"], metrics["real_time_factor"]
    assert found.verdict == verdict
    assert {path.name for path in tmp_path.iterdir()} - {"facts"} == {
        *("world.yaml", "log.txt", "verdict.json", "series.npz", "recording.mcap", "metadata.yaml"),
        *("map.yaml", "map.pgm"),
    }


@pytest.mark.slow
@pytest.mark.parametrize("damage", ["truncated", "altered"])
def test_damaged_checkpoints_give_an_earlier_one_or_a_sentence(crashed: Path, damage: str) -> None:
    whole, paths = (crashed / CHECKPOINTS).read_bytes(), stepped(3 * BATCH).series()["path"]
    found = []
    for offset in [*range(0, 40, 3), *range(40, len(whole), len(whole) // 60), len(whole) - 1]:
        rest = b"" if damage == "truncated" else bytes([whole[offset] ^ 0xFF]) + whole[offset + 1 :]
        (crashed / CHECKPOINTS).write_bytes(whole[:offset] + rest)
        try:
            with last_checkpoint(crashed) as (verdict, series):
                found.append(verdict.metrics["ticks"])
                assert series["path"].file.read() == paths[: found[-1]].tobytes()
                assert series["charge"].shape == (found[-1], 2)
        except SwarmError:
            assert not found
    assert found == sorted(found)
    assert set(found) == {0, BATCH, 2 * BATCH}


@pytest.mark.release
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_process_killed_at_any_step_of_writing_the_final_files_loses_nothing(crashed: Path, tmp_path: Path) -> None:
    expected = load_run(shutil.copytree(crashed, tmp_path / "undisturbed"))
    for step in count():
        folder = shutil.copytree(crashed, tmp_path / f"step-{step}")
        if not (child := os.fork()):
            recover_until_killed(folder, step)
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        found = load_run(folder)
        assert found.verdict == expected.verdict
        np.testing.assert_equal(dict(found.series), dict(expected.series))
        assert recorded_ticks(folder) == recorded_ticks(expected.folder)
        assert contents(folder).keys() == contents(expected.folder).keys()
        if status != -signal.SIGKILL:
            break
    assert status == 0
    assert step >= 8  # four files are opened, three are renamed and one is deleted


def recover_until_killed(folder: Path, step: int) -> None:
    steps = count()

    def before(event: str, arguments: tuple) -> None:
        if event in ("open", "os.rename", "os.remove") and f"{folder}/" in str(arguments[0]) and next(steps) == step:
            os.kill(os.getpid(), signal.SIGKILL)

    try:
        sys.addaudithook(before)
        recover(folder)
        os._exit(0)
    finally:
        os._exit(1)


@pytest.mark.slow
def test_a_run_that_goes_on_is_neither_recovered_nor_overwritten(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def disturb() -> None:
        before = contents(tmp_path)
        assert main(["report", str(tmp_path)]) == 2
        with pytest.raises(InputError, match="still going on"):
            create_folder(tmp_path, "pair", 0, overwrite=True)
        assert contents(tmp_path) == before

    at_tick(monkeypatch, 50, disturb)
    assert run_world(Options(PAIR, out=tmp_path)).verdict.complete
    assert "the run is still going on" in capsys.readouterr().err


@pytest.mark.slow
def test_a_killed_run_can_be_overwritten(crashed: Path) -> None:
    assert not any(create_folder(crashed, "pair", 0, overwrite=True).iterdir())


@pytest.mark.slow
def test_a_full_disk_gives_a_sentence_and_the_run_can_be_recovered(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    with monkeypatch.context() as full:
        at_tick(full, 50, lambda: full.setattr(BlockWriter, "write", refuse))
        with pytest.raises(SwarmError, match=r"is full.*free space, then 'swarm report .*' recovers"):
            run_world(Options(PAIR, out=tmp_path))
    assert len(load_run(tmp_path).series["time"]) == BATCH


@pytest.mark.slow
def test_an_evaluator_that_works_only_at_the_end_does_not_stop_the_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen: list[int] = []
    monkeypatch.setattr(FaultJudge, "look", lambda _, record: seen.append(record.tick))
    monkeypatch.setattr(FaultJudge, "metrics", lambda _: {"hundredth": seen[99]})
    result = run_world(Options(PAIR, out=tmp_path))
    assert result.verdict.metrics["hundredth"] == 99
    assert len(pickle.loads(pickle.dumps(result)).series["time"]) == 140
    assert "no checkpoint at 2.00 s: an evaluator raised IndexError" in (tmp_path / "log.txt").read_text()


def test_plain_arrays_may_grow_change_and_shrink_and_only_their_changes_are_stored(tmp_path: Path) -> None:
    checkpoints, verdict, column = Checkpoints(tmp_path), Verdict("pair", 0, (), {}), Column()
    noise = np.random.default_rng(0).random(200_000)  # several blocks
    fields = np.array([(1, 2.5)], dtype=[("robot", int), ("time", float)])
    for values in (noise[:-5], noise, noise[:3] + 1.0, np.zeros((0, 2)), np.array("text"), fields):
        column.append(len(column))
        checkpoints.write(verdict, {"plain": values, "column": column, "again": column})
        with last_checkpoint(tmp_path) as (_, series):
            plain = series["plain"]
            assert (plain.dtype, plain.shape, plain.file.read()) == (values.dtype, values.shape, values.tobytes())
            assert np.concatenate([*series["again"].pieces()]).tolist() == [*range(len(column))]
    checkpoints.close()
    assert (tmp_path / CHECKPOINTS).stat().st_size < 1.1 * noise.nbytes
    with pytest.raises(SwarmError, match="keep a running result"):
        np.array(column)


@pytest.mark.slow
def test_checkpoints_of_a_later_version_are_refused_and_kept(crashed: Path) -> None:
    path = crashed / CHECKPOINTS
    path.write_bytes(path.read_bytes().replace(b"checkpoints 1\n", b"checkpoints 2\n", 1))
    with pytest.raises(SwarmError, match="format version 2"):
        load_run(crashed)
    assert path.exists()


# --- signals


@pytest.fixture
def default_signals() -> Iterator[None]:
    before = {number: signal.signal(number, signal.SIG_DFL) for number in (signal.SIGTERM, signal.SIGHUP)}
    yield
    assert [signal.signal(*each) for each in before.items()] == [signal.SIG_DFL] * 2


@pytest.mark.usefixtures("default_signals")
@pytest.mark.parametrize("pace", ["fast", "realtime"])
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP], ids=["SIGTERM", "SIGHUP"])
def test_a_stop_signal_ends_the_run_after_its_tick_even_if_it_is_repeated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int, pace: str
) -> None:
    def send(*_: object) -> None:
        signal.raise_signal(number)
        signal.raise_signal(number)

    at_tick(monkeypatch, 2, send)
    monkeypatch.setattr("swarm_consensus.evaluation.video.Film.finish", send)
    with pytest.raises(KeyboardInterrupt):
        run_world(Options(PAIR, out=tmp_path, pace=pace))
    assert not (tmp_path / CHECKPOINTS).exists()
    assert load_run(tmp_path).verdict.notes[-1] == "interrupted at 0.15 s of 7 s"
    assert recorded_ticks(tmp_path) == 3


@pytest.mark.usefixtures("default_signals")
def test_a_run_under_nohup_survives_its_terminal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    at_tick(monkeypatch, 2, lambda: signal.raise_signal(signal.SIGHUP))
    assert run_world(Options(PAIR, duration=0.5, out=tmp_path)).verdict.complete
    signal.signal(signal.SIGHUP, signal.SIG_DFL)


# --- whole processes

LONG_RUN = (sys.executable, "-m", "swarm_consensus.cli", "run", "swap", "--physics", "kinematic", "--duration", "3600")


@pytest.mark.release
def test_swarm_report_recovers_a_process_that_was_killed(tmp_path: Path) -> None:
    command = [*LONG_RUN, "--transport", "memory", "--out", str(tmp_path)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        try:
            assert any(line.startswith(" 70.0 of") for line in process.stdout)
        finally:
            process.kill()
    assert main(["report", str(tmp_path)]) == 0
    assert "The run was cut short." in (tmp_path / "report.html").read_text()
    result = load_run(tmp_path)
    assert recorded_ticks(tmp_path) >= len(result.series["time"]) == result.verdict.metrics["ticks"] >= BATCH


@pytest.mark.release
@pytest.mark.parametrize("transport", ["memory", pytest.param("dds", marks=pytest.mark.dds)])
def test_closing_the_terminal_leaves_a_complete_folder_and_no_process(tmp_path: Path, transport: str) -> None:
    if transport == "dds":
        pytest.importorskip("rclpy")
    ours, theirs = pty.openpty()
    command = ["setsid", "--ctty", *LONG_RUN, "--transport", transport, "--out", str(tmp_path)]
    with subprocess.Popen(
        command, stdin=theirs, stdout=theirs, stderr=theirs, env=os.environ | {"TERM": "xterm"}
    ) as run:
        os.close(theirs)
        shown = b""
        try:
            while b"of 3600 s" not in shown:
                shown += os.read(ours, 4096)
        finally:
            os.close(ours)
    assert run.returncode == 130
    assert (tmp_path / "report.html").exists()
    assert not (tmp_path / CHECKPOINTS).exists()
    assert load_run(tmp_path).verdict.notes[-1].startswith("interrupted at")
    assert not processes_that_name(str(tmp_path))


def test_checkpoints_of_an_array_whose_last_rows_change_grow_linearly(tmp_path: Path) -> None:
    checkpoints, verdict, spans = Checkpoints(tmp_path), Verdict("pair", 0, (), {}), np.zeros((0, 5))
    for added in np.random.default_rng(0).random((100, 50, 5)):
        spans[-1:] += 1.0  # a span that is still open
        spans = np.concatenate((spans, added))
        checkpoints.write(verdict, {"spans": spans})
    checkpoints.close()
    assert (tmp_path / CHECKPOINTS).stat().st_size < 2 * spans.nbytes  # storing it again each time takes 50 times
    with last_checkpoint(tmp_path) as (_, series):
        assert series["spans"].file.read() == spans.tobytes()
