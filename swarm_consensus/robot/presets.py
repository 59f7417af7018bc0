"""Vehicle and scanner presets for world files. docs/vehicles.md and docs/how-to/scanner.md give the sources."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from math import inf, nan, pi, radians, tau

from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.vehicle import ScannerModel, VehicleModel

_OTHERS = {
    "crazyflie": VehicleModel(
        kind="multirotor",
        radius=0.075,
        speed=1.0,
        tracking=0.2,
        lookahead=0.0,
        yaw_rate=2.0,
        height=0.02,
        lag=0.3,
        braking=3.0,
        silence=0.5,
    ),
    "copter_450": VehicleModel(
        kind="multirotor",
        radius=0.36,
        speed=3.0,
        tracking=0.5,
        lookahead=0.0,
        yaw_rate=1.5,
        height=0.15,
        lag=0.53,
        braking=2.9,
        silence=0.3,
    ),
    "px4_quad": VehicleModel(
        kind="multirotor",
        radius=0.36,
        speed=3.0,
        tracking=1.2,
        lookahead=0.0,
        yaw_rate=1.5,
        height=0.15,
        lag=0.6,
        braking=2.9,
        silence=0.6,
        localisation=(1.5, 1.3),
    ),
    "turtlebot": VehicleModel(
        kind="rover",
        radius=0.25,
        speed=0.3,
        tracking=0.08,
        lookahead=0.1,
        yaw_rate=1.9,
        height=0.18,
        lag=0.2,
        braking=0.9,
        silence=0.5,
    ),
    "turtlebot3": VehicleModel(
        kind="rover",
        radius=0.125,
        speed=0.22,
        tracking=0.06,
        lookahead=0.05,
        yaw_rate=2.84,
        height=0.096,
        lag=0.2,
        braking=1.0,
        silence=0.5,
        wheel_speed=0.209,
        track=0.16,
    ),
    "table_top": VehicleModel(
        kind="rover",
        radius=0.055,
        speed=0.2,
        tracking=0.05,
        lookahead=0.0,
        yaw_rate=3.6,
        height=0.03,
        lag=0.1,
        braking=1.0,
        silence=0.5,
        wheel_speed=0.2,
        track=0.105,
    ),
    "jackal": VehicleModel(
        kind="rover",
        radius=0.333,
        speed=1.0,
        tracking=0.15,
        lookahead=0.0,
        yaw_rate=2.0,
        height=0.125,
        lag=0.12,
        braking=2.0,
        silence=0.5,
    ),
    "outdoor_rover": VehicleModel(
        kind="rover",
        radius=0.63,
        speed=1.0,
        tracking=0.25,
        lookahead=0.4,
        yaw_rate=1.0,
        height=0.2,
        lag=0.2,
        braking=1.0,
        silence=0.5,
    ),
}
CAUTIOUS = {"multirotor": "copter_450", "rover": "outdoor_rover"}  # default preset of each kind
HOKUYO_NO_ECHO = 65.533  # m
UNTIMED_SPEED = 1.0  # m/s; the error of a scanner whose beams have no times includes half a sweep at this speed


@dataclass(frozen=True, slots=True)
class ScannerPreset:
    """A device, and the sensor_msgs/LaserScan that its driver publishes by default."""

    model: ScannerModel
    angles: tuple[float, float, float]  # rad: angle_min, angle_max and angle_increment
    limits: tuple[float, float]  # m: range_min and range_max, which need not be those of the device
    far: float  # the range of a beam without an echo
    near: float  # the range of a beam that ends within the minimum range
    sweep: float = 1.0  # share of a period from the first measurement to the last
    stamps_end: bool = False  # the stamp is that of the last measurement
    is_timed: bool = True  # it sets time_increment
    jitter: int = 0  # by which the number of beams varies with the motor's speed
    trims: bool = False  # it cuts the beams without a return off both ends


_LDS = ScannerModel(no_return="nan", last_beam_first=True)
_WIDE, _EDGE, _CAMERA = ScannerModel(range=10.0, field_of_view=1.5 * pi), 0.75 * pi, radians(87.0)
SCANNERS = {
    "rplidar_a1": ScannerPreset(
        ScannerModel(beams=1080, rate=6.7, min_range=0.15, last_beam_first=True),
        (-pi, pi, tau / 1079), (0.05, 12.0), inf, inf,
    ),
    "lds_01": ScannerPreset(
        replace(_LDS, range=3.5, rate=5.0, min_range=0.12, no_return="zero"),
        (0.0, radians(359.0), radians(1.0)), (0.12, 3.5), 0.0, 0.0, stamps_end=True,
    ),
    "lds_02": ScannerPreset(
        replace(_LDS, range=8.0, beams=230, min_range=0.16),
        (0.0, tau, tau / 230), (0.0, 100.0), nan, nan, stamps_end=True, jitter=4, trims=True,
    ),
    "lds_03": ScannerPreset(
        replace(_LDS, beams=399, min_range=0.1),
        (0.0, tau, tau / 400), (0.1, 100.0), nan, nan, stamps_end=True, jitter=4,
    ),
    "hokuyo_ust": ScannerPreset(
        replace(_WIDE, beams=1081, rate=40.0, min_range=0.02, no_return="above_max"),
        (-_EDGE, _EDGE, radians(0.25)), (0.02, 30.0), HOKUYO_NO_ECHO, nan, sweep=0.75,
    ),
    "sick_tim": ScannerPreset(
        replace(_WIDE, beams=811, rate=15.0, no_return="zero"),
        (-_EDGE, _EDGE, radians(1 / 3)), (0.0, 100.0), 0.0, 0.0, sweep=0.75,
    ),
    "velodyne_vlp16": ScannerPreset(
        ScannerModel(range=30.0, beams=898, min_range=0.9, error=0.1),
        (-pi, pi, 0.007), (0.0, 200.0), inf, inf, stamps_end=True, is_timed=False,
    ),
    "realsense_d435": ScannerPreset(
        ScannerModel(range=10.0, field_of_view=_CAMERA, beams=848, rate=30.0, min_range=0.45, no_return="nan"),
        (-0.5 * _CAMERA, 0.5 * _CAMERA, _CAMERA / 847), (0.45, 10.0), nan, nan, sweep=0.0,
    ),
}  # fmt: skip


def presets() -> Mapping[str, VehicleModel]:
    """Return all presets, including a program's changes to `VEHICLES`."""
    return {**VEHICLES, **_OTHERS}
