"""The tracking error of one drone whose setpoint stops while it speeds up or turns, as after a lost link."""

from __future__ import annotations

from sitl.faults import Kind
from sitl.lockstep import Field
from sitl.pictures import WIND, vehicle
from sitl.programs import site
from sitl.steps import Start, boot, take_off
from swarm_consensus.safety.trail import off_by
from swarm_consensus.systems.tasks.model.status import TaskStatus

RUN_UPS_S = (0.0, 1.0, 2.0, 3.0, 4.0, 5.0, 7.0, 10.0)  # from rest
TURNS_S = (0.0, 1.0, 2.0, 3.5, 5.0, 6.5, 8.0)  # from the end of a lane
STOP_S = 8.0


def sudden_stops(start: Start, kind: Kind, speed: float) -> Field:
    """The drone flies downwind to a survey, with a speed limit, m/s. The error is that of its estimate, as in A1."""
    near, far = 25.0 * speed, 33.0 * speed
    corners = [[near, near], [far, near], [far, near + 200], [near, near + 200]]
    survey = {"polygon_m": corners, "altitude_m": 10, "swath_m": 21, "angle_rad": 0}
    world = site([(0, 0, 10)]) | {
        "bounds_m": [[-50, -50], [600, 600]],
        "altitude_m": [2, 30],
        "control": {"margin_m": 0.7},
        "vehicles": {"copter": vehicle(kind, speed)},
        "mission": {"behaviour": "tasks"},
        "tasks": [{"name": "field", "survey": survey}],
        "duration_s": 1200,
    }
    field = start(kind, world, [kind.with_battery | kind.with_wind(WIND)])
    boot(field)
    take_off(field)

    def is_on_lane() -> bool:
        return field.status[0].report_of(TaskStatus).activity == "surveying"

    for seconds in RUN_UPS_S:
        _stop_after(field, seconds, "speeding_up_m")
    for seconds in TURNS_S:
        field.judge.expect(field.run(90, is_on_lane) and field.run(60, lambda: not is_on_lane()), "it flies no lane")
        _stop_after(field, seconds, "turning_m")
    field.judge.note("tracking_m", field.shield(0).config.vehicle.reach)
    return field


def _stop_after(field: Field, seconds: float, figure: str) -> None:
    shield, errors = field.shield(0), list[float]()
    field.each_tick = lambda: errors.append(off_by(tuple(field.seen[0].position), shield.tail, shield.setpoint))
    field.run(seconds)
    shield.announce_stop(shield.peers.liveness.tick + round(STOP_S * shield.config.rate))
    field.run(STOP_S)
    field.judge.note(figure, max(errors))
    field.judge.expect(max(errors) <= shield.config.vehicle.reach, "it has exceeded its tracking error bound")
