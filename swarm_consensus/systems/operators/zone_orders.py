"""The effect of the orders `close`, `reopen` and `free`: in the replicated state, and on one robot.

An order may reach the log long after it was given, so each counts from the tick at which it was given.
"""

from __future__ import annotations

from collections.abc import Container
from contextlib import suppress

import msgspec
from msgspec.structs import replace

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import try_decode
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.admission.taken_out import FreedPlaces
from swarm_consensus.robot.disk import CLOSED_ZONES_FILE, Disk
from swarm_consensus.systems.operators.order_syntax import ZoneArgs
from swarm_consensus.systems.operators.roles import CLOSE, FREE, REOPEN

MOST_CLOSED = 1024  # zones at a time
REMEMBERED = 128  # reopened zones, and freed places; forgetting either never lets a robot enter
_names_decoder = msgspec.msgpack.Decoder(frozenset[str])


class ZoneSwitch(msgspec.Struct, array_like=True, frozen=True):
    """The newest `close` or `reopen` of a zone."""

    tick: int
    author: str


class ZoneOrders(msgspec.Struct, array_like=True, frozen=True):
    """The replicated state, oldest entries first. It has names, so that it outlasts changes of the world file."""

    closed: dict[str, ZoneSwitch] = {}
    reopened: dict[str, ZoneSwitch] = {}
    freed: FreedPlaces = ()
    off_floor: FreedPlaces = ()  # by those of the orders that say `is_off_floor`

    def denial(self, action: str, zone: str, tick: int) -> str:
        """Return why an order that was given at a tick is denied, or ''. Within one tick, `close` prevails."""
        if action == REOPEN and zone in self.closed and tick <= self.closed[zone].tick:
            return f"{self.closed[zone].author} ordered '{CLOSE}' since: give it anew"
        if action == CLOSE and zone in self.reopened and tick < self.reopened[zone].tick:
            return f"{self.reopened[zone].author} ordered '{REOPEN}' since: give it anew"
        if action == CLOSE and zone not in self.closed and len(self.closed) >= MOST_CLOSED:
            return f"{MOST_CLOSED} zones are closed, which is the limit: reopen one first"
        return ""

    def after(self, action: str, args: ZoneArgs, tick: int, author: str) -> ZoneOrders:
        """Return the state after an order that has no `denial`."""
        if action == FREE:
            off_floor = _with_order(self.off_floor, args, tick) if args.is_off_floor else self.off_floor
            return replace(self, freed=_with_order(self.freed, args, tick), off_floor=off_floor)
        closed, reopened = dict(self.closed), dict(self.reopened)
        last = closed.pop(args.zone, None) or reopened.pop(args.zone, None)
        newest = last if last is not None and last.tick > tick else ZoneSwitch(tick, author)
        (closed if action == CLOSE else reopened)[args.zone] = newest
        return replace(self, closed=closed, reopened=dict(list(reopened.items())[-REMEMBERED:]))

    def after_revocation(self, remaining: Container[str], tick: int) -> ZoneOrders:
        """Return the state in which no order of a revoked author is dated after a tick."""
        closed, reopened = [
            {
                zone: each if each.author in remaining else replace(each, tick=min(each.tick, tick))
                for zone, each in switches.items()
            }
            for switches in (self.closed, self.reopened)
        ]
        return replace(self, closed=closed, reopened=reopened)


def _with_order(places: FreedPlaces, args: ZoneArgs, tick: int) -> FreedPlaces:
    freed = {(zone, robot): at for zone, robot, at in places}
    for robot in args.robots:
        freed[args.zone, robot] = max(tick, freed.pop((args.zone, robot), 0))
    return tuple([(*place, at) for place, at in freed.items()][-REMEMBERED:])


class ZoneFollower:
    """Copies the replicated state into a robot's active orders.

    It stores the closed zones, because a robot that restarts out of range returns before its log has caught up.
    """

    def __init__(self, orders: ActiveOrders, disk: Disk) -> None:
        self._orders = orders
        self._disk = disk
        self._followed: ZoneOrders | None = None
        self._was_behind = True
        self._stored = try_decode(_names_decoder, disk.load(CLOSED_ZONES_FILE) or b"") or frozenset()
        orders.closed_zones = self._stored

    def follow(self, state: ZoneOrders, is_behind: bool) -> None:
        """Apply the state. A log that `is_behind` reopens no zone, since it may lack a later `close`."""
        orders = self._orders
        if state is not self._followed or is_behind != self._was_behind:
            self._followed = state
            self._was_behind = is_behind
            orders.freed = {(zone, robot): tick for zone, robot, tick in state.freed}
            orders.closed_zones = frozenset(state.closed).union(orders.closed_zones if is_behind else ())
        if orders.closed_zones != self._stored:
            with suppress(StorageError):  # the robot reports a faulty disk, and the next tick tries again
                self._disk.save(CLOSED_ZONES_FILE, msgspec.msgpack.encode(sorted(orders.closed_zones)))
                self._stored = orders.closed_zones
