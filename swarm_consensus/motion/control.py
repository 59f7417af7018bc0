"""A law's control input as papers state it, and its validation."""

from __future__ import annotations

import reprlib
from collections.abc import Mapping
from typing import Any

import msgspec
import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.plugins import PluginError

MOST_SHARED, MOST_LOGGED = 48, 256  # numbers, of all names together
MOST_NAMES = 8  # of shared values, and again of logged ones
LONGEST_NAME = 16  # characters
MOST_AXES = 3
_LARGEST = 1e100  # of a command; the safety filter squares it


class Control(msgspec.Struct, frozen=True, kw_only=True):
    """The output of a law. Give a `velocity`, an `acceleration`, or a `speed` and a `yaw_rate`; with none, it stands.

    The safety filter runs after each kind of command. d is 2 for a ground robot, and 3 for an aerial one.

    Attributes
    ----------
    velocity : array_like or None
        World frame, shape (d,), m/s.
    acceleration : array_like or None
        World frame, shape (d,), m/s^2. It is added to `Situation.velocity`, which has passed the filter.
    speed, yaw_rate : float or None
        Along the heading, m/s, and counter-clockwise, rad/s. If one is omitted, it is 0. A drone keeps its altitude.
    share : mapping of str to array_like
        Values for `Situation.shared` of the robots that listen to this one. Each is sent until it is replaced.
        At most 48 finite numbers under 8 names.
    log : mapping of str to array_like
        Values for the series ``log/NAME``, the report and the flight record. At most 256 numbers under 8 names.
    arrived : bool
        Whether the robot reports that it is at its goal.

    Examples
    --------
    >>> Control(speed=0.2, yaw_rate=-0.5, log={"error": 0.1}).yaw_rate
    -0.5
    """

    velocity: ArrayLike | None = None
    acceleration: ArrayLike | None = None
    speed: float | None = None
    yaw_rate: float | None = None
    share: Mapping[str, ArrayLike] = {}
    log: Mapping[str, ArrayLike] = {}
    arrived: bool = False


class CheckedControl(msgspec.Struct, frozen=True):
    """A valid `Control`, with its own copy of each array."""

    velocity: Array | None
    acceleration: Array | None
    twist: tuple[float, float] | None  # speed and yaw rate
    share: dict[str, Array]
    log: dict[str, Array]
    arrived: bool


def checked_control(control: Control, dims: int, source: str) -> CheckedControl:
    """Validate what `source` has returned for a robot with d = `dims`, or raise `PluginError`."""
    given = [name for name in ("velocity", "acceleration", "speed", "yaw_rate") if getattr(control, name) is not None]
    if len(given) > 1 and given != ["speed", "yaw_rate"]:
        raise PluginError(
            f"{source} returned a Control with {' and '.join(given)}; give a velocity, an acceleration, or a speed "
            "and a yaw_rate"
        )
    shapes = {"velocity": (dims,), "acceleration": (dims,), "speed": (), "yaw_rate": ()}
    command = {name: _command(getattr(control, name), name, shapes[name], source) for name in given}
    is_twist = "speed" in command or "yaw_rate" in command
    share = _named(control.share, "share", MOST_SHARED, source)
    for name, value in share.items():
        if not np.isfinite(value).all():
            raise PluginError(f"{source} returned share[{name!r}]={_shown(value.tolist())}, must be finite")
    if not isinstance(control.arrived, bool | np.bool_):
        raise PluginError(f"{source} returned arrived={_shown(control.arrived)}, must be True or False")
    return CheckedControl(
        velocity=command.get("velocity"),
        acceleration=command.get("acceleration"),
        twist=(float(command.get("speed", 0.0)), float(command.get("yaw_rate", 0.0))) if is_twist else None,
        share=share,
        log=_named(control.log, "log", MOST_LOGGED, source),
        arrived=bool(control.arrived),
    )


def require_room(values: Mapping[str, Array], field: str, most: int, source: str) -> None:
    """Raise `PluginError` if the values have too many names, or more than `most` numbers."""
    size = sum(value.size for value in values.values())
    if size > most or len(values) > MOST_NAMES:
        raise PluginError(
            f"{source} has returned {size} numbers under {len(values)} names in {field}, must be at most {most} "
            f"under {MOST_NAMES}"
        )


def _command(value: Any, field: str, shape: tuple[int, ...], source: str) -> Array:
    numbers = _real(value, field, source)
    if numbers.shape != shape:
        expected = f"of shape {shape}" if shape else "one number"
        raise PluginError(f"{source} returned {field} of shape {numbers.shape}, must be {expected}")
    if not all(abs(number) < _LARGEST for number in numbers.ravel().tolist()):
        raise PluginError(f"{source} returned {field}={numbers.tolist()}, must be finite")
    return numbers


def _named(values: Any, field: str, most: int, source: str) -> dict[str, Array]:
    if not isinstance(values, Mapping):
        raise PluginError(f"{source} returned {field}={_shown(values)}, must be a dictionary of numbers by name")
    found = {}
    for name, value in values.items():
        if not (isinstance(name, str) and name.isascii() and name.isidentifier() and len(name) <= LONGEST_NAME):
            expected = f"a variable name of at most {LONGEST_NAME} ASCII characters"
            raise PluginError(f"{source} returned the name {_shown(name)} in {field}, must be {expected}")
        numbers = found[str(name)] = _real(value, f"{field}[{name!r}]", source)
        if numbers.ndim > MOST_AXES or not numbers.size:
            expected = f"must not be empty or have more than {MOST_AXES} axes"
            raise PluginError(f"{source} returned {field}[{name!r}] of shape {numbers.shape}, {expected}")
    require_room(found, field, most, source)
    return found


def _real(value: Any, field: str, source: str) -> Array:
    try:
        return np.asarray(value).astype(float, casting="same_kind")
    except Exception:
        raise PluginError(f"{source} returned {field}={_shown(value)}, must be real numbers") from None


def _shown(value: Any) -> str:
    """Return a value on one short line, since it becomes the robot's status."""
    return " ".join(reprlib.repr(value).split())
