"""An outside attacker's radio has no effect on authenticated frames, and does harm without authentication."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace
from small_world import small_world

from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.schema import Attacker

STRANGER = load(Path(__file__).parents[2] / "worlds" / "stranger.yaml")
# no packet loss: otherwise the attacker could deliver a genuine frame that a robot had missed, and change the run
FLAWLESS = replace(STRANGER, radio=replace(STRANGER.radio, loss=0.0), duration_s=14.0)


def digest(scenario: Scenario) -> str:
    return str(judged_run(scenario, 1).metrics["trajectory_sha256"])


@pytest.mark.release
@pytest.mark.parametrize("seal", ["identity", "group"])
def test_with_authentication_an_attack_leaves_the_trajectories_bit_identical(seal: str) -> None:
    sealed = replace(FLAWLESS, security=Security(seal=seal))  # type: ignore[arg-type]
    assert digest(sealed) == digest(replace(sealed, attackers=[]))


@pytest.mark.slow
@pytest.mark.parametrize("seal", ["identity", "none"])
def test_forged_positions_make_two_rovers_collide_only_without_authentication(seal: str) -> None:
    """The rovers swap places head on. Forged frames put each far from where it is, in whichever direction."""
    world = small_world(
        radio={"range_m": 15},
        control={"redundancy": 0},
        robots=[
            {"name": "west", "vehicle": "rover", "position_m": [-1.5, 0]},
            {"name": "east", "vehicle": "rover", "position_m": [1.5, 0], "heading_rad": 3.14},
        ],
        mission={"behaviour": "go_to", "goals_m": {"west": [3, 0], "east": [-3, 0]}},
        security={"seal": seal},
        attackers=[{"name": "mallory", "position_m": [0, 3], "does": ["forge"], "packets": 8, "from_s": 0.5}],
        duration_s=6,
    )
    verdict = judged_run(parse_values(world), 0)
    is_warned = any(note.startswith("security.seal is none: frames are not authenticated") for note in verdict.notes)
    assert (verdict.metrics["contacts"] > 0) == is_warned == (seal == "none")


@pytest.mark.release
@pytest.mark.parametrize("kind", ["forge", "alter"])
def test_each_kind_of_forgery_is_accepted_without_authentication(kind: str) -> None:
    mallory = Attacker(name="mallory", position_m=[-3, 0], does=[kind], range_m=12.0)  # type: ignore[list-item]
    scenario = replace(FLAWLESS, attackers=[mallory], duration_s=6.0, security=Security(seal="none"))
    assert digest(scenario) != digest(replace(scenario, attackers=[]))
