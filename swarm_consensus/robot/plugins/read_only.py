"""Read-only views of the robot's parts, for users' systems.

A view has the public attributes of its object, as copies or as views in turn, and only the methods that change nothing
on which a guarantee rests. It guards against mistakes. Code that shares the process can always get around it.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from copy import deepcopy
from dataclasses import fields, is_dataclass, replace
from enum import Enum
from pathlib import PurePath
from typing import Any, Final

import msgspec
import numpy as np
import shapely

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.excursion import Excursion
from swarm_consensus.network.gossip import ChunkStore
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import PROTECTED_FILES, Disk
from swarm_consensus.robot.energy import EnergyState
from swarm_consensus.robot.intents import Intents
from swarm_consensus.robot.life import local_orders
from swarm_consensus.robot.planning.lazy_situation import whole
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.utilities.receipts import Receipt

_METHODS: Final = {  # that a view offers, by the name of the class
    "ActiveOrders": "change",  # a task or a geofence is only a proposal, within the world's fence
    "Geofence": "level level_at",
    "KnownPlaces": "points tails",
    "Ledger": "is_forced is_gone is_quorum is_retired is_revoked may_admit missing stage",
    "Margins": "footprint least",
    "Neighbours": "descends distances is_stationary linked newest offsets positions pushes pushing "
    "repulsion separations velocities velocity",
    "PathPlanner": "ahead closed_at cut_off distance floor_at leads past past_known past_walls way",
    "ProgressMonitor": "report",
    "Territories": "obstacles",
}
_PATH_QUERIES: Final = ("distance", "way", "waypoint")  # of the planner's guidance, which has several classes
_OWN_FILES: Final = PROTECTED_FILES | {local_orders.FILE, local_orders.UNCHECKED}
_PLAIN: Final = (type(None), int, float, complex, str, bytes, Enum, np.generic, msgspec.Raw, shapely.Geometry)


class ReadOnly:
    """The view of one object. A copy of a view has attributes of its own, to which a system may assign."""

    __slots__ = ("_own", "_target")
    _target: Any
    _own: dict[str, Any] | None  # None unless this is a copy

    def __init__(self, target: Any, own: dict[str, Any] | None = None) -> None:
        object.__setattr__(self, "_target", target)
        object.__setattr__(self, "_own", own)

    def __copy__(self) -> ReadOnly:
        """Keep the attributes as they are now. The object itself may be compiled, and then cannot be copied."""
        own = dict(self._own or {})
        for name in dir(self):
            with suppress(Exception):  # a method that is not offered, or a property without a value
                own[name] = getattr(self, name)
        return ReadOnly(self._target, own)

    def __reduce__(self) -> tuple[Any, ...]:
        """Serve `deepcopy` and `pickle`. The result stays a view, since its methods could write to the robot's disk."""
        return ReadOnly, (self._target, {name: each for name, each in (self._own or {}).items() if not callable(each)})

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        if self._own is not None and name in self._own:
            return self._own[name]
        kind, value = type(self._target).__name__, getattr(self._target, name)
        if not callable(value):
            return read_only(value) if self._own is None else self._own.setdefault(name, read_only(value))
        if name not in (*_METHODS.get(kind, "").split(), *_PATH_QUERIES):
            raise AttributeError(f"{kind}.{name} is not available to a system, which may only read the robot's state")
        return lambda *values, **named: read_only(value(*values, **named))

    def __setattr__(self, name: str, value: Any) -> None:
        if self._own is None:
            raise AttributeError(f"{type(self._target).__name__}.{name} is read-only for a system")
        self._own[name] = value

    def __dir__(self) -> list[str]:
        return [name for name in dir(self._target) if not name.startswith("_")]


def read_only(value: Any) -> Any:
    """Return a value, a writable copy of it or a view of it, through which the robot's state cannot be changed."""
    if isinstance(value, (*_PLAIN, Excursion)):  # an excursion holds requests, which the shield checks
        return value
    if isinstance(value, np.ndarray):
        return value.copy()
    if is_dataclass(value) or isinstance(value, msgspec.Struct):
        return deepcopy(value)
    return _collection(value) if hasattr(value, "__len__") else ReadOnly(value)


def _collection(value: Any) -> Any:
    if isinstance(value, Mapping):
        return {key: read_only(each) for key, each in value.items()}
    if isinstance(value, (set, frozenset)):
        return set(value) if isinstance(value, set) else value
    if isinstance(value, list):
        return [*map(read_only, value)]
    if isinstance(value, tuple) and hasattr(value, "_make"):  # a named tuple
        return value._make(map(read_only, value))
    return tuple(map(read_only, value))


def freeze(holder: Any) -> Any:
    """Make the arrays of a dataclass read-only, so that a write raises an error. Return the dataclass."""
    for field in fields(holder) if is_dataclass(holder) else ():
        if isinstance(array := getattr(holder, field.name), np.ndarray):
            array.flags.writeable = False
    return holder


class SystemDisk:
    """The robot's disk without write access to the files on which the guarantees rest."""

    def __init__(self, disk: Disk) -> None:
        self._disk = disk

    def load(self, name: str) -> bytes | None:
        return self._disk.load(name)

    def save(self, name: str, data: bytes) -> Receipt:
        return self._disk.save(_permitted(name), data)

    def remove(self, name: str) -> None:
        self._disk.remove(_permitted(name))

    def shelf(self, name: str) -> ChunkStore:
        return self._disk.shelf(_permitted(name))

    def check(self) -> None:
        self._disk.check()

    def close(self) -> None:
        """Do nothing: the robot closes its disk."""


def _permitted(name: str) -> str:
    if PurePath(name).name in _OWN_FILES:
        raise ValueError(f"the guarantees rest on the file {name!r}, so only the robot may write it; use another name")
    return name


def freeze_site(config: AgentConfig) -> None:
    """Make the arrays of a configuration read-only, since users' systems can read them."""
    for holder in (config, config.task, *config.obstacles, *config.blocking, *config.parking, *config.places.values()):
        freeze(holder)


def context_for_user(robot: RobotContext) -> RobotContext:
    """Return the context of a user's system."""
    freeze_site(robot.config)
    parts = ("active_orders", "geofence", "planner", "progress", "fleet", "territories")
    views: dict[str, Any] = {name: ReadOnly(getattr(robot, name)) for name in parts}

    def situation(context: Any) -> Situation:
        return whole(robot.situation(context._target if isinstance(context, ReadOnly) else context))

    withheld: dict[str, Any] = {
        "parts": (),
        "intents": Intents(),
        "energy": EnergyState(),
    }
    return replace(robot, disk=SystemDisk(robot.disk), situation=situation, **withheld, **views)
