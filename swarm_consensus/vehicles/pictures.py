"""The two messages between a robot and the program that drives its camera. Each is a JSON object on a text topic."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta

TRIGGER, PICTURE = "task/trigger", "task/picture"  # topics
CONFIRM_S = 2.0  # after its trigger, within which a picture must be confirmed


class Trigger(msgspec.Struct, frozen=True):
    """A request to take a picture, with the body's pose then. The geographic position needs the world's ``origin``."""

    number: int  # counts along all lanes, so a picture that is taken twice has the same number
    x: float  # m
    y: float
    z: float
    heading: float  # rad, counter-clockwise from east
    task: str = ""
    time_s: float = 0.0  # by the robot's clock: Unix time, or since the start of a simulation
    latitude: float | None = None  # degrees
    longitude: float | None = None
    altitude: float | None = None  # m above sea level


class PictureTaken(msgspec.Struct, frozen=True):
    """Confirms the trigger with this `number`. The position of the exposure replaces the trigger's, if it is given."""

    number: int
    latitude: Annotated[float, Meta(ge=-90.0, le=90.0)] | None = None
    longitude: Annotated[float, Meta(ge=-180.0, le=180.0)] | None = None
    altitude: Annotated[float, Meta(ge=-1000.0, le=20_000.0)] | None = None  # m above sea level
