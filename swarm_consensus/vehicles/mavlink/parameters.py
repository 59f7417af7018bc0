"""Rules for the autopilot parameters on which the world file's vehicle data depend.

The world file states a vehicle's speed, stopping distance and command timeout. They are true only if the autopilot is
configured accordingly, and if none of its failsafes flies across the paths of other robots.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from swarm_consensus.safety.vehicle import VehicleModel

LATENCY = 0.1  # s, from the robot's last command to the start of the autopilot's timeout
SHORTEST = 0.2  # s: with a shorter timeout the autopilot brakes for every lost command
REACTION = 0.15  # s, from a new setpoint to a new tilt; measured: 0.17 to 0.3 s
SHARE = 0.8  # fraction of the stopping distance that braking at full deceleration may use
TOLERANCE = 1e-4  # relative: parameters have 32 bits


@dataclass(frozen=True, slots=True)
class Stated:
    """The vehicle data that the world file states."""

    speed: float  # m/s, the robot's limit
    model: VehicleModel
    extent: tuple[float, float] = (0.0, 0.0)  # m, greatest distance and altitude from its start; 0: not known
    altitude: str = ""  # outdoors, what the altitude is measured from: "pad" or "sea"

    def deceleration(self) -> float:
        """Return the least deceleration, m/s^2, that keeps the stated stopping distance from full speed."""
        return self.speed**2 / (2.0 * SHARE * self._braking_distance(self.speed))

    def jerk(self, deceleration: float) -> float:
        """Return the minimum jerk, m/s^3, that keeps the stopping distance from full speed and from a third of it.

        With jerk J and maximum deceleration A, the stopping distance is v^2 / 2A + v A / 2J if A is reached, which
        requires v >= A^2 / J. Otherwise it is v sqrt(v / J).
        """
        most = max(deceleration, self.deceleration())  # a lower deceleration is reported by its own rule
        return max(self._jerk(v, most) for v in (self.speed, self.speed / 3.0))

    def _jerk(self, speed: float, most: float) -> float:
        distance = self._braking_distance(speed)
        short = speed**3 / distance**2
        if most**2 >= speed * short:
            return short
        left = distance - speed**2 / (2.0 * most)
        return speed * most / (2.0 * left) if left > 0.0 else math.inf

    def _braking_distance(self, speed: float) -> float:
        """Return the stopping distance without the reaction, m; always positive, so that bounds are finite."""
        return max(self.model.stopping(speed) - REACTION * speed, 1e-3 * speed)


@dataclass(frozen=True, slots=True)
class ParameterRule:
    """The allowed values of one parameter."""

    names: Mapping[str, float]  # from the newest firmware to the oldest, each with its conversion factor to SI
    why: str  # the consequence of a wrong value
    among: tuple[float, ...] = ()  # allowed values, the recommended one first
    clear: int = 0  # bit mask that must be clear
    most: Callable[[Stated], float] | None = None  # in SI
    least: Callable[[Stated, float], float] | None = None  # in SI, given the other parameter
    other: str = ""  # any name of the parameter on which the least value depends
    limit: float = 0.0  # in SI: the lowest (with `most`) or highest (with `least`) value that the autopilot accepts
    usual: float | None = None  # the repair of a value beyond `most` or `least`; None: that bound
    instead: str = ""  # advice if no accepted value satisfies the rule
    optional: bool = False  # not every firmware has it
    when: tuple[str, ...] = ()  # the rule applies only if one of these parameters is positive
    unless: tuple[str, ...] = ()  # and only if none of these is
    altitudes: tuple[str, ...] = ("", "pad", "sea")  # the values of `Stated.altitude` with which the rule applies
    manual: bool = False  # a safety setting that is the user's choice, so the driver never changes it
    also: tuple[str, ...] = ()  # read with it, and saved with it since the autopilot changes them with it


@dataclass(frozen=True, slots=True)
class ParameterValue:
    """A parameter as an autopilot reported it."""

    value: float
    kind: int  # MAV_PARAM_TYPE


@dataclass(frozen=True, slots=True)
class ParameterFault:
    """A parameter that breaks a rule."""

    name: str
    value: float
    repair: float | None  # the value to set; None: the user has to act
    bound: str
    why: str

    def __str__(self) -> str:
        """Return the name, value, bound and reason as a sentence."""
        return f"{self.name} is {self.value:g}, must be {self.bound}: {self.why}"


LONGER = "the vehicle would take longer to stop than the world file states"
CROSSES = "a return to launch would cross the paths of other robots"
FASTER = "the autopilot would fly faster than other robots expect"
PAD = ("pad",)
WANDERS = "the altitude must rest on the barometer, since GNSS height wanders by metres; with RTK, use level:=false"
NO_CAMERA = "the survey needs a camera that the driver triggers; set one up, or use camera:=false and task/trigger"
MEASURE = "state the measured lag_s and braking_m_s2 in the world file"
_SLOWER = "give the vehicle a higher speed in the world file"
_FENCED = "the autopilot's fence lies inside the world; widen it, or shrink bounds_m and altitude_m"


def limited(
    names: Mapping[str, float], why: str, most: Callable[[Stated], float], least: float = 0.0, optional: bool = False
) -> ParameterRule:
    """Return the rule for a speed limit that the autopilot cannot set below `least`."""
    return ParameterRule(names, why, most=most, limit=least, instead=_SLOWER, optional=optional)


def braking(names: Mapping[str, float], most: float) -> ParameterRule:
    """Return the rule for a deceleration limit that the autopilot cannot set above `most`."""
    return ParameterRule(names, LONGER, least=lambda stated, _: stated.deceleration(), limit=most, instead=MEASURE)


def jerking(names: Mapping[str, float], other: str, most: float) -> ParameterRule:
    """Return the rule for the jerk limit that goes with the deceleration limit `other`."""
    return ParameterRule(
        names, LONGER, least=lambda stated, now: stated.jerk(now), other=other, limit=most, instead=MEASURE
    )


def patient(names: Mapping[str, float]) -> ParameterRule:
    """Return the rule for an autopilot's setpoint timeout."""
    return ParameterRule(
        names,
        "the vehicle would keep flying for longer than silence_s after its commands stop",
        most=lambda stated: stated.model.silence - LATENCY,
        limit=SHORTEST,
        instead=f"state silence_s of {SHORTEST + LATENCY:g} or more in the world file",
    )


def fence(name: str, axis: int, when: tuple[str, ...]) -> ParameterRule:
    """Return the rule for the radius (axis 0) or the ceiling (axis 1) of the autopilot's own fence."""
    return ParameterRule(
        {name: 1.0}, _FENCED, least=lambda stated, _: stated.extent[axis], optional=True, when=when, manual=True
    )


def top_speed(stated: Stated) -> float:
    """Return the speed that other robots expect, m/s."""
    return stated.speed


def names_of(rules: Sequence[ParameterRule]) -> tuple[str, ...]:
    """Return the name of every parameter that has to be read."""
    return tuple(dict.fromkeys(name for rule in rules for name in (*rule.names, *rule.when, *rule.unless, *rule.also)))


def untold(rules: Sequence[ParameterRule], found: Mapping[str, ParameterValue]) -> list[str]:
    """Return the newest name of each required parameter that the autopilot has not reported."""
    return [next(iter(rule.names)) for rule in rules if not rule.optional and not found.keys() & rule.names.keys()]


def check(rules: Sequence[ParameterRule], found: Mapping[str, ParameterValue], stated: Stated) -> list[ParameterFault]:
    """Return the parameters that break their rules, in the order of the rules."""
    known = [(rule, _reported(rule, found)) for rule in rules if stated.altitude in rule.altitudes]
    faults = []
    for rule, reported in known:
        if reported is not None and _applies(rule, found):
            name, value, unit = reported
            fault = _fault(rule, name, value, unit, stated, _other(rule, known))
            faults += [fault] if fault else []
    return faults


def _applies(rule: ParameterRule, found: Mapping[str, ParameterValue]) -> bool:
    positive = {name for name in (*rule.when, *rule.unless) if name in found and found[name].value > 0}
    return positive.isdisjoint(rule.unless) and not (rule.when and positive.isdisjoint(rule.when))


def _reported(rule: ParameterRule, found: Mapping[str, ParameterValue]) -> tuple[str, float, float] | None:
    return next(((name, found[name].value, unit) for name, unit in rule.names.items() if name in found), None)


def _other(rule: ParameterRule, known: Sequence[tuple[ParameterRule, tuple[str, float, float] | None]]) -> float:
    """Return the parameter on which a least value depends, in SI; 0 if there is none."""
    for each, reported in known:
        if rule.other in each.names and reported is not None:
            return reported[1] * reported[2]
    return 0.0


def _fault(
    rule: ParameterRule, name: str, value: float, unit: float, stated: Stated, other: float
) -> ParameterFault | None:
    if rule.clear:
        rest = int(value) & ~rule.clear if math.isfinite(value) else 0
        return None if value == rest else ParameterFault(name, value, rest, str(rest), rule.why)
    if rule.among:
        either = " or ".join(f"{each:g}" for each in rule.among)
        repair = None if rule.manual else rule.among[0]
        return None if value in rule.among else ParameterFault(name, value, repair, either, rule.why)
    if rule.most is not None:
        bound, side, expected = rule.most(stated), 1, "at most"
    else:
        assert rule.least is not None  # every rule has a condition
        bound, side, expected = rule.least(stated, other), -1, "at least"
    if side * value * unit <= side * bound + TOLERANCE * abs(bound):
        return None
    expected = f"{expected} {_rounded(bound / unit, -side):g}"
    if rule.manual:
        return ParameterFault(name, value, None, expected, rule.why)
    if side * bound < side * rule.limit - TOLERANCE * abs(rule.limit):
        return ParameterFault(name, value, None, expected, f"the autopilot cannot do that; {rule.instead}")
    repair = _rounded(bound / unit, -side) if rule.usual is None else rule.usual
    return ParameterFault(name, value, repair, expected, rule.why)


def _rounded(value: float, side: int) -> float:
    """Round a repair to three digits, downwards (-1) or upwards (1)."""
    if value == 0.0 or not math.isfinite(value):
        return value
    step = 10.0 ** (math.floor(math.log10(abs(value))) - 2)
    steps = value / step
    whole = round(steps)
    if side * (steps - whole) > TOLERANCE:
        whole += side
    return round(whole * step, 9)
