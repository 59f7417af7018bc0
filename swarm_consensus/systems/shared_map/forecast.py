"""What ``swarm check`` says about explorers: their doors, and a team's speed as docs/benchmarks.md measures it."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.network.walls import wall_ranges
from swarm_consensus.safety.wall_density import unmapped_range
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.placement import link_length
from swarm_consensus.scenario.roster import robot_names

_PARTING = "; rovers that scan a full turn are faster with control.separation: scanner"


def door_advice(scenario: Scenario) -> Iterator[str]:
    """Yield which exploring rovers could pass narrower doors if their shape were known."""
    if scenario.mission.behaviour != "explore":
        return
    for name in dict.fromkeys(entry.vehicle for entry in scenario.robots):
        model = model_of(scenario, name)
        if model.scanners and model.kind == "rover" and model.trails and model.footprint is None:
            yield (
                f"{name}: it counts as a disc of {2.0 * model.radius:.2f} m; if it is a rectangle, state footprint_m, "
                "and it enters narrower doors"
            )


def exploration_gain(scenario: Scenario) -> Iterator[str]:
    """Yield how far the links of a team with scanners reach, and what it gains over one robot."""
    scouts = [model for model in models_of(scenario) if model.scanners]
    if scenario.mission.behaviour != "explore" or not scouts or len(robot_names(scenario)) < 2:
        return
    if scenario.control.separation == "scanner":
        yield "exploration: the robots may part, so four are about twice as fast as one"
        return
    radio, sight = scenario.radio, max(scanner.range for model in scouts for scanner in model.scanners)
    link = min(link_length(scenario, model, model) for model in scouts)
    if radio.walls != "block":
        gain = "about twice as fast as one" if link >= 2.0 * sight else f"held close together{_PARTING}"
        yield f"exploration: links reach {link:.1f} m, also through walls, so four robots are {gain}"
        return
    ranges = wall_ranges(radio.attenuation)
    margins = radio.range_m - link  # m
    reaches = [f"{each - margins:.1f} m through {count}" for count, each in enumerate(ranges[:2], 1)]
    unseen = unmapped_range(ranges)[0]
    walls = f", {' and '.join(reaches)} discovered walls" if reaches else ""
    beyond = f", and {unseen - margins:.1f} m through unseen space" if unseen else ""
    spreads = unseen and ranges[0] - margins > sight
    gain = "about 1.5 times as fast as one" if spreads else f"hardly faster than one{_PARTING}"
    yield f"exploration: links reach {link:.1f} m in line of sight{walls}{beyond}, so four robots are {gain}"
