"""Physics engines as test parameters. An engine that is not installed is skipped."""

from __future__ import annotations

import importlib.util
from collections.abc import Sequence

import pytest

from swarm_consensus.run.options import Options, Physics
from swarm_consensus.runner import make_world
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.rigid import RigidWorld


def _engine(name: Physics, mark: pytest.MarkDecorator) -> object:
    missing = importlib.util.find_spec(name) is None
    return pytest.param(name, marks=[mark, pytest.mark.skipif(missing, reason=f"{name} is not installed")])


BULLET, MUJOCO = _engine("pybullet", pytest.mark.bullet), _engine("mujoco", pytest.mark.mujoco)


def build(name: Physics, scenario: Scenario, robots: Sequence[PlacedRobot]) -> RigidWorld:
    here = make_world(Options(world="", physics=name), scenario, tuple(robots))
    assert isinstance(here, RigidWorld)
    return here
