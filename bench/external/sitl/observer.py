"""Starts commands beside real autopilot programs, and watches the robots' status topics in real time."""

from __future__ import annotations

import os
import shlex
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path

import rclpy
from diagnostic_msgs.msg import DiagnosticArray
from rclpy.executors import SingleThreadedExecutor
from rclpy.signals import SignalHandlerOptions

from sitl.programs import Judge
from swarm_consensus.ros.qos import CLOCK


class Observer:
    """`names` are those of the judge's drones. `values` has the keys of each one's last status."""

    def __init__(self, stack: ExitStack, folder: Path, names: Sequence[str], judge: Judge) -> None:
        os.environ |= {"HOME": str(folder), "SWARM_KEYS": str(folder / "keys")}  # the user's own files stay untouched
        self._stack, self._folder, self._began = stack, folder, time.monotonic()
        self._log = stack.enter_context((folder / "flight.log").open("w", buffering=1))
        self.judge = judge
        self.values: dict[str, dict[str, str]] = {name: {} for name in names}
        self.each_step: Callable[[], None] = lambda: None
        rclpy.init(signal_handler_options=SignalHandlerOptions.NO)
        stack.callback(rclpy.try_shutdown)
        node, self._executor = rclpy.create_node("observer"), SingleThreadedExecutor()
        self._executor.add_node(node)
        for name in names:
            node.create_subscription(DiagnosticArray, f"/{name}/status", partial(self._on_status, name), CLOCK.report)

    def start(
        self, command: str, log: str, where: str | Path = ".", environment: Mapping[str, str] | None = None
    ) -> subprocess.Popen[bytes]:
        """Start a command in a subfolder. It ends with the flight at the latest."""
        self.say(command)
        with (self._folder / log).open("a") as file:
            process = subprocess.Popen(
                shlex.split(command),
                cwd=self._folder / where,
                env={**os.environ, **(environment or {})},
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                start_new_session=True,
            )
        self._stack.callback(_end, process)
        return process

    def run(self, command: str, where: str | Path = ".", environment: Mapping[str, str] | None = None) -> bool:
        """Run a command to its end, and return whether it has succeeded."""
        process = self.start(command, "commands.log", where, environment)
        self.wait(600, lambda: process.poll() is not None, f"{command} did not end")
        return process.returncode == 0

    def _on_status(self, name: str, message: DiagnosticArray) -> None:
        status, before = message.status[0], self.values[name]
        values = self.values[name] = {each.key: each.value for each in status.values}
        if any(before.get(key) != values.get(key) for key in ("state", "reason")):
            true = self.judge.programs[list(self.values).index(name)].position.round(2).tolist()
            self.say(f"{name} {values.get('state')} {values.get('reason')} '{status.message}'; true {true}")

    def say(self, words: str) -> None:
        print(f"{time.monotonic() - self._began:7.2f} {words}", file=self._log)

    def all_in(self, *states: str) -> bool:
        """Return whether each robot reports one of these states."""
        return all(values.get("state") in states for values in self.values.values())

    def wait(self, seconds: float, until: Callable[[], object] = lambda: False, miss: str = "") -> float:
        """Watch until a condition holds, and return the time taken, s; raise `TimeoutError` if `miss` is given."""
        began = time.monotonic()
        while not until():
            if time.monotonic() - began > seconds:
                if miss:
                    raise TimeoutError(miss)
                break
            self._executor.spin_once(0.04)
            self.judge.observe()
            self.each_step()
        return time.monotonic() - began


def _end(process: subprocess.Popen[bytes]) -> None:
    """Interrupt a command, then end what is left of its process group."""
    with suppress(subprocess.TimeoutExpired):
        process.send_signal(signal.SIGINT)
        process.wait(3)
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
