"""What a rover and a multirotor are."""

from __future__ import annotations

import math
from dataclasses import dataclass
from importlib import import_module
from typing import Any

FOLLOW_GAIN = 2.5  # 1/s, on the distance between vehicle and reference
LEASH = 0.6  # of the tracking bound: so far a reference may run ahead; the rest is for noise and for what swings out
CALM = 0.5  # of 1 / lag: with more gain a vehicle with inertia swings about its reference, as ArduCopter did at 1.3
LIFT = 0.5  # m, least height of a take-off: autopilots do not detect a lower one reliably
RESERVE = 1.3  # the command may exceed the speed limit by so much, so that a vehicle that fell behind catches up


@dataclass(frozen=True, slots=True)
class VehicleModel:
    """The facts about a vehicle that safety rests on."""

    kind: str  # "multirotor" or "rover"
    radius: float  # m, of the sphere about the body's centre that holds the body
    speed: float  # m/s, greatest speed limit that a scenario may set, and the default
    tracking: float  # m, the followed point of the vehicle stays this near its reference
    lookahead: float  # m, from the body's centre to the followed point, forward
    yaw_rate: float  # rad/s, greatest
    height: float  # m, of the body's centre above ground when it rests there
    lag: float = 0.0  # s, and
    braking: float = math.inf  # m/s^2: told to stop at speed v it comes to rest after lag v + v^2 / (2 braking), m
    silence: float = 0.0  # s, for which it goes on as told last when no further command comes
    localisation: tuple[float, float] = (0.0, 0.0)  # m, bound on the position error: horizontal, vertical

    @property
    def trails(self) -> bool:
        """Whether it has inertia: its body comes after its reference, which is where it would come to rest."""
        return self.lag > 0.0 or self.braking < math.inf

    @property
    def gain(self) -> float:
        """Greatest gain on the distance between vehicle and reference, 1/s."""
        return FOLLOW_GAIN if self.lag <= 0.0 else min(FOLLOW_GAIN, CALM / self.lag)

    def stopping(self, speed: float) -> float:
        """Return how far it goes on from a speed, m/s, once it is told to stop, m."""
        return (self.lag + 0.5 * speed / self.braking) * speed

    @property
    def reach(self) -> float:
        """Greatest distance from the reference to the body's centre, m."""
        return self.tracking + self.lookahead

    @property
    def uncertainty(self) -> float:
        """Greatest distance from the estimated position to the true one, m."""
        return math.hypot(*self.localisation) if self.dims == 3 else self.localisation[0]

    @property
    def headroom(self) -> float:
        """Distance that the reference keeps from either end of the altitude band, m."""
        return self.reach + self.localisation[1]

    @property
    def dims(self) -> int:
        """Dimensions it moves in: 2 on the ground, 3 in the air."""
        return 3 if self.kind == "multirotor" else 2


VEHICLES = {
    "multirotor": VehicleModel(
        kind="multirotor", radius=0.07, speed=1.0, tracking=0.2, lookahead=0.0, yaw_rate=2.0, height=0.02
    ),
    "rover": VehicleModel(
        kind="rover", radius=0.18, speed=0.6, tracking=0.08, lookahead=0.1, yaw_rate=6.0, height=0.06
    ),
}


def pace(model: VehicleModel, limit: float, rate: int) -> float:
    """Return the greatest speed of a reference, m/s, below a limit: in a tick it runs ahead by a leash at most."""
    return min(limit, LEASH * model.tracking * rate)


def takeoff_altitude(model: VehicleModel, floor: float, start: float) -> float:
    """Return the altitude up to which the autopilot takes off, m; above it the safety filter controls the climb.

    Parameters
    ----------
    model
        The vehicle.
    floor, start
        Lower end of the altitude band, and altitude of the robot's start in the world file, m.
    """
    return min(start, max(floor + model.headroom, model.height + LIFT))


def __getattr__(name: str) -> Any:
    """Return what drivers written for version 0.1 look for here: `following`, where it is now, needs this module."""
    if name not in {"admit", "follow", "followed_point", "heading_of"}:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(import_module("swarm_consensus.robot.following"), name)
