"""The distances that follow from the models of vehicles with inertia, for ``swarm check``."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import ahead_at, fastest, model_of
from swarm_consensus.scenario.placement import link_length, room, separation


def consequences(scenario: Scenario) -> Iterator[str]:
    control = scenario.control
    for name, speed in fastest(scenario).items():
        model = model_of(scenario, name)
        if not model.trails:
            continue
        apart, clear, rests = separation(model, model), room(model), model.stopping(speed)
        met = apart + 2.0 * ahead_at(model, speed, control)
        # it trails by its stopping distance on a power failure, and keeps its last command if only the node fails
        lies = model.reach + max(rests, (1.0 / control.rate_hz + model.silence) * speed)
        yield f"{name}: told to stop at {speed:g} m/s it rests after {rests:.2f} m"
        yield (
            f"{name}: two of them keep {apart:.2f} m between their centres at rest; at {speed:g} m/s they need "
            f"{met:.1f} m between them to meet head on and stop in time"
        )
        yield (
            f"{name}: it keeps {clear:.2f} m from walls and the fence, so that the narrowest door is "
            f"{2.0 * clear:.2f} m wide"
        )
        yield f"{name}: a link of two is at most {link_length(scenario, model, model):.2f} m long"
        yield f"{name}: one that dies may lie {lies:.2f} m from its last reference"
