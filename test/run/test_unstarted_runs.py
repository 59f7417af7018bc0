"""A run that ends before its first tick leaves either nothing or a complete run folder."""

from __future__ import annotations

import importlib.util
import io
import signal
from pathlib import Path

import pytest
from rich.console import Console

from swarm_consensus.errors import SwarmError
from swarm_consensus.evaluation.recorder import Recorder
from swarm_consensus.evaluation.report import write_report
from swarm_consensus.evaluation.verdict import from_json
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.simulation.record import TickRecord

WORLDS = Path(__file__).parents[2] / "worlds"
SWAP = WORLDS / "swap.yaml"


def test_without_ros_dds_is_refused_before_anything_is_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found = importlib.util.find_spec
    monkeypatch.setattr(importlib.util, "find_spec", lambda name: None if name == "rclpy" else found(name))
    with pytest.raises(SwarmError, match=r"rclpy not found.*pip install '\.\[ros\]'.*--transport memory"):
        run(Options(world=SWAP, transport="dds", out=tmp_path / "out"))
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize("end", [KeyboardInterrupt(), SwarmError("no robot answered")], ids=["Ctrl-C", "aborted"])
@pytest.mark.parametrize("world", ["swap", "policy", "docks", "commanded"])
def test_a_run_that_ends_before_its_first_tick_leaves_a_whole_folder(
    tmp_path: Path, world: str, end: BaseException
) -> None:
    def drive(*_: object) -> tuple[str, ...]:
        raise end

    with pytest.raises(type(end)):
        run(Options(world=WORLDS / f"{world}.yaml", out=tmp_path), drive=drive)
    verdict = from_json((tmp_path / "verdict.json").read_bytes())
    assert not verdict.held
    assert any("at 0.00 s of" in note for note in verdict.notes)
    assert (tmp_path / "recording.mcap").stat().st_size > 0
    assert "No tick was recorded" in write_report(tmp_path).read_text()


@pytest.mark.release
def test_ctrl_c_lets_observers_finish_the_tick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    keep = Recorder.record

    def interrupted(recorder: Recorder, record: TickRecord) -> None:
        if record.tick == 5:
            signal.raise_signal(signal.SIGINT)
        keep(recorder, record)

    monkeypatch.setattr(Recorder, "record", interrupted)
    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores SIGINT
    told = io.StringIO()
    with pytest.raises(KeyboardInterrupt):
        run(Options(world=WORLDS / "thermometer.yaml", physics="kinematic", out=tmp_path), Console(file=told))
    first, *_, last = told.getvalue().splitlines()
    assert first == "Stopped at 0.30 s: writing the run folder…"  # at once
    assert last == f"Run folder: {tmp_path}"
    signal.signal(signal.SIGINT, before)
    assert "at 0.30 s of" in from_json((tmp_path / "verdict.json").read_bytes()).notes[0]
