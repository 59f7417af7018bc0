"""Relays in whole runs, judged by ground truth, and the checks of ``mission.relays``."""

from __future__ import annotations

import json
from typing import Any

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.scenario.reading.loading import parse

STARTS = {"mast": (0, 0), "worker": (15, 0), "relay_1": (5, 0), "relay_2": (10, 0), "relay_3": (12.5, 1)}
LOST_AFTER_S = 3.0


def world(mission: dict[str, Any] | None = None, **keys: Any) -> dict[str, Any]:
    """Return drones at 1 m/s with links of 6.5 m. The chain needs two relays, and the third starts near the worker."""
    return {
        "file_version": 1,
        "name": "chain",
        "bounds_m": [[-3, -5], [40, 5]],
        "radio": {"range_m": 7, "loss": 0.1},
        "control": {"rate_hz": 10, "lost_after_s": LOST_AFTER_S},
        "robots": [{"name": name, "vehicle": "multirotor", "position_m": [*at, 1]} for name, at in STARTS.items()],
        "mission": {"behaviour": "go_to", "base": "mast", "relays": ["relay"], "goals_m": {"worker": [15, 0]}}
        | (mission or {}),
        "duration_s": 25,
    } | keys


def cut_off_s(sim: sc.Simulation) -> float:
    """Return for how long the running robots were not one network."""
    return 0.1 * float((sim.series()["parts"] != 1).sum())


@pytest.mark.release
@pytest.mark.parametrize(("failed", "travel_s"), [("relay_1", 5.0), ("relay_2", 1.0)])  # from the second post
def test_the_spare_restores_the_chain_whichever_relay_fails(failed: str, travel_s: float) -> None:
    """If the spare stayed with the worker, the failure of relay_2 would leave two robots on each side: no quorum."""
    expect = {"contacts": 0, "links_kept": True, "arrived_within_m": 0.3}
    sim = sc.Simulation(world(faults=[{"robot": failed, "crash_s": 6}], expect=expect))
    assert sim.run().held
    assert cut_off_s(sim) <= 2.0 * travel_s + LOST_AFTER_S


@pytest.mark.release
def test_robots_without_a_goal_stand_in_and_the_repair_lasts() -> None:
    sim = sc.Simulation(world({"relays": []}, faults=[{"robot": "relay_1", "crash_s": 2}], duration_s=35))
    sim.run()
    assert 0.0 < cut_off_s(sim) <= 2.0 * 7.5 + LOST_AFTER_S  # relay_3 starts 7.5 m from relay_1


@pytest.mark.release
def test_relays_take_no_task_and_let_the_worker_pass() -> None:
    """relay_1 is nearest to the first stop, and would win the task. The worker passes the chain in both directions."""
    tasks = [{"name": "a", "stops": [{"at_m": [5, 2]}, {"at_m": [19, 0]}]}]
    mission, expect = {"behaviour": "tasks", "goals_m": {}}, {"connected": True, "tasks_done": 1}
    sim = sc.Simulation(world(mission, tasks=tasks, agreement={}, expect=expect, duration_s=42))
    assert sim.run().held
    assert np.linalg.norm(sim.series()["path"][:, 1, :2] - (5, 2), axis=1).min() < 0.5


@pytest.mark.release
def test_relays_take_no_slot() -> None:
    mission = {"behaviour": "formation", "goals_m": {}, "slots_m": [[0, 0]], "goal_m": [12, -2]}
    assert sc.Simulation(world(mission, expect={"formation_error_m": 0.3}, duration_s=10)).run().held


@pytest.mark.parametrize(
    ("mission", "sentence"),
    [
        ({"relays": ["rely"]}, "mission.relays has 'rely'.*relay"),
        ({"base": None}, "mission.base is missing"),
        ({"relays": ["mast"]}, "includes 'mast', which is the stationary base"),
        ({"relays": ["relay", "worker"], "goals_m": {}, "goal_m": [1, 1]}, "leave at least one to do the work"),
        ({"goals_m": {"relay_2": [3, 3]}}, "mission.goals_m has 'relay_2', which is in mission.relays"),
        ({"routes_m": {"relay": [[3, 3]]}}, "mission.routes_m has 'relay', which is in mission.relays"),
        ({"goals_m": {"worker": [36, 0]}}, "4 links of at most 6.50 m .* add 2 to the relays"),  # 36 m take 6 links
        ({"behaviour": "formation", "goals_m": {}, "slots_m": [[0, 0], [2, 0]]}, "2 slots for 1 robots .* the relays"),
    ],
)
def test_bad_relays_get_a_sentence(mission: dict[str, Any], sentence: str) -> None:
    with pytest.raises(InputError, match=sentence):
        parse(json.dumps(world(mission)), "chain")


def test_a_note_says_when_no_relay_is_spare_or_they_are_too_few() -> None:
    def notes(mission: dict[str, Any], **keys: Any) -> str:
        return "".join(weaker(parse(json.dumps(world(mission, **keys)), "chain")))

    assert not notes({})
    assert "takes 3 relays and there are 3, so a broken chain is not restored" in notes(
        {"goals_m": {"worker": [24, 0]}}
    )
    tasks = [{"name": "far", "stops": [{"at_m": [30, 0]}]}]
    assert "takes 4 relays and there are 3, so links may hold" in notes(
        {"behaviour": "tasks", "goals_m": {}}, tasks=tasks, agreement={}
    )
