"""One process per robot: started, monitored, killed when the robot loses power, and always cleaned up.

The processes are forked from `swarm_consensus.ros.sim.fork_server` and reparented to this process.
"""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

import swarm_consensus
from swarm_consensus.agreement.folder_disk import FOLDER
from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.processes import PARENT, become_subreaper
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.scenario.disks import wipe_folder

GRACE_S = 3.0  # s, between SIGTERM and SIGKILL, for all children together
_POLL_S = 0.005
_FORK_SERVER = (sys.executable, "-m", "swarm_consensus.ros.sim.fork_server")


@dataclass(frozen=True, slots=True)
class _Child:
    pid: int
    output: IO[bytes]  # stdout and stderr, read only if the process exits unexpectedly


class Children(ProcessManager):
    """The processes of all robots.

    Parameters
    ----------
    world_file
        World file with placed robots, which every child reads.
    pace
        Pace of the robot nodes: ``lockstep``, or ``clock`` with simulated time.
    ours
        True if the world file refers to no user code, so that it can be loaded once for all robots.
    """

    def __init__(self, world_file: Path, names: Sequence[str], pace: str, ours: bool = False) -> None:
        self.direct = pace == "lockstep"
        self._names = tuple(names)
        self._storage = world_file.parent / FOLDER
        self._wiped: Counter[int] = Counter()
        self._children: dict[int, _Child] = {}
        shared = {"scenario": str(world_file.resolve()), "pace": pace, "ours": ours}
        become_subreaper()
        self._line, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._server_output = tempfile.TemporaryFile()  # noqa: SIM115 (lives as long as the fork server)
        with theirs:
            self._server = subprocess.Popen(
                [*_FORK_SERVER, str(theirs.fileno()), json.dumps(shared)],
                env=_environment(),
                stdin=subprocess.DEVNULL,
                stdout=self._server_output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                pass_fds=[theirs.fileno()],
            )

    def start(self, robot: int, rejoin: bool) -> None:
        """Start a robot's process, or raise `SwarmError`. It gets its own session, so Ctrl-C does not reach it."""
        name = self._names[robot]
        output = tempfile.TemporaryFile()  # noqa: SIM115 (lives as long as the child)
        try:
            socket.send_fds(self._line, [json.dumps([name, rejoin, self._wiped[robot]]).encode()], [output.fileno()])
            pid = int(self._line.recv(32))
        except (OSError, ValueError):  # an empty reply means that the fork server has exited
            output.close()
            how = _describe_exit(self._server.wait(), self._server_output)
            raise SwarmError(f"cannot start robot processes: the fork server {how}") from None
        self._children[robot] = _Child(pid, output)

    def stop(self, robot: int) -> None:
        """Kill a robot's process, which simulates a power loss."""
        child = self._children.pop(robot, None)
        if child is not None:
            os.kill(child.pid, signal.SIGKILL)
            os.waitpid(child.pid, 0)
            child.output.close()

    def wipe(self, robot: int) -> None:
        """Delete a robot's files."""
        wipe_folder(self._storage, self._names[robot])
        self._wiped[robot] += 1

    def ended(self) -> Sequence[tuple[int, str]]:
        """Return the robots whose process has exited since the last call, each with its status and last output line."""
        found = []
        for robot, child in tuple(self._children.items()):
            pid, status = os.waitpid(child.pid, os.WNOHANG)
            if pid:
                del self._children[robot]
                found.append((robot, _describe_exit(os.waitstatus_to_exitcode(status), child.output)))
        return found

    def close(self) -> None:
        """Terminate all processes, and kill those that do not exit in time."""
        self._line.close()
        children = tuple(self._children.values())
        self._children.clear()
        for child in children:
            os.kill(child.pid, signal.SIGTERM)
        deadline = time.monotonic() + GRACE_S
        for child in children:
            if not _ends(child.pid, deadline):
                os.killpg(child.pid, signal.SIGKILL)
            os.waitpid(child.pid, 0)
            child.output.close()
        self._server.kill()
        self._server.wait()
        self._server_output.close()


def _ends(pid: int, deadline: float) -> bool:
    """Wait for a child to exit, without reaping it, and return whether it did by a monotonic time, s.

    It polls, because portable builds of Python have no ``os.pidfd_open``.
    """
    while os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
        if time.monotonic() >= deadline:
            return False
        time.sleep(_POLL_S)
    return True


def _environment() -> dict[str, str]:
    """Return a child's environment: it dies with this process, finds this package and uses one BLAS thread."""
    source = str(Path(swarm_consensus.__file__).parents[1])
    path = [source, *filter(None, [os.environ.get("PYTHONPATH")])]
    own = {"PYTHONPATH": os.pathsep.join(path), PARENT: str(os.getpid()), "OPENBLAS_NUM_THREADS": "1"}
    return os.environ | own


def _describe_exit(code: int, output: IO[bytes]) -> str:
    """Describe how a process exited, with its last line of output."""
    how = f"ended with exit status {code}" if code >= 0 else f"was killed by {signal.Signals(-code).name}"
    output.seek(0)
    lines = output.read().decode(errors="replace").strip().splitlines()
    output.close()
    return f"{how} ({lines[-1]})" if lines else how
