"""Clients share one lock across three squads through services, with one process per robot. About 30 s.

One holder dies with its robot. Then the squad that owns the lock is partitioned for longer than its ownership lasts.
The world waits on each tick for the clients' replies; otherwise it would be 30 s ahead before they discover a robot.
"""

from __future__ import annotations

import itertools
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import rclpy
from rclpy.node import Node
from std_srvs.srv import SetBool
from stored_logs import read_locks

from swarm_consensus.ros.environment import local_domain
from swarm_consensus.ros.executor import INTERRUPTED, session

DRIVER = Path(__file__).with_name("driver.py")
PATIENCE_S = 60  # of wall time, for what takes some seconds at most
TURN = 25  # ticks
DIES_S, CUT_S, BACK_S = 45, 70, 115  # simulated s; ownership ends three barriers after the squad's last one
LEASE_S, RATE = 12.0, 10  # as in the world file
ANEW = 2_000_000_000  # tokens of the lock's second owner are above this
WORLD = f"""
file_version: 1
name: gate
bounds_m: [[-10, -5], [10, 5]]
radio: {{range_m: 8, loss: 0.1, delay_s: 0.05, partitions: [{{from_s: {CUT_S}, until_s: {BACK_S}, groups: [[a]]}}]}}
robots:
  - {{group: a, vehicle: rover, count: 4, spawn: {{polygon_m: [[-8, -2], [-4, -2], [-4, 2], [-8, 2]], spacing_m: 1.2}}}}
  - {{group: b, vehicle: rover, count: 4, spawn: {{polygon_m: [[-2, -2], [2, -2], [2, 2], [-2, 2]], spacing_m: 1.2}}}}
  - {{group: c, vehicle: rover, count: 4, spawn: {{polygon_m: [[4, -2], [8, -2], [8, 2], [4, 2]], spacing_m: 1.2}}}}
mission: {{behaviour: rendezvous}}
agreement: {{locks: [gate]}}
squads: {{size: 4, barrier_s: 10}}
faults: [{{robot: c_3, crash_s: {DIES_S}}}]
control: {{rate_hz: {RATE}}}
duration_s: 600
"""


@dataclass(slots=True)
class Turn:
    """A client's tenure: the first and the last tick at which it was confirmed to hold the lock."""

    token: int
    robot: str
    since: int
    until: int


class Program:
    """Requests the lock repeatedly, as a user's program does, and keeps its first tenure as long as possible."""

    def __init__(self, node: Node, robot: str, turns: list[Turn], keeps: bool = False) -> None:
        self._client = node.create_client(SetBool, f"/{robot}/lock/gate")
        self._node, self._robot, self._turns, self._keeps = node, robot, turns, keeps
        self._turn: Turn | None = None

    @property
    def holds(self) -> bool:
        return self._turn is not None

    def ask(self, tick: int) -> None:
        if self._turn is not None and not self._keeps and tick >= self._turn.since + TURN:
            assert self._call(False).message == "given back"
            self._turn = None
        elif (answer := self._call(True)).success:
            token = int(answer.message.removeprefix("token "))
            if self._turn is None or self._turn.token != token:
                self._turn = Turn(token, self._robot, tick, tick)
                self._turns.append(self._turn)
            self._turn.until = tick
        elif self.holds:  # it was lost
            self._turn, self._keeps = None, False

    def _call(self, wanted: bool) -> SetBool.Response:
        assert self._client.wait_for_service(PATIENCE_S), f"{self._robot} has no such service"
        for _ in range(PATIENCE_S):  # a reply is dropped until the robot has discovered the caller
            future, end = self._client.call_async(SetBool.Request(data=wanted)), time.monotonic() + 1.0
            while not future.done() and time.monotonic() < end:  # `spin_until_future_complete` slows with each call
                rclpy.spin_once(self._node, timeout_sec=0.1)
            if future.done():
                return future.result()
        pytest.fail(f"{self._robot} does not answer")


@dataclass(frozen=True, slots=True)
class SteppedRun:
    """`swarm run`, a tick at a time."""

    process: subprocess.Popen[bytes]
    line: socket.socket

    def ticks(self) -> Iterator[int]:
        """Yield the tick that the robots received last. The world waits until the next one is requested."""
        tick = 0
        while self.line.recv(1):
            tick += 1  # tick 0 is recorded when tick 1 has begun
            yield tick
            self.line.send(b".")

    def interrupt(self) -> int:
        self.process.send_signal(signal.SIGINT)
        self.line.shutdown(socket.SHUT_WR)
        return self.process.wait(PATIENCE_S)


@pytest.fixture
def run(tmp_path: Path) -> Iterator[SteppedRun]:
    (tmp_path / "gate.yaml").write_text(WORLD)
    given = ("run", "gate.yaml", "--physics", "kinematic", "--transport", "dds", "--out", "run")
    ours, theirs = socket.socketpair()
    ours.settimeout(PATIENCE_S)
    with local_domain(), ours, (tmp_path / "log").open("wb") as log:
        with theirs:
            command = [sys.executable, str(DRIVER), "0", "step", *given]
            process = subprocess.Popen(command, cwd=tmp_path, stdin=theirs, stdout=log, stderr=log)
        try:
            yield SteppedRun(process, ours)
        finally:
            process.kill()
            process.wait(PATIENCE_S)


@pytest.mark.release
def test_lock_is_mutually_exclusive_under_crash_and_partition(run: SteppedRun, tmp_path: Path) -> None:
    turns: list[Turn] = []
    with session():
        node = Node("programs", start_parameter_services=False, enable_rosout=False)
        mortal = Program(node, "c_3", turns, keeps=True)
        guests: list[Program] = []
        for tick in run.ticks():
            for program in [mortal, *guests] if tick < DIES_S * RATE else guests:
                program.ask(tick)
            if not guests and mortal.holds:
                guests.append(Program(node, "b_2", turns, keeps=True))
            elif len(guests) == 1 and guests[0].holds:
                guests.extend(Program(node, robot, turns) for robot in ("a_2", "b_3", "c_4"))
            if {turn.robot for turn in turns if turn.token > ANEW} == {"a_2", "b_2", "b_3", "c_4"}:
                break
        node.destroy_node()
    status = run.interrupt()
    said = (tmp_path / "log").read_text()
    assert status == INTERRUPTED, said

    assert [turn.robot for turn in turns[:3]] == ["c_3", "b_2", "a_2"], said
    assert {turn.robot for turn in turns if turn.token > ANEW} == {"a_2", "b_2", "b_3", "c_4"}, turns
    for one, other in itertools.pairwise(turns):
        assert one.token < other.token
        assert one.until < other.since
    # according to the owner's log, the first client held it for longer than a lease, until its robot died
    first = read_locks(tmp_path / "run", "a_2").tenures[0]
    assert (first.token, first.ended) == (turns[0].token, "lease over")
    assert first.last - first.first > LEASE_S * RATE
    assert first.last <= DIES_S * RATE
