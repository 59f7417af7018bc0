"""The driver against ArduCopter SITL, if it is available.

``SWARM_ARDUCOPTER`` names the SITL executable, and ``SWARM_ARDUCOPTER_DEFAULTS`` its parameter file.
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

PROGRAM, DEFAULTS = (os.environ.get(name, "") for name in ("SWARM_ARDUCOPTER", "SWARM_ARDUCOPTER_DEFAULTS"))
ALONE = ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]  # a network that nobody else is in


def alone() -> bool:
    try:
        return subprocess.run([*ALONE, "true"], capture_output=True, check=False).returncode == 0
    except OSError:
        return False


@pytest.mark.skipif(not PROGRAM, reason="SWARM_ARDUCOPTER names no ArduCopter built for its simulator")
@pytest.mark.parametrize("flight", ["obeys", "fails"])
def test_a_flight_with_arducopter(flight: str, tmp_path: Path) -> None:
    if not alone():
        pytest.skip("no network of its own can be made (unshare -n): ArduCopter would listen on all addresses")
    script = Path(__file__).with_name("arducopter_flight.py")
    flown = subprocess.run(
        [*ALONE, sys.executable, str(script), PROGRAM, DEFAULTS, flight],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
        timeout=300,
    )
    assert flown.returncode == 0, flown.stdout + flown.stderr
