"""The differences between autopilots, as data."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from swarm_consensus.vehicles.mavlink.frames import Projection
from swarm_consensus.vehicles.mavlink.parameters import ParameterRule


@dataclass(frozen=True, slots=True)
class Autopilot:
    """One kind of autopilot."""

    name: str
    number: int  # MAV_AUTOPILOT
    versions: tuple[tuple[int, int], tuple[int, int]]  # oldest and newest supported major and minor version
    modes: Mapping[tuple[int, int], str]  # by main and sub mode, as MAV_CMD_DO_SET_MODE takes them
    sub_modes: bool  # a heartbeat packs main and sub mode into one number
    ours: str  # the mode in which the vehicle follows setpoints: GUIDED or OFFBOARD
    landing: tuple[str, ...]  # modes that land in place, the standard one first
    returning: tuple[str, ...]  # return-to-launch modes
    holding: str  # the position-hold mode that a failsafe selects
    streamed: bool  # needs a continuous stream of position setpoints, also to arm and to take off
    bytewise: bool  # integer parameters are sent as their 32 bits
    projection: Projection
    estimator: int  # ID of the estimator status message
    rules: tuple[ParameterRule, ...]
    camera_rules: tuple[ParameterRule, ...]  # further ones, for a vehicle that must take pictures
    is_fenced: Callable[[Mapping[str, float]], bool]  # given its parameters, whether it enforces a stored fence
    link_rate: str  # the parameters that limit the rate of a link

    @property
    def automatic(self) -> tuple[str, ...]:
        """The modes that a failsafe may select."""
        return (*self.landing, *self.returning, self.holding)

    def mode(self, custom: int) -> str:
        """Return the name of a heartbeat's custom mode."""
        key = (custom >> 16 & 0xFF, custom >> 24 & 0xFF) if self.sub_modes else (custom, 0)
        return self.modes.get(key, f"mode {custom}")

    def choice(self, mode: str) -> tuple[int, int]:
        """Return the main and sub mode numbers of a named mode."""
        return next(key for key, name in self.modes.items() if name == mode)

    def unsupported(self, version: tuple[int, int, int] | None) -> str:
        """Return why a firmware version cannot be flown, or ''."""
        if version is None:
            return f"waiting for {self.name}'s version"
        oldest, newest = self.versions
        if oldest <= version[:2] <= newest:
            return ""
        supported = f"{oldest[0]}.{oldest[1]} to {newest[0]}.{newest[1]}"
        return f"{self.name} version is {'.'.join(map(str, version))}, must be {supported}: install such a firmware"
