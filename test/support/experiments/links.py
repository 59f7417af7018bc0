"""Real nodes and their drivers, each pair in its own network namespace, with a count of all packets between them.

See ``bench/timing/links.py``. It needs root and iproute2.
"""

from __future__ import annotations

import json
import math
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from fcntl import ioctl
from pathlib import Path
from struct import unpack
from typing import Any, NamedTuple

from dds.lab import Lab
from dds.machines import nearest

from swarm_consensus.ros.environment import on_board_variables

SCRIPTS = Path(__file__).parents[2] / "dds"
DESK = "desk"
RATE = 20
DOMAIN = 15
PATIENCE_S = 120.0
ETHERNET = 14  # bytes of header
LINKS = {"dds": ("on_board:=false",), "on_board": (), "udp": ("link:=udp",)}  # launch arguments


class Captured(NamedTuple):
    at: float  # Unix time, s
    machine: str  # the sender
    size: int  # bytes, from the IP header on
    frame: int  # bytes of the signed frame in it; 0 for any other packet


def world(count: int, rate: int) -> dict[str, Any]:
    """Signed Jackals with a log, side by side, on a long drive."""
    places = {f"r{number}": 2.5 * number for number in range(count)}
    return {
        "file_version": 1,
        "name": "site",
        "bounds_m": [[-10, -10], [400, 40]],
        "radio": {"range_m": 30},
        "control": {"starts": "file", "rate_hz": rate},
        "robots": [
            {"name": name, "vehicle": "jackal", "position_m": [0, y], "heading_rad": 0} for name, y in places.items()
        ],
        "operators": [{"name": "ada", "role": "administrator"}],
        "security": {"seal": "identity"},
        "agreement": {},
        "armed": True,
        "mission": {"behaviour": "go_to", "goals_m": {name: [390, y] for name, y in places.items()}},
        "duration_s": 600,
    }


def frame_size(packet: bytes) -> int:
    """Return the size of the frame in an Ethernet packet, or 0."""
    payload = packet[ETHERNET + 28 :]
    if packet[12:14] != b"\x08\x00" or packet[ETHERNET + 9] != socket.IPPROTO_UDP:
        return 0
    if payload.startswith(b"SS"):
        return len(payload)
    found = re.match(rb"RTPS.{56,}?\0{8}(..\0\0)SS", payload, re.DOTALL)  # an empty array layout, and the length
    return int.from_bytes(found[1], "little") if found else 0


class WiredFleet:
    """A fleet that was made with some launch `arguments`, on a switch with a desk."""

    def __init__(self, lab: Lab, folder: Path, count: int, arguments: Sequence[str], rate: int, **keys: Any) -> None:
        self.lab, self.folder, self.arguments = lab, folder, arguments
        self.names = [f"r{number}" for number in range(count)]
        self.world = str(folder / "fleet/ground-station/world.yaml")
        self.captured: list[Captured] = []
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        (folder / "site.yaml").write_text(json.dumps(world(count, rate) | keys))
        assert self.swarm("fleet", "make", str(folder / "site.yaml"), *arguments, "--out", str(folder / "fleet")) == 0
        with lab.inside("switch"):
            self._tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))  # all protocols
        self._tap.setsockopt(socket.SOL_SOCKET, 33, 2**26)  # SO_RCVBUFFORCE
        self._tap.settimeout(0.1)
        self._capturing = True
        self._thread = threading.Thread(target=self._capture, daemon=True)
        self._thread.start()

    def _capture(self) -> None:
        while self._capturing:
            with suppress(OSError):
                packet, (port, _, kind, *_) = self._tap.recvfrom(2**16)
                if kind != socket.PACKET_OUTGOING and port in self.names:
                    seconds, micro = unpack("ll", ioctl(self._tap, 0x8906, bytes(16)))  # SIOCGSTAMP: its arrival
                    self.captured.append(
                        Captured(seconds + 1e-6 * micro, port, len(packet) - ETHERNET, frame_size(packet))
                    )

    def launch(self, machine: str, name: str, words: Sequence[str], **variables: str) -> subprocess.Popen[bytes]:
        shared = self.folder / f"{machine}.shm"  # shared memory would bypass the network
        shared.mkdir(exist_ok=True)
        shell = ["unshare", "-m", "sh", "-c", f'mount --bind {shared} /dev/shm && exec "$@"', "sh", sys.executable]
        usual = {"ROS_AUTOMATIC_DISCOVERY_RANGE": "SUBNET", "ROS_DOMAIN_ID": str(DOMAIN), "OPENBLAS_NUM_THREADS": "1"}
        usual["ROS_LOG_DIR"] = str(self.folder)
        self.processes[name] = self.lab.start(machine, [*shell, *words], usual | variables, self.folder / f"{name}.log")
        return self.processes[name]

    def swarm(self, *words: str, **variables: str) -> int:
        """Run a command at the desk, and return its exit status."""
        variables["SWARM_KEYS"] = str(Path(self.world).with_name("keys"))
        return self.launch(DESK, DESK, ["-m", "swarm_consensus.cli", *words], **variables).wait(PATIENCE_S)

    def start(self, name: str, arguments: Sequence[str] | None = None) -> None:
        """Start a robot's driver and node, with the fleet's launch arguments or with others."""
        arguments = self.arguments if arguments is None else arguments
        reach = {} if "on_board:=false" in arguments else on_board_variables({})  # as on_board.launch.py does
        place = ["0", str(2.5 * self.names.index(name)), str(self.folder / f"{name}.track")]
        self.launch(name, f"{name}_base", [str(SCRIPTS / "base.py"), name, *place], **reach)
        self.start_node(name, arguments)

    def start_node(self, name: str, arguments: Sequence[str]) -> None:
        home = self.folder / "fleet" / name
        words = [str(SCRIPTS / "watched_node.py"), "--ros-args", "-r", f"__ns:=/{name}"]
        words += ["-r", "tx:=/swarm/air", "-r", "rx:=/swarm/air"]
        for each in (f"scenario:={home}/world.yaml", f"keys:={home}/keys", "record:=false", *arguments):
            words += ["-p", each]
        self.launch(name, name, words, WATCH=str(self.folder / f"{name}.watch"))

    def watched(self, name: str, key: str, since: float = 0.0) -> list[dict[str, Any]]:
        """Return a node's notes that have a key: ``heard`` for ticks, ``status`` for reports."""
        path = self.folder / f"{name}.watch"
        lines = path.read_text().split("\n")[:-1] if path.exists() else []
        return [entry for entry in (json.loads(line) for line in lines if key in line) if entry["at"] > since]

    def status(self, name: str) -> dict[str, Any]:
        return (self.watched(name, "status") or [{"status": "", "stopped": True, "refused": {}}])[-1]

    def until(self, holds: Callable[[], object], limit: float = PATIENCE_S) -> None:
        end = time.monotonic() + limit
        while not holds():
            assert time.monotonic() < end, "".join(
                f"{log}\n{log.read_text()[-1500:]}" for log in self.folder.glob("[rd]*.log")
            )
            time.sleep(0.25)

    def says(self, name: str, text: str) -> None:
        """Wait until a robot's status contains a text."""
        self.until(lambda: text in self.status(name)["status"])

    def moves(self) -> None:
        """Wait until all robots are under way."""
        self.until(lambda: not any(self.status(name)["stopped"] for name in self.names))

    def flows(self, since: float) -> float:
        """Wait until the first two robots have each had a new frame of the other in a tick; return the delay in s."""

        def firsts() -> list[float]:
            ticks = [(self.watched(self.names[own], "heard", since), 1 - own) for own in (0, 1)]
            return [next((each["at"] for each in own if other in each["heard"]), math.inf) for own, other in ticks]

        self.until(lambda: max(firsts()) < math.inf)
        return max(firsts()) - since

    def cpu_seconds(self) -> float:
        """Return the CPU time so far of all nodes and their child processes."""
        nodes = [Path(f"/proc/{self.processes[name].pid}/task") for name in self.names]
        children = [child for node in nodes for each in node.glob("*/children") for child in each.read_text().split()]
        tasks = [*nodes, *(Path(f"/proc/{child}/task") for child in children)]
        return sum(int(each.read_text().split()[0]) for task in tasks for each in task.glob("*/schedstat")) / 1e9

    def least_distance(self) -> float:
        """Return the smallest distance between the centres of two robots so far, in m."""
        rows = [
            [line.split() for line in (self.folder / f"{name}.track").read_text().splitlines()] for name in self.names
        ]
        return nearest([{round(4 * float(at)): (float(x), float(y)) for at, x, y in track} for track in rows])

    def close(self) -> None:
        self._capturing = False
        self._thread.join()
        self._tap.close()
        for process in self.processes.values():
            process.send_signal(signal.SIGKILL)
            process.wait()


@contextmanager
def wired(folder: Path, count: int, arguments: Sequence[str], rate: int = RATE, **keys: Any) -> Iterator[WiredFleet]:
    """Yield a fleet whose nodes have not been started. Robot k has the address 10.77.0.(k + 1). Raises `LabError`."""
    with (
        closing(Lab([*(f"r{number}" for number in range(count)), DESK])) as lab,
        closing(WiredFleet(lab, folder, count, arguments, rate, **keys)) as fleet,
    ):
        yield fleet
