"""Local orders, which a robot receives through its node's services, and their persistence across restarts."""

from __future__ import annotations

from contextlib import suppress
from typing import Final, Literal, TypeAlias

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.messages import NOT_ARMED, Descent
from swarm_consensus.safety.reasons import Hold, Reason

LocalOrder: TypeAlias = Literal["halt", "resume", "land", "home", "arm", "disarm"]
FILE: Final = "local.json"
UNCHECKED: Final = "unchecked"  # a marker file, non-empty until the robot has passed its start checks
_DISARMED: Final = Hold(Reason.DISARMED, "disarmed")


class LocalRecord(msgspec.Struct, omit_defaults=True):
    """The content of `FILE`. A start without ``rejoin`` on the ground keeps only the stops and the landing."""

    halted_at: int | None = None  # tick
    armed: bool | None = None  # True: an `arm` has come since power-on; False: a local `disarm` is in force
    disarmed_at: int | None = None  # tick of a power-on without permission to move, or of a later local `disarm`
    descent: Descent = Descent.NONE
    flown: bool = False  # the take-off that ``armed: true`` allows has happened
    pad: tuple[float, float, float] | None = None  # m, the body's centre at the take-off; None on the ground
    landed_at: int = -1  # tick
    first_contact: tuple[float, float, float] | None = None  # m, where a robot without a start was first in contact


def may_rejoin(disk: Disk, asked: bool) -> bool:
    """Return whether a starting node may skip the start checks: it has `asked` to, and has passed them before."""
    with suppress(StorageError):  # preflight reports disk failures
        if asked:
            return not disk.load(UNCHECKED)
        disk.save(UNCHECKED, b"the start checks have not passed\n")
    return False


def _load(disk: Disk) -> LocalRecord:
    data = disk.load(FILE)
    try:
        return LocalRecord() if data is None else msgspec.json.decode(data, type=LocalRecord)
    except UNREADABLE:
        return LocalRecord(halted_at=2**53, flown=True)  # a corrupt file may have contained a halt


class LocalOrders:
    """Applies local orders to a robot's `ActiveOrders`, and stores them on its disk."""

    def __init__(self, config: AgentConfig, active_orders: ActiveOrders, disk: Disk) -> None:
        self._active_orders = active_orders
        self._disk = disk
        self._is_saved = True
        stored = _load(disk)
        rejoins = config.restarted or stored.pad is not None  # a reboot in flight comes without ``rejoin``
        stops = LocalRecord(stored.halted_at, landed_at=stored.landed_at)
        if stored.armed is False:
            stops.armed = False
        self._record = stored if rejoins else stops
        self._starts_armed = config.armed
        if self._record != stored:
            self._save()
        armed = self._record.armed
        if armed is None:
            active_orders.disarmed = None if config.armed else NOT_ARMED
        else:
            active_orders.disarmed, active_orders.arming_at = None if armed else _DISARMED, -1
        active_orders.descent, active_orders.landed_at = self._record.descent, self._record.landed_at
        self._unchecked = bool(disk.load(UNCHECKED))

    @property
    def resumed(self) -> int:
        """The tick at which the last local `resume`, or an operator's order to move, took effect; -1 if none has."""
        return max(self._active_orders.resume_at, self._active_orders.released)

    @property
    def flown(self) -> bool:
        """Whether the robot has taken off since its last start without ``rejoin``."""
        return self._record.flown

    @property
    def pad(self) -> tuple[float, float, float] | None:
        """Where the flight began, m; None if the robot has been on the ground since."""
        return self._record.pad

    @property
    def first_contact(self) -> tuple[float, float, float] | None:
        """Where the robot was first in radio contact since its last start without ``rejoin``, m."""
        return self._record.first_contact

    def give(self, order: LocalOrder, tick: int) -> None:
        """Apply and store an order."""
        active_orders, record = self._active_orders, self._record
        if order in ("arm", "disarm"):
            record.armed, active_orders.arming_at = order == "arm", tick
            record.disarmed_at = tick
            active_orders.disarmed = None if record.armed else _DISARMED
            if record.armed:
                record.descent = active_orders.descent = Descent.NONE
        elif order == "halt":
            record.halted_at = tick
            if active_orders.arming_at is not None and active_orders.arming_at >= tick:
                active_orders.arming_at = tick - 1 if active_orders.disarmed else tick  # the later order counts
        else:
            record.halted_at = None
            if order == "resume":
                active_orders.resume_at = tick + 1
            record.descent = active_orders.descent = {"land": Descent.HERE, "home": Descent.HOME}.get(
                order, Descent.NONE
            )
        self._save()

    def require_arming(self, tick: int) -> None:
        """Keep the robot disarmed until it has an `arm` that is newer than its power-on and than a local `disarm`.

        Operators' orders outlast a power cycle, so call this after they were copied into the active orders.
        """
        active_orders, record = self._active_orders, self._record
        if self._starts_armed and record.armed is not False:
            return
        if record.disarmed_at is None or record.disarmed_at > tick:  # the clock may have been set back
            record.disarmed_at = tick
            self._save()
        if active_orders.disarmed is not None:
            return
        given = active_orders.arming_at
        if given is not None and not record.armed and given >= record.disarmed_at:
            record.armed = True
            self._save()
        if given is None or not record.armed:
            active_orders.disarmed = _DISARMED if record.armed is False else NOT_ARMED
            active_orders.rearmed = False

    def halts(self, tick: int) -> bool:
        """Return whether a local halt is in force. A later operator's order lifts it; a later `disarm` overrides it."""
        active_orders, since = self._active_orders, self._record.halted_at
        if since is None:
            return False
        if since > tick:  # stored before a restart, and the clock has since been set back
            since = self._record.halted_at = tick
        if active_orders.released > since:
            self._record.halted_at = None
            self._save()
            return False
        return active_orders.disarmed is None or active_orders.arming_at is None or active_orders.arming_at < since

    def note_flight(self, pad: tuple[float, float, float] | None) -> None:
        """Remember that the motors run, and where they started, m, if that is known."""
        if not self._record.flown or self.pad != pad:
            self._record.flown, self._record.pad = True, pad
            self._save()

    def note_ground(self, tick: int, has_landed: bool) -> None:
        """Remember the end of a flight, also of one that ended while the node was down."""
        record = self._record
        if has_landed or record.pad is not None or record.landed_at > tick:  # the clock may have been set back
            record.pad = None
            record.landed_at = self._active_orders.landed_at = tick
            self._save()

    def note_contact(self, place: tuple[float, float, float]) -> None:
        """Remember the place of the first radio contact, m."""
        self._record.first_contact = place
        self._save()

    def note_checked(self) -> None:
        """Remember that the start checks have passed, so that the robot may rejoin from anywhere."""
        if self._unchecked:
            self._unchecked = False
            with suppress(StorageError):
                self._disk.save(UNCHECKED, b"")

    def retry_save(self) -> None:
        """Repeat a write that has failed. Call this in each tick."""
        if not self._is_saved:
            self._save()

    def _save(self) -> None:
        self._is_saved = False
        with suppress(StorageError):  # the order is obeyed anyway, and `retry_save` writes it later
            self._disk.save(FILE, msgspec.json.encode(self._record))
            self._is_saved = True
