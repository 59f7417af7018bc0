"""A territory is drawn over several ticks, for which a robot stands only if it can expect to get one."""

from __future__ import annotations

from small_world import small_world

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.budget import PER_TICK
from swarm_consensus.territories.shapes import TerritoryShapes

STARTS = {"a": [1.2, 0], "b": [-1.2, 0], "c": [0, 1.5]}
REFUSALS = 3


def test_a_robot_stands_only_for_the_first_of_several_refused_claims_and_for_the_one_that_succeeds(monkeypatch):
    around, stood = TerritoryShapes.around, []

    def slowly(*arguments):
        yield from [PER_TICK] * 3
        stood.append("grant" in sim.state.status[0].text)
        return None if len(stood) <= REFUSALS else (yield from around(*arguments))

    monkeypatch.setattr(TerritoryShapes, "around", slowly)
    world = small_world(
        radio={"range_m": 3},
        control={"rate_hz": 10, "apart_s": 45},
        agreement={},
        robots=[{"name": name, "vehicle": "rover", "position_m": start} for name, start in STARTS.items()],
        mission={"behaviour": "go_to", "goals_m": STARTS | {"a": [7, 0]}},
        duration_s=60,
    )
    with Simulation(world, physics="kinematic") as sim:
        while not sim.done and sim.state.positions[0, 0] < 6.0:
            sim.step()
        assert sim.state.positions[0, 0] >= 6.0
    assert stood == [True, False, False, False, True]
