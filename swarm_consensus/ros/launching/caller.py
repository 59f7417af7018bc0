"""Runs a function of `steps` for a launch file."""

from __future__ import annotations

import json
import subprocess
import sys
from typing import Any

from swarm_consensus.errors import InputError, SwarmError


def call(step: str, **arguments: object) -> Any:
    """Return the result of a step. Like a node, its process restarts in the workspace's environment if necessary.

    Raises `InputError` for an invalid input, and `SwarmError` if the process fails, as it does without a dependency.
    """
    command = [sys.executable, "-m", f"{__package__}.steps", step, json.dumps(arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SwarmError(done.stderr.strip() or f"reading the world file ended with exit status {done.returncode}")
    sys.stderr.write(done.stderr)
    answer = json.loads(done.stdout.splitlines()[-1])  # a user's behaviour may print when it is imported
    if "problems" in answer:
        raise InputError(answer["problems"])
    return answer["result"]
