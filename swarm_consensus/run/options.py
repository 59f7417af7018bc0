"""The options of a run."""

from __future__ import annotations

import reprlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from importlib.util import find_spec
from numbers import Integral, Real
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, TypeAlias, get_args

from swarm_consensus.errors import InputError, nearest

if TYPE_CHECKING:
    from swarm_consensus.scenario import Scenario

WorldSource: TypeAlias = "str | Path | Mapping[str, Any] | Scenario"
Transport = Literal["dds", "memory"]
Processes = Literal["one", "each"]
Pace = Literal["fast", "realtime"]
Physics = Literal["pybullet", "mujoco", "kinematic"]
MIN_TICK_BUDGET = 1e-4  # s, less than any tick takes
MOST_SEEDS = 10**9  # of a sweep
VIDEO_SIZE = (1280, 720)  # pixels
_VIDEO_SIDES = range(120, 3841, 2)  # pixels; H.264 needs even ones
_TYPES: dict[str, tuple[Any, str]] = {
    "robots": (Integral | None, "a whole number or None"),
    "seed": (Integral, "a whole number"),
    **dict.fromkeys(("duration", "tick_budget"), (Real | None, "a number of seconds or None")),
    "out": (str | PathLike | None, "a path or None"),
    "vehicle": (str | None, "the name of a vehicle or None"),
    "overwrite": (bool | None, "True, False or None"),
    **dict.fromkeys(("gui", "video", "shield"), (bool, "True or False")),
}


@dataclass(frozen=True, slots=True)
class Options:
    """The arguments of ``swarm run``. A value of the wrong type or spelling raises `InputError`."""

    world: WorldSource  # the name of a shipped world, a world file, or its content
    robots: int | None = None  # overrides the world's number of robots
    seed: int = 0
    transport: Transport = "memory"
    processes: Processes = "one"
    pace: Pace = "fast"
    physics: Physics = "kinematic"
    duration: float | None = None  # s; overrides the world's duration
    out: str | Path | None = None  # run folder; None: runs/<world>-seed<seed>
    gui: bool = False
    video: bool = False
    vehicle: str | None = None  # replaces the vehicle of all robots of its kind; the world is scaled to fit
    overwrite: bool | None = None  # replace an earlier run in `out`; None: only one of this process
    tick_budget: float | None = None  # s of CPU time; a longer tick makes its robot miss ticks. None: unlimited
    video_size: tuple[int, int] = VIDEO_SIZE  # pixels, width and height
    shield: bool = True  # False: a baseline without the safety filter and without assistance

    def __post_init__(self) -> None:
        """Check the values, and convert numpy's numbers. Bounds that depend on the world are checked with it."""
        problems = []
        for name, known in (("transport", Transport), ("processes", Processes), ("pace", Pace), ("physics", Physics)):
            value, choices = getattr(self, name), get_args(known)
            if not (isinstance(value, str) and value in choices):
                expected = f"{', '.join(choices[:-1])} or {choices[-1]}{nearest(str(value), choices)}"
                problems.append(f"{name} is {reprlib.repr(value)}, must be {expected}")
        for name, (kinds, expected) in _TYPES.items():
            value = getattr(self, name)
            if not isinstance(value, kinds) or (isinstance(value, bool) and bool not in (kinds, *get_args(kinds))):
                problems.append(f"{name} is {reprlib.repr(value)}, must be {expected}")
            elif isinstance(value, Real) and not isinstance(value, bool):
                object.__setattr__(self, name, int(value) if isinstance(value, Integral) else float(value))
        if not _is_world(self.world):
            problems.append(f"world is {reprlib.repr(self.world)}, must be a name, a path, a dictionary or a Scenario")
        if isinstance(self.seed, int) and self.seed < 0:
            problems.append(f"--seed is {self.seed}, must be at least 0")
        if isinstance(self.tick_budget, int | float) and not self.tick_budget >= MIN_TICK_BUDGET:
            problems.append(f"--tick-budget is {self.tick_budget:g} s, must be at least {MIN_TICK_BUDGET:g}")
        problems += self._transport_problems()
        if _is_video_size(self.video_size):
            object.__setattr__(self, "video_size", tuple(map(int, self.video_size)))
        else:
            sides = f"each an even number from {_VIDEO_SIDES[0]} to {_VIDEO_SIDES[-1]}"
            problems.append(f"--video-size is {reprlib.repr(self.video_size)}, must be a width and a height, {sides}")
        if problems:
            raise InputError(problems)

    def _transport_problems(self) -> Iterator[str]:
        if self.tick_budget is not None and self.transport != "memory":
            yield "--tick-budget needs --transport memory; with --pace realtime, DDS nodes miss real ticks"
        if self.shield is False and self.transport != "memory":
            yield "--no-shield needs --transport memory, since no node runs without its safety filter"


def _is_video_size(size: object) -> bool:
    if not (isinstance(size, tuple | list) and len(size) == 2):
        return False
    return all(isinstance(side, Integral) and side in _VIDEO_SIDES for side in size)


def _is_world(world: object) -> bool:
    if isinstance(world, str | PathLike | Mapping):
        return True
    from swarm_consensus.scenario import Scenario  # noqa: PLC0415 - commands that read no world start faster

    return isinstance(world, Scenario)


def usual_physics() -> Physics:
    """Return the default physics: a rigid-body engine if one is installed, otherwise kinematic."""
    engines: tuple[Physics, ...] = ("pybullet", "mujoco")
    return next((engine for engine in engines if find_spec(engine) is not None), "kinematic")
