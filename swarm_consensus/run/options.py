"""The options of a run."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, TypeAlias

if TYPE_CHECKING:
    from swarm_consensus.scenario import Scenario

WorldSource: TypeAlias = "str | Path | Mapping[str, Any] | Scenario"
Transport = Literal["dds", "memory"]
Processes = Literal["one", "each"]
Pace = Literal["fast", "realtime"]
Physics = Literal["pybullet", "mujoco", "kinematic"]


@dataclass(frozen=True, slots=True)
class Options:
    """The arguments of ``swarm run``."""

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


def usual_physics() -> Physics:
    """Return the default physics: a rigid-body engine if one is installed, otherwise kinematic."""
    engines: tuple[Physics, ...] = ("pybullet", "mujoco")
    return next((engine for engine in engines if find_spec(engine) is not None), "kinematic")
