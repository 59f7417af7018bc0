"""How long each fault has lasted that ends a flight if it persists."""

from __future__ import annotations

from typing import Final

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.failures import InternalErrors
from swarm_consensus.safety.reasons import Hold, Reason

_FAILSAFE_S: Final = 30.0  # for which a drone that does not follow commands may hover before its landing begins
_NO_CHARGE_S: Final = 10.0  # without a state of charge, after which a drone that has had one returns


class FaultTimers:
    """Call `update` in each tick."""

    def __init__(self, config: AgentConfig, disk: Disk, errors: InternalErrors) -> None:
        self._errors = errors
        self._config = config
        self._disk = disk
        self._disk_fault_ticks = 0
        self._error_ticks = 0
        self._failsafe_ticks = 0
        self._low_ticks = 0
        self._no_charge_ticks = -1  # since the last state of charge; -1: there has been none
        self.cut_off_ticks = 0
        self.disk_fault: Hold | None = None
        self._pose_fault: Hold | None = None
        self.has_lost_pose = False  # it does not follow the commands, so the drone cannot steer its landing
        self.expects_battery_change = False  # at the last contact, its quorum depended on drones on the ground
        self.awaits_grounded = False  # it is cut off, and hovers during their battery change

    def note_contact(self, is_cut_off: bool, has_charge: bool) -> None:
        """Decide whether a drone waits for those on the ground. In stacked flight, the lower drone must land first."""
        may_hover = has_charge and self._config.battery_reserve is not None and not self._config.stacked
        self.awaits_grounded = is_cut_off and self.expects_battery_change and may_hover

    def note_pose(self, fault: Hold | None, is_lost: bool) -> None:
        """Take why the pose cannot be believed, or None, and whether it is lost until a person has checked it."""
        self._pose_fault = fault
        self.has_lost_pose = is_lost

    def note_charge(self, is_known: bool) -> None:
        """Time the silence of a battery on whose charge the drone relies."""
        if is_known and self._config.battery_reserve:
            self._no_charge_ticks = 0
        elif self._no_charge_ticks >= 0:
            self._no_charge_ticks += 1

    @property
    def has_lost_charge(self) -> bool:
        """Whether the battery has stopped reporting, so that the drone cannot tell when to return."""
        return self._no_charge_ticks > _NO_CHARGE_S * self._config.rate

    def note_height(self, is_below_floor: bool) -> None:
        """A drone that `is_below_floor` may only climb, which a neighbour can prevent for good."""
        self._low_ticks = self._low_ticks + 1 if is_below_floor else 0

    def update(self, is_cut_off: bool, is_in_failsafe: bool) -> None:
        self.cut_off_ticks = self.cut_off_ticks + 1 if is_cut_off else 0
        self._failsafe_ticks = self._failsafe_ticks + 1 if is_in_failsafe else 0
        self._error_ticks += self._errors.hold is not None
        try:
            self._disk.check()
            self.disk_fault = None
            self._disk_fault_ticks = 0
        except StorageError as error:
            self.disk_fault = Hold(Reason.DISK, f"stopped until its disk works again: {error}")
            self._disk_fault_ticks += 1

    @property
    def grounding(self) -> Hold | None:
        """The fault for which a drone must not take off, or None."""
        return self._errors.hold or self.disk_fault or self._pose_fault

    @property
    def expired(self) -> Hold | None:
        """The fault for which a drone must land, or None."""
        return self._pose_fault if self.has_lost_pose else self._timed_out()

    def _timed_out(self) -> Hold | None:
        if self._disk_fault_ticks >= self._config.land_after:
            return Hold(Reason.DISK, "its disk has failed")
        if self._error_ticks >= self._config.land_after:
            return Hold(Reason.FAULT, "an internal error has stopped it")
        if self.cut_off_ticks >= self._config.land_after:
            return Hold(Reason.NO_QUORUM, "cut off from the swarm")
        if self._low_ticks >= self._config.land_after:
            return Hold(Reason.NO_CLEARANCE, "it cannot climb clear of the terrain; move it away from the others")
        if self._failsafe_ticks > _FAILSAFE_S * self._config.rate:
            return Hold(Reason.VEHICLE, "the vehicle does not follow commands")
        return None
