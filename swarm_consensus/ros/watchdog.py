"""Feeds the watchdog of a systemd unit, which restarts a node that hangs. The protocol is that of sd_notify(3)."""

from __future__ import annotations

import os
import socket
from collections.abc import Mapping
from contextlib import suppress

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

FEED_S = 1.0
RUNNING_S = 30  # the timeout once the node runs; a drone's driver begins to land after 10 s without the node


class Watchdog:
    """Does nothing unless the unit sets ``WatchdogSec``, which bounds the time that the node may take to start."""

    def __init__(self, environ: Mapping[str, str] = os.environ) -> None:
        timeout, address = environ.get("WATCHDOG_USEC", ""), environ.get("NOTIFY_SOCKET", "")
        self._timeout = min(int(timeout), RUNNING_S * 10**6) if timeout.isdecimal() and address else 0  # µs
        self._address = f"\0{address[1:]}" if address.startswith("@") else address

    def feed_from(self, node: Node) -> None:
        """Feed it from a timer of a node. That runs in the thread of the ticks, so not while one of them hangs."""
        if self._timeout:
            node.create_timer(FEED_S, self._feed, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _feed(self) -> None:
        self._send(f"WATCHDOG_USEC={self._timeout}\nWATCHDOG=1")

    def disable(self) -> None:
        """Prevent a restart after this node has ended, while the unit's other processes keep running."""
        if self._timeout:
            self._send("WATCHDOG_USEC=0")

    def _send(self, text: str) -> None:
        with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as line:  # the next one follows
            line.sendto(text.encode(), socket.MSG_DONTWAIT, self._address)
