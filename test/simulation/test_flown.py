"""Simulated motion is bit-identical in the compiled and the interpreted package."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

import swarm_consensus
from swarm_consensus.compiled import is_current

FLOWN = Path(__file__).with_name("flown.py")


def flown(**environment: str) -> list[str]:
    """Return which form of the package ran, and the digest of the motion."""
    settings = os.environ | {"PYTHONPATH": str(Path(swarm_consensus.__file__).parents[1])} | environment
    done = subprocess.run([sys.executable, str(FLOWN)], env=settings, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


@pytest.mark.slow
@pytest.mark.skipif(not is_current(), reason="not compiled: python setup.py build_ext --inplace")
def test_bodies_fly_and_drive_alike_compiled_and_from_source() -> None:
    form, digest = flown()
    assert form == "compiled"
    assert flown(SWARM_COMPILED="0") == ["source", digest]
