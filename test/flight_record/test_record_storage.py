"""Records stay within their bound and keep what matters, and no state of the disk reaches the tick."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import threading
from itertools import groupby
from pathlib import Path

import numpy as np
import pytest
from small_world import small_world

from swarm_consensus.flight_record.folder import BRIEF_S, RESERVE, RecordFolder
from swarm_consensus.flight_record.reader import RecordGap, read_sessions
from swarm_consensus.flight_record.recorded_agent import RecordedAgent
from swarm_consensus.flight_record.recorder import FlightRecorder
from swarm_consensus.flight_record.replay import replay
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

BOUND = 2_000_000
NOISE = np.random.default_rng(0).bytes(30_000)  # it does not compress


def session(path: Path, size: int, seconds: float = 1000.0, clean: bool = False, raised: bool = False) -> None:
    """Write a session of about `size` bytes, and check the bound after each block."""
    folder, blocks = RecordFolder(path, BOUND), size // len(NOISE)
    for number in range(blocks):
        folder.write(b"header", NOISE, seconds * number / blocks)
        assert sum(file.stat().st_size for file in path.rglob("*.flight")) <= BOUND
    folder.end(clean, raised)


def kept(path: Path) -> dict[int, list[int]]:
    return {int(each.name): sorted(int(file.stem) for file in each.glob("*.flight")) for each in sorted(path.iterdir())}


def agent_for(recorder: FlightRecorder) -> RecordedAgent:
    text = json.dumps(small_world())
    scenario = parse(text, "small")
    return RecordedAgent(
        agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0], sink=recorder, world=text
    )


def run(agent: RecordedAgent, first: int, last: int) -> None:
    for tick in range(first, last):
        agent.tick(TickInput(tick, None, (NOISE,)))


@pytest.mark.slow
def test_old_sessions_go_first(tmp_path: Path) -> None:
    for _ in range(6):
        session(tmp_path, BOUND * 28 // 100, clean=True)
    found = kept(tmp_path)
    assert [*found] == [3, 4, 5, 6]
    assert len(found[3]) < len(found[4]) == len(found[5]) == len(found[6])


@pytest.mark.slow
def test_a_session_above_the_bound_keeps_its_beginning_and_its_end(tmp_path: Path) -> None:
    session(tmp_path, 3 * BOUND)
    runs = [[each for _, each in run] for _, run in groupby(enumerate(kept(tmp_path)[1]), lambda at: at[1] - at[0])]
    head, tail = runs
    assert (head[0], tail[-1]) == (0, 99)  # 200 blocks, two in a segment
    assert min(len(head), len(tail)) * 2 * len(NOISE) > 0.4 * BOUND


@pytest.mark.slow
@pytest.mark.parametrize("flight_s", [BRIEF_S / 2, 1000.0])
def test_a_loop_of_brief_starts_keeps_the_flight_that_crashed(tmp_path: Path, flight_s: float) -> None:
    for _ in range(5):
        session(tmp_path, len(NOISE), 1.0, clean=True)
    session(tmp_path, 2 * len(NOISE) if flight_s < BRIEF_S else BOUND // 2, flight_s)
    before = kept(tmp_path)
    for _ in range(100):  # 1.5 times the bound
        session(tmp_path, len(NOISE), 1.0)
    after = kept(tmp_path)
    assert before.items() <= after.items()
    assert (len(after) <= len(before) + 6, max(after)) == (True, 106)


@pytest.mark.slow
def test_the_first_session_that_raised_is_kept_until_a_clean_end(tmp_path: Path) -> None:
    session(tmp_path, BOUND // 3, raised=True)
    crashed = kept(tmp_path)[1]
    for _ in range(5):
        session(tmp_path, BOUND // 3, raised=True)
    assert kept(tmp_path)[1] == crashed
    for _ in range(3):
        session(tmp_path, BOUND // 3, clean=True)
    assert 1 not in kept(tmp_path)


@pytest.mark.slow
def test_other_files_are_never_deleted(tmp_path: Path) -> None:
    session(tmp_path, BOUND // 2)
    own = [tmp_path / "000001" / "notes.flight", tmp_path / "crash" / "000000.flight"]
    (tmp_path / "crash").mkdir()
    for path in own:
        path.touch()
    session(tmp_path, 2 * BOUND)
    assert [*(tmp_path / "000001").iterdir(), *(tmp_path / "crash").iterdir()] == own


def test_recording_continues_when_its_folder_is_deleted(tmp_path: Path) -> None:
    recorder = FlightRecorder(RecordFolder(tmp_path / "a"), period=None)
    agent = agent_for(recorder)
    recorder.flush()
    shutil.rmtree(tmp_path / "a")
    run(agent, 0, 1)
    agent.close()
    assert len([*read_sessions(tmp_path)[0][0].ticks()]) == 1


def test_an_input_that_cannot_be_encoded_leaves_a_gap_and_the_robot_running(tmp_path: Path) -> None:
    recorder = FlightRecorder(RecordFolder(tmp_path), period=None)
    agent = agent_for(recorder)
    agent.tick(TickInput(0, None, (), fault="\ud800"))
    run(agent, 1, 2)
    agent.close()
    assert [isinstance(event, RecordGap) for event in read_sessions(tmp_path)[0][0].events()] == [0, 1, 0, 0]


class HungFolder(RecordFolder):
    """Every write waits until `works` is set."""

    def __init__(self, path: Path) -> None:
        super().__init__(path)
        self.entered, self.works = threading.Event(), threading.Event()

    def write(self, header: bytes, block: bytes, elapsed: float) -> None:
        self.entered.set()
        assert self.works.wait(60.0)
        super().write(header, block, elapsed)


def test_a_hung_disk_holds_up_neither_ticks_nor_the_shutdown(tmp_path: Path) -> None:
    folder = HungFolder(tmp_path)
    recorder = FlightRecorder(folder, capacity=10 * len(NOISE), period=0.001)
    agent = agent_for(recorder)
    assert folder.entered.wait(60.0)
    run(agent, 0, 100)
    agent.halt()
    assert (recorder.trouble, recorder.dropped) == ("the disk is too slow", 92)  # nine ticks fit
    agent.close()
    assert recorder._thread.is_alive()
    assert recorder._thread.daemon
    assert [*tmp_path.iterdir()] == []
    folder.works.set()
    recorder._thread.join(60.0)
    assert replay(read_sessions(tmp_path)[0][0]).ticks == 9


def fill_and_free(path: Path) -> None:
    """Run on a file system with 3 MB more than the reserve, which nobody else uses."""
    recorder = FlightRecorder(RecordFolder(path / "a", reserve=1_000_000), capacity=10 * len(NOISE), period=None)
    agent = agent_for(recorder)

    def fly(first: int, last: int) -> None:
        for tick in range(first, last):
            run(agent, tick, tick + 1)
            recorder.flush()

    for tick in range(200):  # twice the space
        fly(tick, tick + 1)
        assert shutil.disk_usage(path).free >= 1_000_000
    assert (recorder.trouble, recorder.dropped) == ("", 0)
    for tick in range(200, 260):  # another program takes whatever becomes free
        with (path / "other").open("ab", buffering=0) as other:
            other.write(bytes(shutil.disk_usage(path).free))
        fly(tick, tick + 1)
    assert "the disk is full" in recorder.trouble
    (path / "other").unlink()
    fly(260, 270)
    assert recorder.trouble == ""
    agent.close()
    found = read_sessions(path)[0][0]
    assert recorder.dropped > 0
    assert [tick.input.tick for tick in found.ticks()][-9:] == [*range(261, 270)]
    result = replay(found)
    assert (result.ticks > 0, "were dropped" in result.gap) == (True, True)


@pytest.mark.release
def test_a_small_disk_keeps_its_reserve_and_recording_resumes_after_it_was_full(tmp_path: Path) -> None:
    mounted = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=4m none "$0" && exec "$@"', str(tmp_path)]
    if not shutil.which("unshare") or subprocess.run([*mounted, "true"], capture_output=True, check=False).returncode:
        pytest.skip("no mount namespaces here")
    program = f"import sys; sys.path[:0] = {[str(Path(__file__).parent), *sys.path]}"
    program += f"; import {Path(__file__).stem} as test; test.fill_and_free(test.Path({str(tmp_path)!r}))"
    done = subprocess.run([*mounted, sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


def test_the_reserve_is_more_than_preflight_requires() -> None:
    from swarm_consensus.ground_station.preflight.checks import MIN_FREE_BYTES

    assert RESERVE >= 5 * MIN_FREE_BYTES
