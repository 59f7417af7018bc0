"""The distances that follow from the models of vehicles with inertia, for ``swarm check``."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.safety.wall_margin import SPENT
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import ahead_at, fastest, model_of
from swarm_consensus.scenario.placement import link_length, room, separation


def consequences(scenario: Scenario) -> Iterator[str]:
    control = scenario.control
    for name, speed in fastest(scenario).items():
        model = model_of(scenario, name)
        if not model.trails:
            continue
        apart, clear, braking = separation(model, model), room(model), model.stopping(speed)
        head_on = apart + 2.0 * ahead_at(model, speed, control)
        # it trails by its stopping distance on a power failure, and keeps its last command if only the node fails
        overrun = model.reach + max(braking, (1.0 / control.rate_hz + model.silence) * speed)
        yield f"{name}: stopping distance from {speed:g} m/s is {braking:.2f} m"
        yield (
            f"{name}: minimum separation is {apart:.2f} m between centres at rest; two that approach head-on "
            f"at {speed:g} m/s need {head_on:.1f} m to stop in time"
        )
        if model.on_axle and model.lookahead:
            yield f"{name}: lookahead_m: 0 saves {2.0 * model.lookahead:.2f} m of that, once all robots are updated"
        yield (
            f"{name}: clearance from walls and the geofence is {clear:.2f} m, so a passage must be "
            f"{2.0 * clear:.2f} m wide"
        )
        if model.on_axle and model.creep_reach < model.tracking:
            wide = 2.0 * (clear + (model.tracking - model.creep_reach) / SPENT)
            yield f"{name}: it slows to {model.creep_speed:.2f} m/s there; {model.speed:g} m/s need {wide:.2f} m"
        yield f"{name}: longest link between two of them is {link_length(scenario, model, model):.2f} m"
        yield f"{name}: after a failure it may come to rest up to {overrun:.2f} m from its last setpoint"
