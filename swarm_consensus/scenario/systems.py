"""Finds the systems that a world file enables, shipped and the user's own."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cache
from importlib import import_module
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

import msgspec
from numpy import bool_
from numpy.typing import NDArray

from swarm_consensus.errors import nearest
from swarm_consensus.motion.behaviours import SHIPPED as SHIPPED_BEHAVIOURS
from swarm_consensus.plugins import PluginError, load, missing, offered, where
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Plugin, Radio, Scenario
from swarm_consensus.scenario.partly import Unread

if TYPE_CHECKING:
    from swarm_consensus.robot.equipment import Equipment
    from swarm_consensus.robot.messages import StatusReport

GROUP = "swarm_consensus.systems"
# Each shipped system with the keys that enable it. Components of later systems may depend on earlier ones.
SHIPPED = {
    "shared_log": "agreement expect.one_log expect.minority_commits expect.commits_at_least expect.jobs_within_s "
    "expect.job_effects expect.resumes_within_s",
    "squads": "squads expect.barriers_at_least",
    "jobs": "agreement",
    "operators": "operators commands attackers security armed expect.dismissed_obeyed_s expect.orders_agree "
    "expect.fenced_within_s expect.disarmed_within_s",
    "decisions": "decisions expect.decided_alike expect.met_within_m",
    "files": "bundle expect.active_by_s",
    "external": "mission.behaviour=external external",  # before charging: an input takes precedence over docking
    "charging": "docks claims battery mission.points_m expect.run_dry expect.over_places expect.stale_charges "
    "expect.permit_back_s expect.claim_back_s expect.tours_done expect.patrol_within_s",
    "estimates": "quantities lies mission.agreed_goal expect.agreed_within expect.apart_by expect.mean_within "
    "expect.honest_range",
    "choices": "choices mission.agreed_speed mission.agreed_goal expect.chosen_within expect.chosen_after_s "
    "expect.flown_within_m_s expect.overloaded expect.mapped_within",
    "routes": "mission.routes_m mission.stay_s mission.repeat expect.visited_at_least",
    "right_of_way": "obstacles vehicles.*.scanner mission.routes_m mission.behaviour=external external",
    "shared_map": "vehicles.*.scanner shared_map expect.map_known_share expect.map_wrong_share",
}


class Shipped(System):
    """A shipped system. Its hooks are functions in the modules of its folder, imported only if a world needs them.

    `name` is the folder, and `paths` the world-file keys that enable it, separated by spaces.
    """

    def __init__(self, name: str, paths: str) -> None:
        self.name, self._paths = name, paths.split()

    def concerns(self, scenario: Scenario) -> bool:
        """Return whether a scenario, even a partly read one, sets any of these keys."""
        return any(_is_given(scenario, path) for path in self._paths)

    def checks(self, stage: str) -> Sequence[Callable[[Scenario], Iterable[str]]]:
        """Return the system's checks for one stage of `swarm_consensus.scenario.checks`."""
        found: Sequence[Callable[[Scenario], Iterable[str]]] = getattr(_module(self.name, "checks"), stage, ())
        return found

    def equipment(self, scenario: Scenario, robot: Any, robots: Sequence[Any]) -> Equipment | None:
        return next(iter(_call(self.name, "configuration", "equipment", scenario, robot, robots)), None)

    def devices(self, site: Any) -> Iterable[Any]:
        return _call(self.name, "device", "devices", site)

    def judges(self, scenario: Scenario, robots: Sequence[Any], tell: Callable[[float, str], None]) -> Any:
        return _call(self.name, "judge", "judges", scenario, robots, tell)

    def notes(self, scenario: Scenario) -> Iterable[str]:
        return _call(self.name, "checks", "notes", scenario)

    def fixed_roster(self, scenario: Scenario) -> Iterable[str]:
        return _call(self.name, "checks", "fixed_roster", scenario)

    def summary(self, scenario: Scenario) -> Iterable[str]:
        return _call(self.name, "plots", "summary", scenario)

    def layouts(self, scenario: Scenario) -> Iterable[Any]:
        """Return which robots share a log, if the system divides them."""
        return _call(self.name, "layout", "layouts", scenario)

    def pictures(self, scenario: Scenario, series: Mapping[str, Any]) -> tuple[str, Sequence[Any]]:
        drawn = [*_call(self.name, "plots", "pictures", scenario, series)]
        return _module(self.name, "plots").HEADING if drawn else "", drawn

    def sheets(self, metrics: Mapping[str, Any]) -> Iterable[Any]:
        return _call(self.name, "judge", "sheets", metrics)


def _call(system: str, module: str, function: str, *arguments: Any) -> Iterable[Any]:
    """Call a function of a shipped system; return nothing if the system does not define it."""
    hook: Callable[..., Iterable[Any]] | None = getattr(_module(system, module), function, None)
    return () if hook is None else hook(*arguments)


@cache
def _module(system: str, name: str) -> Any:
    """Import a module of a shipped system; None if it has none of this name."""
    path = f"{GROUP}.{system}.{name}"
    return None if find_spec(path) is None else import_module(path)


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
    return bool(scenario == value if value else scenario != usual)


# a scenario with all defaults
_USUAL = Scenario(file_version=1, name="", bounds_m=[], radio=Radio(range_m=1.0), robots=[], duration_s=1.0)


def shipped() -> list[Shipped]:
    return [Shipped(name, paths) for name, paths in SHIPPED.items()]


def systems_of(scenario: Scenario) -> tuple[System, ...]:
    """Return the systems of a scenario, shipped ones first, or raise `PluginError`."""
    return (
        *[system for system in shipped() if system.concerns(scenario)],
        *[system_of(entry) for entry in scenario.systems],
    )


def link_problems(scenario: Scenario, links: NDArray[bool_]) -> Iterator[str]:
    """Report what the shipped systems require of the initial links, (n, n), beyond connectivity."""
    for system in shipped():
        if system.concerns(scenario):
            yield from _call(system.name, "resilience", "link_problems", scenario, links)


def scaled_by_systems(scenario: Scenario, size: float, pace: float) -> Scenario:
    """Scale the shipped systems' fields whose names do not show a unit: lengths by `size`, times by `pace`."""
    for name in SHIPPED:
        changes = dict(_call(name, "scaling", "scaled_fields", scenario, size, pace))
        scenario = msgspec.structs.replace(scenario, **changes)
    return scenario


def read_reports(entries: Mapping[str, str]) -> tuple[StatusReport, ...]:
    """Return the shipped systems' reports among the keys and values of a status message."""
    return tuple([report for name in SHIPPED for report in _call(name, "status", "read", entries)])


def brings_code(scenario: Scenario) -> bool:
    """Return whether loading a scenario imports a user's behaviour or system."""
    return bool(scenario.systems) or scenario.mission.behaviour not in SHIPPED_BEHAVIOURS


def system_of(entry: Plugin) -> System:
    """Construct the system of an entry of ``systems``, or raise `PluginError`."""
    kind = system_type(entry.use)
    try:
        keys = kind.world_keys
        system = kind(**{k: msgspec.convert(v, keys[k]) if k in keys else v for k, v in entry.options.items()})
    except Exception as error:
        raise PluginError(f"cannot be constructed from its options: {where(error)}") from error
    system.name = entry.name or kind.__name__.lower()
    return system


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
    if taken := sorted({*kind.world_keys} & {*Scenario.__struct_fields__}):
        raise PluginError(f"{path} declares the world-file key {taken[0]}, which is built in: rename it")
    return kind
