"""A low battery and the order ``home`` rank above connectivity: the robot gets home, and the verdict names the link."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.evaluation.verdict import Verdict

pytestmark = pytest.mark.release
KEPT = {"connected": True, "links_kept": True, "contacts": 0}
ORDERED = {"agreement": {}, "security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}


def field(vehicle: str, out: float, side: float, radio: float, **parts: Any) -> dict[str, Any]:
    """Return three robots that are `side` m apart and work `out` m from their homes, beyond the radio range."""
    rows, up = {"a": -side, "b": 0.0, "c": side}, [] if vehicle == "jackal" else [3]
    return {
        "file_version": 1,
        "name": "far_out",
        "bounds_m": [[-15, -25], [out + 25, 25]],
        "altitude_m": [1.5, 15],
        "radio": {"range_m": radio},
        "control": {"rate_hz": 10, "margin_m": 0.2},
        "robots": [{"name": name, "vehicle": vehicle, "position_m": [0, y, *up]} for name, y in rows.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [out, y, *up] for name, y in rows.items()}},
        "expect": KEPT,
    } | parts


def draining(duration: float, **times: float) -> dict[str, Any]:
    faults = [{"robot": name, "kind": "low_battery", "at_s": at, "charge": 0.3} for name, at in times.items()]
    expect = KEPT | {"landed": True, "home_within_m": 2}
    return {"sortie": {"faults": faults}, "expect": expect, "duration_s": duration}


def home_order(at: float) -> dict[str, Any]:
    return ORDERED | {"commands": [{"at_s": at, "operator": "ada", "order": "home", "to": ["b"], "heard_by": ["b"]}]}


def assert_first_corridor_is_reported(verdict: Verdict) -> None:
    assert verdict.held, str(verdict)
    assert verdict.breaches == ()
    first = verdict.metrics["released_links"][0]
    assert first["robot"] == "b"
    assert first["released"]
    said = f"b takes a corridor and does not return, and releases its links to {', '.join(first['released'])}"
    assert said in [event.what for event in verdict.events]
    assert any(said in note for note in verdict.notes)
    assert verdict.metrics["out_of_contact_max_s"] > 0.0


def test_drones_whose_batteries_run_low_one_after_another_all_land_at_home() -> None:
    """They work 70 m out with a radio range of 50 m, so a link holds the first one back 23 m from its home."""
    verdict = sc.Simulation(field("copter_450", 70, 8, 50, **draining(148, b=48, a=103, c=103))).run()
    assert_first_corridor_is_reported(verdict)
    assert verdict.metrics["corridors"] == 1  # the last two stay linked


def test_the_last_drone_goes_home_with_the_majority_although_its_battery_lasts() -> None:
    """The second corridor passes the first one closely, so it must allow for the GNSS error that the drone reports."""
    world = field("copter_450", 45, 7, 18, **draining(106, b=38, a=62, c=600))
    world["control"]["starts"] = "anywhere"
    verdict = sc.Simulation(world).run()
    assert_first_corridor_is_reported(verdict)
    assert [each["robot"] for each in verdict.metrics["released_links"]] == ["b", "a", "c"]


@pytest.mark.parametrize(
    "world",
    [
        field("copter_450", 26, 7, 20, sortie={}, duration_s=56, **home_order(28)),
        field("jackal", 7, 1.5, 5, duration_s=34, **home_order(18)),
    ],
    ids=["drone", "rover"],
)
def test_one_robot_that_is_ordered_home_gets_there_while_the_others_stay(world: dict[str, Any]) -> None:
    simulation = sc.Simulation(world)
    assert_first_corridor_is_reported(simulation.run())
    goals = world["mission"]["goals_m"]
    ends = simulation.series()["path"][-1, :, :2]
    assert np.allclose(ends, [goals["a"][:2], [0, 0], goals["c"][:2]], atol=0.5)
