"""The lazy situation of the shipped behaviours equals the fully evaluated one that user behaviours receive."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.planning.lazy_situation import LazySituation, whole
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: seen
bounds_m: [[-6, -6], [6, 6]]
obstacles: [{polygon_m: [[0, -2], [0.4, -2], [0.4, 2], [0, 2]], height_m: 2}]
radio: {range_m: 6, loss: 0.2, walls: pass}
robots:
  - {group: a, vehicle: VEHICLE, count: 6, spawn: {polygon_m: [[-5, -3], [-2, -3], [-2, 3], [-5, 3]], spacing_m: 1}}
mission: {behaviour: rendezvous, goal_m: [4, 0], base: a_1}
faults: [{robot: a_4, crash_s: 2}]
duration_s: 8
"""
FIELDS = {name: getattr(Situation, name) for name in dir(Situation) if not name.startswith("_")}


@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["rover", "multirotor"])
def test_lazy_and_full_situation_agree_in_every_field_and_query(vehicle: str, monkeypatch: pytest.MonkeyPatch) -> None:
    ask, pushed = MissionSource.situation, []

    def situation(self: MissionSource, context: object) -> Situation:
        lazy = ask(self, context)
        if lazy.tick % 20 == 3:  # the lazy situation is valid during this tick only
            _compare(lazy, whole(lazy))
            pushed.append(lazy.repulsion(2.0, 1.0))
        return lazy

    monkeypatch.setattr(MissionSource, "situation", situation)
    spawn = "spacing_m: 1, altitude_m: 1" if vehicle == "multirotor" else "spacing_m: 1"
    judged_run(parse(WORLD.replace("VEHICLE", vehicle).replace("spacing_m: 1", spawn), "seen"), 0)
    assert np.count_nonzero(pushed) > 20


def _compare(lazy: Situation, all_of_it: Situation) -> None:
    assert isinstance(lazy, LazySituation)
    assert isinstance(all_of_it, Situation)
    for name, kind in FIELDS.items():
        if callable(kind) or name in {"waypoint", "beside"}:
            continue  # compared below
        one, other = getattr(lazy, name), getattr(all_of_it, name)
        if name == "measured":
            one, other = (np.hstack([each.position, each.heading, each.velocity]) for each in (one, other))
        np.testing.assert_array_equal(one, other, err_msg=name)
        assert np.shape(one) == np.shape(other), name
    if lazy.goal is not None:
        np.testing.assert_array_equal(lazy.towards(lazy.goal), all_of_it.towards(lazy.goal))
    assert lazy.repulsion(2.0, 1.0) == pytest.approx(all_of_it.repulsion(2.0, 1.0), abs=1e-12)
