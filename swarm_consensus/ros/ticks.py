"""Ticks and time stamps: tick k starts k / rate seconds after the clock's epoch, rounded down to a nanosecond."""

from __future__ import annotations

from builtin_interfaces.msg import Time

_SECOND = 1_000_000_000  # ns


def tick_nanoseconds(tick: int, rate: int) -> int:
    """Return the start of a tick in ns since the clock's epoch, for a tick rate in Hz."""
    return tick * _SECOND // rate


def tick_at(nanoseconds: int, rate: int) -> int:
    """Return the tick that contains a time in ns. This is the exact inverse of `tick_nanoseconds`.

    Tick k has started at ns once floor(k 10^9 / rate) <= ns, that is k 10^9 < (ns + 1) rate. The rate, in Hz, must be
    far below 10^9.

    Examples
    --------
    >>> tick_at(tick_nanoseconds(7, 30), 30), tick_at(tick_nanoseconds(7, 30) - 1, 30)
    (7, 6)
    >>> tick_at(tick_nanoseconds(7, 20), 20), tick_at(tick_nanoseconds(7, 20) - 1, 20)
    (7, 6)
    """
    return ((nanoseconds + 1) * rate - 1) // _SECOND


def write_stamp(stamp: Time, tick: int, rate: int) -> None:
    """Set a message's stamp to the beginning of a tick."""
    stamp.sec, stamp.nanosec = divmod(tick_nanoseconds(tick, rate), _SECOND)


def read_stamp(stamp: Time, rate: int) -> int:
    """Return the tick that contains a message's stamp."""
    return tick_at(stamp.sec * _SECOND + stamp.nanosec, rate)
