"""Drones without work, beside rovers that have some."""

import pytest
from experiments.task_runs import boards, delivery, unrecorded, world


@pytest.mark.slow
def test_a_drone_does_not_land_on_the_stop_to_which_a_rover_is_bringing_a_load():
    tasks = [
        delivery("order", [2, 2], [18, 4], robots=["bot_2"]),
        {"name": "look", "robots": ["drone"], "stops": [{"at_m": [18, 5]}]},
    ]
    site = world(tasks, 2, bounds_m=[[0, 0], [24, 9]], obstacles=[], radio={"range_m": 40}, duration_s=70)
    site["robots"].append({"name": "drone", "vehicle": "copter_450", "position_m": [18, 4, 2]})
    site["control"]["margin_m"] = 0.15
    sim = unrecorded(site | {"altitude_m": [0.5, 5], "sortie": {"boot_s": 1, "gnss_accuracy_m": 0}})
    while not sim.done and boards(sim)[0].counts["done"] < 2:
        sim.step()
    assert sim.verdict().metrics["tasks_done"] == 2
