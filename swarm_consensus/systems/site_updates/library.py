"""The sites that one robot has, each with the configuration that it gives that robot."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from msgspec import structs

from swarm_consensus.network.manifest import BundleFault
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.failures import described
from swarm_consensus.robot.plugins.read_only import freeze_site
from swarm_consensus.rovers.site_switch import joint_config
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, placed_roster
from swarm_consensus.systems.site_updates.content import pack_site, read_site, site_of, with_site
from swarm_consensus.systems.site_updates.restarts import needs_restart

_KEPT: Final = 4  # sites whose configurations are kept


class FolderWorld:
    """The world file that robots were started with. Those of one process share it, and so the work for each site."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.scenario = as_placed(scenario, robots)
        if scenario.control.starts == "anywhere":  # the file's starts are only those of a simulation
            self.scenario = structs.replace(self.scenario, robots=[*map(_without_start, self.scenario.robots)])
        self._derived: dict[bytes, tuple[AgentConfig, ...]] = {}  # by packed site

    @cached_property
    def data(self) -> bytes:
        """Its packed site."""
        return pack_site(site_of(self.scenario))

    def configs(self, data: bytes) -> tuple[AgentConfig, ...]:
        """Return all members' configurations for a packed site, or raise `BundleFault`."""
        if data not in self._derived:
            self._derived = dict([*self._derived.items(), (data, self._derive(data))][-_KEPT:])
        return self._derived[data]

    def _derive(self, data: bytes) -> tuple[AgentConfig, ...]:
        scenario = with_site(self.scenario, read_site(data))
        if why := next(needs_restart(self.scenario, scenario), ""):
            raise BundleFault(f"{why}; give this robot a new folder")
        try:
            return agent_configs(scenario, placed_roster(self.scenario))
        except Exception as error:  # no data ends a node
            raise BundleFault(f"it does not suit this robot's world file: {described(error)}") from None


def _without_start(robot: Robot) -> Robot:
    """A drone keeps its altitude."""
    altitude = (robot.position_m or [])[2:]
    return structs.replace(robot, position_m=[0.0, 0.0, *altitude] if altitude else None, heading_rad=0.0)


@dataclass(frozen=True, slots=True)
class KnownSite:
    config: AgentConfig
    data: bytes | None  # packed; None for that of the folder


class SiteLibrary:
    """Sites are given by their `Fingerprint.site`.

    Attributes
    ----------
    folder
        The site of the robot's folder, which it always has.
    """

    def __init__(self, world: FolderWorld, config: AgentConfig) -> None:
        assert config.fingerprint is not None
        self._world = world
        self._index = config.index
        self.folder = config.fingerprint.site
        self._sites = {self.folder: KnownSite(replace(config), None)}  # a copy, since `config` changes in place
        self._joint: dict[tuple[bytes, bytes], AgentConfig] = {}

    def add(self, digest: bytes, data: bytes) -> None:
        """Add a packed site, or raise `BundleFault`."""
        if digest not in self._sites:
            config = self._world.configs(data)[self._index]
            if config.fingerprint is None or config.fingerprint.site != digest:
                raise BundleFault("its content is not the site that its manifest names")
            freeze_site(config)
            self._sites[digest] = KnownSite(config, data)

    def config(self, digest: bytes) -> AgentConfig | None:
        return self._sites[digest].config if digest in self._sites else None

    def data(self, digest: bytes) -> bytes | None:
        return (self._sites[digest].data or self._world.data) if digest in self._sites else None

    def joint(self, old: bytes, new: bytes) -> AgentConfig | None:
        """Return the configuration that obeys two sites; None unless the robot has both."""
        if (old, new) not in self._joint and old in self._sites and new in self._sites:
            self._joint = {(old, new): joint_config(self._sites[old].config, self._sites[new].config)}
        return self._joint.get((old, new))

    def keep_only(self, digests: Collection[bytes]) -> None:
        self._sites = {key: each for key, each in self._sites.items() if key in digests or key == self.folder}
