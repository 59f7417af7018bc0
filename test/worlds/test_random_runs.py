"""A sample of `swarm bench safety`: no lost link and no contact on any radio, whereas baselines fail."""

from __future__ import annotations

import pytest
from experiments.safety import JUDGED, KINDS, failures, random_run
from small_world import small_world

from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.sweep import judged_run


@pytest.mark.release
@pytest.mark.parametrize("seed", range(20))
def test_no_random_run_violates_a_guarantee(seed: int) -> None:
    verdict = random_run(seed)
    assert [e.name for e in verdict.expectations] == list(JUDGED)
    assert verdict.held, [e for e in verdict.expectations if not e.held]


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["ours", "plain"])
def test_classic_barrier_constraints_collide_when_the_radio_fails_before_two_robots_meet(kind: str) -> None:
    """Each robot avoids the place where it has last heard the other, which is behind that one by now."""
    world = small_world(
        bounds_m=[[-5, -2], [5, 2]],
        radio={"range_m": 12, "partitions": [{"from_s": 1, "until_s": 10, "groups": [["west"]]}]},
        robots=[
            {"name": "west", "vehicle": "multirotor", "position_m": [-3, 0, 1]},
            {"name": "east", "vehicle": "multirotor", "position_m": [3, 0, 1]},
        ],
        mission={"behaviour": "rendezvous", "goal_m": [0, 0]},
        expect={"contacts": 0},
        duration_s=6,
    )
    assert judged_run(parse_values(world), 0, make_agent=KINDS[kind]).held == (kind == "ours")


@pytest.mark.release
@pytest.mark.parametrize(("kind", "guarantee"), [("tense", "contacts"), ("deaf", "contacts"), ("deaf", "links_kept")])
def test_random_runs_expose_a_baseline(kind: str, guarantee: str) -> None:
    """`tense` has the unbounded potential of M. Ji and M. Egerstedt, and `deaf` has no safety filter."""
    assert any(failures([random_run(seed, kind)], guarantee) for seed in range(100))
