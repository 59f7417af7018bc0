"""The judge finds each broken rule of the site. The robots break it because their world file differs from the truth."""

from __future__ import annotations

from typing import Any

import pytest
from campaign.cases import Case
from campaign.draft import rectangle
from campaign.judge import with_guarantees
from campaign.runs import run

from swarm_consensus.robot.agent import Agent
from swarm_consensus.scenario.configuration import agent_configs

pytestmark = pytest.mark.slow

ASIDE = rectangle(-3.7, 2.7, 0.2, 0.2)
CART = {"kind": "rover", "like": "rover", "speed_m_s": 0.6, "tracking_m": 0.2}
LOG = {"election_s": 2}
OPERATED = {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}


def world(**keys: Any) -> dict[str, Any]:
    base = {
        "file_version": 1,
        "name": "hall",
        "bounds_m": [[-4, -3], [4, 3]],
        "radio": {"range_m": 12},
        "control": {"rate_hz": 5},
        "vehicles": {"cart": CART},
        "robots": [{"name": name, "vehicle": "cart", "position_m": [-2, y]} for name, y in (("a", -1), ("b", 1))],
        "mission": {"behaviour": "go_to", "goals_m": {"a": [3, -1], "b": [3, 1]}},
        "duration_s": 12,
    }
    return with_guarantees(base | keys)


def found_with(truth: dict[str, Any], belief: dict[str, Any]) -> set[str]:
    """Return the kinds of findings in a true world whose robots have been given another."""
    believed = Case(belief)
    configs = agent_configs(believed.scenario, believed.make_engine().robots)
    return {each.kind for each in run(Case(truth), lambda config, **parts: Agent(configs[config.index], **parts))}


@pytest.mark.parametrize(
    ("rule", "kind"),
    [
        ({"speed_m_s": 0.3}, "over_zone_speed"),
        ({"capacity": 1}, "over_zone_capacity"),
        ({"door": True}, "door_contacts"),
        ({"direction_rad": 3.14}, "wrong_way"),
    ],
)
def test_robots_that_ignore_the_rule_of_a_zone_are_found(rule: dict[str, Any], kind: str) -> None:
    zone = {"name": "middle", "polygon_m": rectangle(0.0, 0.0, 0.8, 2.0)}  # both rovers drive through it, side by side
    assert kind in found_with(world(zones=[zone | rule], agreement=LOG), world(zones=[zone], agreement=LOG))


def test_robot_that_enters_a_zone_which_it_knows_to_be_closed_is_found() -> None:
    def closed(polygon: list[list[float]]) -> dict[str, Any]:
        order = {"at_s": 0, "operator": "ada", "heard_by": ["a", "b"], "order": "close", "zone": "works"}
        zones = [{"name": "works", "polygon_m": polygon}]
        return world(zones=zones, agreement=LOG, commands=[order], **OPERATED)

    ahead = rectangle(1.5, 0.0, 0.3, 3.0)
    assert "closed_zone" not in found_with(closed(ahead), closed(ahead))
    assert "closed_zone" in found_with(closed(ahead), closed(ASIDE))


def test_action_with_the_wrong_heading_is_found() -> None:
    def depot(heading: float) -> dict[str, Any]:
        places = [{"name": "shelf", "at_m": [-1.5, -1], "heading_rad": heading, "within_m": 0.1}]
        tasks = [{"name": "order", "stops": [{"place": "shelf", "action": "load"}]}]
        return world(places=places, tasks=tasks, mission={"behaviour": "tasks"}, agreement=LOG)

    assert "wrong_pose" in found_with(depot(0.3), depot(0.0))


def test_only_the_true_rectangle_makes_a_contact() -> None:
    """Robot a passes 0.3 m from a pallet that it does not know of, which is within its bounding circle either way."""

    def passing(footprint: list[float]) -> set[str]:
        pallet = {"polygon_m": rectangle(0.0, -1.6, 0.3, 0.3), "known": False}
        cart = {"kind": "rover", "footprint_m": footprint, "speed_m_s": 0.6, "tracking_m": 0.2}
        truth = world(vehicles={"cart": cart}, obstacles=[pallet], duration_s=8)
        return found_with(truth, truth | {"obstacles": []})

    assert "contacts" not in passing([0.8, 0.4])
    assert "contacts" in passing([0.4, 0.8])


def test_drone_that_passes_too_high_over_a_valley_is_found() -> None:
    """At its altitude of 3 m it is 5 m above the bottom, and must be at most 4 m."""
    level = world(
        robots=[{"name": "a", "vehicle": "multirotor", "position_m": [-3, 0, 3], "speed_m_s": 0.6}],
        mission={"behaviour": "go_to", "goals_m": {"a": [3, 0]}},
        altitude_m=[0.5, 4],
    )
    valley = level | {"terrain": {"south_west_m": [-4, -3], "cell_m": 1, "heights_m": [[0] * 4 + [-2] + [0] * 4] * 7}}
    assert "inside_fence" not in found_with(valley, valley)
    assert "inside_fence" in found_with(valley, level)


def test_drone_that_passes_too_low_over_a_ridge_is_found() -> None:
    """At its altitude of 2 m it is 0.3 m above the crest, and must be 0.5 m."""
    level = world(
        robots=[{"name": "a", "vehicle": "multirotor", "position_m": [-3, 0, 2], "speed_m_s": 0.6}],
        mission={"behaviour": "go_to", "goals_m": {"a": [3, 0]}},
        altitude_m=[0.5, 4],
    )
    ridge = level | {"terrain": {"south_west_m": [-4, -3], "cell_m": 2, "heights_m": [[0, 0, 1.7, 0, 0]] * 4}}
    assert "inside_fence" not in found_with(ridge, ridge)
    assert "inside_fence" in found_with(ridge, level)
