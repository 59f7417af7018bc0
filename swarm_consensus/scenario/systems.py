"""Finds the systems that a world file enables, shipped and the user's own."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, cast

import msgspec
from numpy import bool_
from numpy.typing import NDArray

from swarm_consensus.errors import nearest
from swarm_consensus.motion.behaviours import SHIPPED as SHIPPED_BEHAVIOURS
from swarm_consensus.motion.behaviours.loading import GROUP as BEHAVIOURS
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.robot.plugins.user_object import UserObject
from swarm_consensus.scenario import Plugin, Radio, Scenario
from swarm_consensus.scenario.partly import Unread, sure
from swarm_consensus.scenario.registry import GROUP, SHIPPED, shipped
from swarm_consensus.utilities.plugins import USER_FAULTS, PluginError, load, missing, offered, where

if TYPE_CHECKING:
    from swarm_consensus.robot.messages import StatusReport

# A user's system may take any key but these. If it took `obstacles`, the file would list walls that no robot knows.
PROTECTED_KEYS = frozenset(
    {
        *("file_version", "name", "duration_s", "systems", "expect"),  # what the file is, and how a run is judged
        *("bounds_m", "altitude_m", "origin", "floor_plan", "obstacles", "parking_m"),  # the site
        *("people", "shared_map"),  # what scanners see
        *("robots", "vehicles", "radio", "control", "mission", "external", "sortie"),  # the robots, and how they move
        *("battery", "docks", "claims"),  # their energy
        *("armed", "security", "operators", "agreement", "squads"),  # who may start and stop them
    }
)


def _is_given(scenario: Any, path: str) -> bool:
    """Return whether a field differs from its default, has the value after ``=``, or is unreadable.

    ``section.*.name`` asks whether any entry of a mapping has that field.
    """
    usual: Any = _USUAL
    field, _, value = path.partition("=")
    try:
        if ".*." in field:
            section, name = field.split(".*.")
            return any(getattr(entry, name) for entry in getattr(scenario, section).values())
        for step in field.split("."):
            scenario, usual = getattr(scenario, step), getattr(usual, step)
    except Unread:
        return True
    return bool(str(scenario) == value if value else scenario != usual)


# a scenario with all defaults
_USUAL = Scenario(file_version=1, name="", bounds_m=[], radio=Radio(range_m=1.0), robots=[], duration_s=1.0)


def shipped_systems(scenario: Scenario) -> list[System]:
    """Return the shipped systems for which a scenario, even a partly read one, sets a key."""
    return [shipped(name) for name, paths in SHIPPED.items() if any(_is_given(scenario, p) for p in paths.split())]


def systems_of(scenario: Scenario) -> tuple[System, ...]:
    """Return the systems of a scenario, shipped ones first, or raise `PluginError`."""
    return (*shipped_systems(scenario), *map(system_of, scenario.systems))


def plugin_problems(scenario: Scenario) -> Iterator[str]:
    """Report users' systems that cannot be loaded or constructed, or that share a name."""
    names: dict[str, int] = {}
    for index, entry in enumerate(scenario.systems):
        path = f"systems[{index}]"
        try:
            system = system_of(entry)
        except PluginError as fault:
            yield f"{path}.use is {entry.use!r}, {fault}"
            continue
        if system.name in names:
            yield (
                f"{path}.name is {system.name!r}, which systems[{names[system.name]}] already uses; rename one of them"
            )
        names.setdefault(system.name, index)


def system_problems(
    scenario: Scenario, method: Callable[[System], Callable[..., Iterable[str]]], *arguments: Any
) -> Iterator[str]:
    """Run one check of every system, such as ``lambda system: system.check``, as far as it reads valid fields."""
    for index, entry in enumerate(sure(lambda: scenario.systems)):
        try:
            check = method(system_of(entry))
        except (PluginError, Unread):  # other checks report the entry
            continue
        try:
            yield from [str(problem) for problem in sure(check, scenario, *arguments)]
        except USER_FAULTS as error:
            yield f"systems[{index}] raised an exception in its {check.__name__}(): {where(error)}"
    for system in shipped_systems(scenario):
        yield from sure(method(system), scenario, *arguments)


def link_problems(scenario: Scenario, links: NDArray[bool_]) -> Iterator[str]:
    """Report what the systems require of the initial links, (n, n), beyond connectivity."""
    return system_problems(scenario, lambda system: system.check_links, links)


def read_reports(entries: Mapping[str, str]) -> tuple[StatusReport, ...]:
    """Return the shipped systems' reports among the keys and values of a status message."""
    return tuple([report for name in SHIPPED for report in shipped(name).read_status(entries)])


def brings_code(scenario: Scenario) -> bool:
    """Return whether loading a scenario imports a user's behaviour or system."""
    return bool(scenario.systems) or scenario.mission.behaviour not in SHIPPED_BEHAVIOURS


def named_code(scenario: Scenario) -> Iterator[tuple[str, str]]:
    """Yield the behaviours and systems that are not built in, each with its group of entry points."""
    behaviours = (scenario.mission.behaviour, *(order.behaviour for order in scenario.commands))
    yield from ((name, BEHAVIOURS) for name in behaviours if name and name not in SHIPPED_BEHAVIOURS)
    yield from ((entry.use, GROUP) for entry in scenario.systems)


def system_of(entry: Plugin) -> System:
    """Construct the system of an entry of ``systems``, or raise `PluginError`."""
    kind = system_type(entry.use)
    try:
        keys = kind.world_keys
        system = kind(**{k: msgspec.convert(v, keys[k]) if k in keys else v for k, v in entry.options.items()})
    except USER_FAULTS as error:
        raise PluginError(f"cannot be constructed from its options: {where(error)}") from error
    system.name = entry.name or kind.__name__.lower()
    return cast("System", UserObject(system, System))


def system_type(path: str) -> type[System]:
    """Return the class that ``package.module:name`` or an entry point names, or raise `PluginError`."""
    if ":" not in path:
        packages = offered(GROUP)
        if path not in packages:
            raise PluginError(f"must be package.module:name, or an installed entry point{nearest(path, packages)}")
        path = packages[path]
    module, name, kind = load(path)
    if not (isinstance(kind, type) and issubclass(kind, System)):
        raise missing(module, name) if kind is None else PluginError(f"{path} is not a subclass of System")
    if taken := sorted({*kind.world_keys} & PROTECTED_KEYS):
        raise PluginError(f"{path} declares the world-file key {taken[0]}, which is built in: rename it")
    return kind
