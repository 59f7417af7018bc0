"""Test machines on one host: network namespaces, joined by a switch with two sides that can be partitioned.

All names contain this process's PID, and `Lab.close` removes everything. Nothing else on the host is changed.
"""

from __future__ import annotations

import ctypes
import os
import subprocess
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

SIDES = ("one", "two")
PATIENCE_S = 10  # for one command of iproute2


class LabError(Exception):
    """An iproute2 command failed; the message is its output."""


class Lab:
    """A switch and its machines. Machine names have at most 8 characters, and all start on side ``one``."""

    def __init__(self, machines: Sequence[str]) -> None:
        self._prefix = f"swc{os.getpid()}"
        self._made: list[str] = []
        try:
            switch = self._namespace("switch")
            for side in SIDES:
                self._ip("-n", switch, "link", "add", side, "type", "bridge", "mcast_snooping", "0")
                self._ip("-n", switch, "link", "set", side, "up")
            for number, machine in enumerate(machines, 1):
                self._plug_in(machine, f"10.77.0.{number}/24")
        except BaseException:
            self.close()
            raise

    def _plug_in(self, machine: str, address: str) -> None:
        switch, space = self._name("switch"), self._namespace(machine)
        pair = ("name", machine, "type", "veth", "peer", "name", "air", "netns", space)
        self._ip("-n", switch, "link", "add", *pair)
        self._ip("-n", switch, "link", "set", "dev", machine, "master", SIDES[0], "up")
        self._ip("-n", space, "link", "set", "lo", "up", "multicast", "on")
        self._ip("-n", space, "address", "add", address, "dev", "air")
        self._ip("-n", space, "link", "set", "air", "up", "multicast", "on")
        self._ip("-n", space, "route", "add", "224.0.0.0/4", "dev", "air")

    def plug(self, machines: Iterable[str], side: str) -> None:
        """Move machines to a side. Packets in flight to the other side are lost."""
        for machine in machines:
            self._ip("-n", self._name("switch"), "link", "set", "dev", machine, "master", side)

    def unplug(self, machine: str) -> None:
        """Put a machine out of everybody's range, until `plug`. Its interface stays up."""
        self._ip("-n", self._name("switch"), "link", "set", "dev", machine, "nomaster")

    def address(self, machine: str, address: str | None) -> None:
        """Replace a machine's address, such as ``10.77.0.9/24``, or remove it. This also removes its routes."""
        self._ip("-n", self._name(machine), "-4", "address", "flush", "dev", "air")
        if address is not None:
            self._ip("-n", self._name(machine), "address", "add", address, "dev", "air")

    def isolate(self, machines: Iterable[str]) -> None:
        """Put machines out of each other's range. They still reach all others."""
        for machine in machines:
            self._ip(
                "-n", self._name("switch"), "link", "set", "dev", machine, "type", "bridge_slave", "isolated", "on"
            )

    def start(
        self, machine: str, command: Sequence[str], environment: Mapping[str, str], log: Path
    ) -> subprocess.Popen[bytes]:
        """Start a process on a machine. Its PID is the command's, not a wrapper's."""
        inside = ["ip", "netns", "exec", self._name(machine), *command]
        with log.open("ab") as file:
            return subprocess.Popen(inside, env={**os.environ, **environment}, stdout=file, stderr=file)

    @contextmanager
    def inside(self, machine: str) -> Iterator[None]:
        """Put the calling thread on a machine's network. The sockets that it creates meanwhile stay there."""
        setns = ctypes.CDLL(None).setns  # os.setns needs Python 3.12
        with Path("/proc/thread-self/ns/net").open() as own, Path("/run/netns", self._name(machine)).open() as other:
            if setns(other.fileno(), 0):
                raise LabError(f"cannot enter the network of {machine}")
            try:
                yield
            finally:
                setns(own.fileno(), 0)

    def close(self) -> None:
        """Remove everything. All processes must have exited."""
        for name in reversed(self._made):
            subprocess.run(["ip", "netns", "delete", name], capture_output=True, timeout=PATIENCE_S, check=False)
        self._made.clear()

    def _name(self, machine: str) -> str:
        return f"{self._prefix}-{machine}"

    def _namespace(self, machine: str) -> str:
        name = self._name(machine)
        self._ip("netns", "add", name)
        self._made.append(name)
        return name

    def _ip(self, *arguments: str) -> None:
        try:
            done = subprocess.run(["ip", *arguments], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        except FileNotFoundError:
            raise LabError("iproute2 is not installed") from None
        if done.returncode:
            raise LabError(f"ip {' '.join(arguments)}: {done.stderr.strip() or done.returncode}")
