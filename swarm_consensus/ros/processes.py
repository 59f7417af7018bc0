"""Processes of one machine: whose end ends which, and which may run only once."""

from __future__ import annotations

import ctypes
import errno
import os
import signal
import socket
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from swarm_consensus.errors import SwarmError

PARENT = "SWARM_CONSENSUS_PARENT"  # process id; the process that finds it in its environment dies with that one
_SET_PDEATHSIG, _SET_CHILD_SUBREAPER = 1, 36


def die_with_parent() -> None:
    """If the environment names this process's parent, be killed by the kernel when that one ends, however it ends."""
    parent = os.environ.get(PARENT)
    if parent is None:
        return
    ctypes.CDLL(None).prctl(_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != int(parent):  # it ended before the kernel was told
        os.kill(os.getpid(), signal.SIGKILL)


def take_in_orphans() -> None:
    """Become the parent of processes whose own parent, started from this one, has ended."""
    ctypes.CDLL(None).prctl(_SET_CHILD_SUBREAPER, 1)


@contextmanager
def only_one(robot: str, environ: Mapping[str, str] = os.environ) -> Iterator[None]:
    """Make sure that a robot's node runs once only on this machine: two would steer one vehicle.

    Parameters
    ----------
    robot
        Its name.
    environ
        Tells the domain; robots of the same name in two domains do not meet.

    Raises
    ------
    SwarmError
        If it runs already.
    """
    domain = environ.get("ROS_DOMAIN_ID") or "0"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as claim:
        try:
            claim.bind(f"\0swarm_consensus.robot.{domain}.{robot}")  # abstract: ends with the process, leaves no file
        except OSError as error:
            if error.errno == errno.EADDRINUSE:
                words = f"{robot} runs on this machine already, in ROS domain {domain}; end that node first"
                raise SwarmError(words) from None
        yield
