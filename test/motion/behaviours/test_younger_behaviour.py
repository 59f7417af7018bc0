"""A user's behaviour keeps its name when a later release ships one of that name; here `follow` is that one."""

from __future__ import annotations

from importlib import import_module, reload

import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.motion import behaviours
from swarm_consensus.motion.behaviour import MAKERS, ORIGINAL_BEHAVIOURS, law


def wrong(situation):
    return "north"


@pytest.fixture
def ours():
    module = import_module("swarm_consensus.motion.behaviours.follow")
    maker = MAKERS["follow"]
    ORIGINAL_BEHAVIOURS.remove("follow")
    yield module
    ORIGINAL_BEHAVIOURS.add("follow")
    MAKERS["follow"] = maker


@pytest.mark.source
@pytest.mark.parametrize("way", ["after ours", "before ours", "entry point"])
def test_users_behaviour_runs_and_is_validated(ours, monkeypatch, way):
    assert "follow" in behaviours.SHIPPED
    if way == "entry point":
        for name in ("_entry_points", "loading.offered"):
            monkeypatch.setattr(f"{behaviours.__name__}.{name}", lambda _: {"follow": f"{__name__}:wrong"})
    else:
        law("follow")(wrong)
    if way == "before ours":
        reload(ours)
    world = small_world(mission={"behaviour": "follow"}, duration_s=0.5)  # ours would need a leader
    assert "returned str, expected PreferredVelocity" in str(sc.Simulation(world, physics="kinematic").run())
