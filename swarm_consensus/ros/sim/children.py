"""One process for each robot: started, watched, killed when its robot loses power, and never left behind.

They are copies of one that has loaded what takes long (`swarm_consensus.ros.sim.fork_server`), and this one's children.
"""

from __future__ import annotations

import json
import os
import select
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

import swarm_consensus
from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.processes import PARENT, take_in_orphans

GRACE_S = 3.0  # s, for all children together between SIGTERM and SIGKILL
_NURSERY = (sys.executable, "-m", "swarm_consensus.ros.sim.fork_server")


@dataclass(frozen=True, slots=True)
class _Child:
    pid: int
    output: IO[bytes]  # what it writes, read only when it ends by itself


class Children:
    """The processes of all robots.

    Parameters
    ----------
    world_file
        The placed scenario, which every child reads.
    names
        The roster.
    pace
        Of the robots' nodes: ``lockstep``, or ``clock`` with simulated time.
    ours
        Whether the scenario names no code of the user's own, so that it can be read once for all robots.
    """

    def __init__(self, world_file: Path, names: Sequence[str], pace: str, ours: bool = False) -> None:
        self.direct = pace == "lockstep"
        self._names = tuple(names)
        self._children: dict[int, _Child] = {}
        shared = {"scenario": str(world_file.resolve()), "pace": pace, "ours": ours}
        take_in_orphans()
        self._line, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._words = tempfile.TemporaryFile()  # noqa: SIM115 (lives as long as the nursery)
        with theirs:
            self._nursery = subprocess.Popen(
                [*_NURSERY, str(theirs.fileno()), json.dumps(shared)],
                env=_environment(),
                stdin=subprocess.DEVNULL,
                stdout=self._words,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                pass_fds=[theirs.fileno()],
            )

    def start(self, robot: int, rejoin: bool) -> None:
        """Start a robot's process in a session of its own, so that Ctrl-C reaches only this one.

        Raises
        ------
        SwarmError
            If no process can be made, with the reason.
        """
        name = self._names[robot]
        output = tempfile.TemporaryFile()  # noqa: SIM115 (lives as long as the child)
        try:
            socket.send_fds(self._line, [json.dumps([name, rejoin]).encode()], [output.fileno()])
            pid = int(self._line.recv(32))
        except (OSError, ValueError):  # it has ended, which is an empty message
            output.close()
            how = _told(self._nursery.wait(), self._words)
            raise SwarmError(f"robots' processes can't be started: what makes them {how}") from None
        self._children[robot] = _Child(pid, output)

    def stop(self, robot: int) -> None:
        """Kill a robot's process, as a loss of power does."""
        child = self._children.pop(robot, None)
        if child is not None:
            os.kill(child.pid, signal.SIGKILL)
            os.waitpid(child.pid, 0)
            child.output.close()

    def ended(self) -> Sequence[tuple[int, str]]:
        """Return the robots whose process ended since the last call, each with how and its last words."""
        found = []
        for robot, child in tuple(self._children.items()):
            pid, status = os.waitpid(child.pid, os.WNOHANG)
            if pid:
                del self._children[robot]
                found.append((robot, _told(os.waitstatus_to_exitcode(status), child.output)))
        return found

    def close(self) -> None:
        """Ask all processes to end, and kill those that don't."""
        self._line.close()
        children = tuple(self._children.values())
        self._children.clear()
        for child in children:
            os.kill(child.pid, signal.SIGTERM)
        deadline = time.monotonic() + GRACE_S
        for child in children:
            if not _ends(child.pid, max(0.0, deadline - time.monotonic())):
                os.killpg(child.pid, signal.SIGKILL)
            os.waitpid(child.pid, 0)
            child.output.close()
        self._nursery.kill()
        self._nursery.wait()
        self._words.close()


def _ends(pid: int, patience: float) -> bool:
    """Wait until a child has ended, but no longer than so many seconds."""
    handle = os.pidfd_open(pid)
    try:
        return bool(select.select([handle], [], [], patience)[0])
    finally:
        os.close(handle)


def _environment() -> dict[str, str]:
    """Return the environment of a child: it dies with this process, finds this package, and uses one thread."""
    source = str(Path(swarm_consensus.__file__).parents[1])
    path = [source, *filter(None, [os.environ.get("PYTHONPATH")])]
    own = {"PYTHONPATH": os.pathsep.join(path), PARENT: str(os.getpid()), "OPENBLAS_NUM_THREADS": "1"}
    return os.environ | own


def _told(code: int, output: IO[bytes]) -> str:
    """Say how a process ended and what it said last."""
    how = f"ended with exit status {code}" if code >= 0 else f"was killed by {signal.Signals(-code).name}"
    output.seek(0)
    lines = output.read().decode(errors="replace").strip().splitlines()
    output.close()
    return f"{how} ({lines[-1]})" if lines else how
