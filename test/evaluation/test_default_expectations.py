"""A contact, an exit from the geofence and a wrong slot fail a run, unless its world file allows them."""

import numpy as np
import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.evaluation.verdict import table
from swarm_consensus.motion.behaviour import PreferredVelocity

BOUNDS = [[-4, -4], [4, 4]]
CRATE = {"polygon_m": [[0.5, -1], [1, -1], [1, 1], [0.5, 1]], "height_m": 1, "known": False}
COLLIDING = {
    "obstacles": [CRATE],
    "robots": [{"name": "a", "vehicle": "rover", "position_m": [0, 0]}],
    "mission": {"behaviour": "go_to", "goal_m": [3, 0]},
}
# Its localisation is 2 m off, so the goal is outside the geofence.
STRAYING = {
    "robots": [{"name": "a", "vehicle": "rover", "position_m": [3.4, 0], "sensors": {"frame_offset_m": [-2, 0]}}],
    "control": {"starts": "anywhere"},
    "mission": {"behaviour": "go_to", "goal_m": [3.4, 0]},
}


def standing(situation):
    """A user's law that ends wherever it starts."""
    return PreferredVelocity(0.0 * situation.position)


def failures(keys, **expect):
    verdict = sc.Simulation(small_world(bounds_m=BOUNDS, duration_s=4, expect=expect, **keys)).run()
    failed = [each.name for each in verdict.expectations if not each.held]
    assert verdict.held == (not failed)
    return failed


@pytest.mark.slow
def test_contact_fails_a_run_unless_the_world_allows_it():
    assert failures(COLLIDING) == ["contacts"]
    assert failures(COLLIDING, contacts=5) == []


@pytest.mark.slow
def test_exit_from_the_geofence_fails_a_run_unless_the_world_allows_it():
    assert failures(STRAYING) == ["inside_fence"]
    assert failures(STRAYING, inside_fence=False) == []


@pytest.mark.slow
def test_users_law_must_end_in_its_own_slots_unless_it_assigns_them():
    slots = np.array([[-1.0, 0.0], [1.0, 0.0]])
    robots = [
        {"name": name, "vehicle": "rover", "position_m": at} for name, at in zip("ab", slots.tolist(), strict=True)
    ]
    right, swapped = (
        {"robots": robots, "mission": {"behaviour": f"{__name__}:standing", "slots_m": each.tolist()}}
        for each in (slots, -slots)
    )
    assert failures(right, formation_error_m=0.2) == []
    assert failures(swapped, formation_error_m=0.2) == ["formation_error_m"]
    assert failures(swapped, formation_error_m=0.2, any_slots=True) == []


def test_the_table_of_a_run_without_expectations_shows_its_contacts():
    verdict = sc.Simulation(small_world(expect={}, duration_s=0.2)).run()
    assert list(map(str, table(verdict).columns[0].cells)) == ["contacts"]
