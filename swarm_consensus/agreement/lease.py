"""Leases: the holder stops by its own clock before the resource can be granted to another robot.

A renewal carries the tick of the holder's clock at which it was **proposed**. The *holder* may use the resource for
`hold_ticks` from that tick of its latest committed renewal, and not before the first renewal is committed. The
*grantor*, the current leader, reclaims a lease `lease_ticks` after it **applied** the last renewal or became leader. A
renewal is always applied after it is proposed. So if clock drift is within its bound, the holder has stopped by then,
even if no message reaches it. Delayed duplicates carry old ticks and extend nothing.

The *resource* stores the highest fencing token that it has seen and rejects lower ones, which needs no clock.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.agreement.semaphore import Place, Reclaim


@dataclass(frozen=True, slots=True)
class LeaseSettings:
    """Lease timing. Must be the same on all robots."""

    lease_ticks: int = 60  # lease duration, by the grantor's clock
    renew_ticks: int = 10  # renewal interval
    delay_ticks: int = 20  # longest typical time from proposing a renewal to learning of its commit
    # Bound on the relative error of any robot's tick length. THE HOLDER STOPS IN TIME ONLY IF THIS HOLDS. Fencing
    # tokens do not depend on it.
    clock_drift: float = 0.01

    @property
    def hold_ticks(self) -> int:
        """Lease duration for the holder: floor((lease - 1)(1 - drift) / (1 + drift)), as for Raft's leader lease."""
        return math.floor((self.lease_ticks - 1) * (1 - self.clock_drift) / (1 + self.clock_drift))

    def validate(self) -> None:
        """Check that the settings are consistent.

        Raises
        ------
        SettingsError
            If a value is out of range, or a lease would expire in normal operation.
        """
        if not 0.0 <= self.clock_drift < 0.5:
            raise SettingsError([f"clock_drift is {self.clock_drift}, must be at least 0 and less than 0.5"])
        least = self.renew_ticks + self.delay_ticks
        if self.delay_ticks < 0:
            raise SettingsError([f"delay_ticks is {self.delay_ticks}, must be at least 0"])
        if self.renew_ticks < 1:
            raise SettingsError([f"renew_ticks is {self.renew_ticks}, must be at least 1"])
        if self.hold_ticks <= least:
            problem = (
                f"lease_ticks is {self.lease_ticks}, of which the holder may use {self.hold_ticks}; "
                f"that must be more than {least}: renew_ticks {self.renew_ticks} and delay_ticks {self.delay_ticks}"
            )
            raise SettingsError([problem])


class Holder:
    """The holder's side of one lease. Times are ticks of the holder's clock, starting at 1.

    Parameters
    ----------
    settings
        Lease timing.
    since
        Tick at which the robot started. Earlier renewals do not count, because the robot may have released the lease
        before it crashed.
    """

    def __init__(self, settings: LeaseSettings, since: int = 0) -> None:
        self._settings = settings
        self._since = since
        self._proposed = 0

    def may_use(self, now: int, renewed: int) -> bool:
        """Return whether the lease is valid in this tick; `renewed` is taken from the grant."""
        return max(self._since, 1) <= renewed <= now < renewed + self._settings.hold_ticks

    def renewal_due(self, now: int) -> bool:
        """Return whether to propose a renewal in this tick. Call once per tick."""
        if self._proposed and now - self._proposed < self._settings.renew_ticks:
            return False
        self._proposed = now
        return True


class Grantor:
    """Detects expired leases. It runs on every robot, but only the leader's instance reclaims them."""

    def __init__(self, settings: LeaseSettings) -> None:
        self._settings = settings
        self._seen: dict[tuple[str, int], tuple[int, int]] = {}  # (resource, token): (renewal, tick first seen)

    def overdue(self, places: Mapping[str, Place], now: int, leads: bool) -> list[Reclaim]:
        """Return the `Reclaim` commands to propose. Call once per tick."""
        if not leads:
            self._seen.clear()
            return []
        seen, due = {}, []
        for name, place in places.items():
            for grant in place.grants:
                renewed, since = self._seen.get((name, grant.token), (-1, now))
                if renewed != grant.renewed:
                    since = now
                seen[name, grant.token] = (grant.renewed, since)
                if now - since >= self._settings.lease_ticks:
                    due.append(Reclaim(name, grant.token, grant.renewed))
        self._seen = seen
        return due


class TokenGate:
    """The fencing check at a resource: admits only the highest token seen so far. Use one gate per slot.

    Parameters
    ----------
    highest
        The persisted highest token. Persist each new value before admitting its holder.
    """

    def __init__(self, highest: int = 0) -> None:
        self.highest = highest

    def admits(self, token: int) -> bool:
        """Return whether a token is current, and record it if so."""
        if token < max(self.highest, 1):
            return False
        self.highest = token
        return True
