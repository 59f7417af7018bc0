"""Convert the scripted commands of a world file into request bodies."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from types import MappingProxyType

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.scenario.roster import members, roster_names
from swarm_consensus.scenario.systems import shipped_systems
from swarm_consensus.systems.operators.order_syntax import (
    Altitude,
    Behave,
    Fence,
    Form,
    Goto,
    TerritoryRelease,
    Waypoints,
    ZoneArgs,
    dated,
    order,
)
from swarm_consensus.systems.operators.orders import entry_size
from swarm_consensus.systems.operators.roles import DELEGATED, ZONE_ORDERS, Body, Grant, Order, Revoke, sign
from swarm_consensus.systems.operators.schema import CommandSpec

# The arguments of the orders that may address some of the robots, and of those that always address all.
_FOR_SOME: dict[str, Callable[[CommandSpec], Goto | Waypoints | Altitude]] = {
    "goto": lambda command: Goto(list(command.goal_m or ())),
    "route": lambda command: Waypoints.through(command.points_m),
    "altitude": lambda command: Altitude(command.z_m or 0.0),
}
_FOR_ALL: dict[str, Callable[[CommandSpec], TerritoryRelease | Form | Fence]] = {
    "release": lambda command: TerritoryRelease(command.robot or "", command.claim or 0),
    "formation": lambda command: Form([list(slot) for slot in command.slots_m]),
    "fence": lambda command: Fence([(at[0], at[1]) for at in command.polygon_m if len(at) == 2], command.altitude_m),
}


def size(command: CommandSpec, names: Sequence[str]) -> int:
    """Return the size of a command in the log, bytes; 0 if it names a nonexistent robot."""
    if command.robot is not None and command.robot not in names:
        return 0
    body = body_of(command, names, b"")
    body = dated(body, 2**32) if isinstance(body, Order) else body
    return entry_size(sign(simulated_key(b"", "operator", ""), 2**32, body, b""), body)


def expiries(scenario: Scenario) -> dict[str, int]:
    """Return the expiry time, s, of each operator key that has one."""
    return {each.name: each.expires_s for each in scenario.operators if each.expires_s is not None}


def scripted_body(command: CommandSpec, scenario: Scenario) -> Body:
    """Return the request body of a command. The system that carries out a delegated order supplies its data."""
    if command.order in DELEGATED:
        return Order(
            command.order, b"".join([each.order_data(scenario, command) for each in shipped_systems(scenario)])
        )
    body = body_of(command, roster_names(scenario), swarm_of(scenario), expiries(scenario))
    return dated(body, round(command.at_s * scenario.control.rate_hz)) if isinstance(body, Order) else body


def body_of(
    command: CommandSpec, names: Sequence[str], swarm: bytes, expires: Mapping[str, int] = MappingProxyType({})
) -> Body:
    """Return the request body of a command."""
    action = command.order
    if action in ("grant", "revoke"):
        return _role_change(command, swarm, expires)
    to = [names.index(name) for label in command.to for name in members(label, names)] if command.to else None
    if action in ZONE_ORDERS:
        robots = tuple([names[robot] for robot in to or ()])
        return order(action, ZoneArgs(command.zone or "", robots, is_off_floor=bool(robots)))
    if action == "behaviour":
        return _behaviour_order(command, names, to)
    if action in _FOR_ALL:
        return order(action, _FOR_ALL[action](command))
    return order(action, _FOR_SOME[action](command), to) if action in _FOR_SOME else order(action, robots=to)


def _role_change(command: CommandSpec, swarm: bytes, expires: Mapping[str, int]) -> Grant | Revoke:
    who = command.who or ""
    key = simulated_key(swarm, "operator", who).public.raw
    return Grant(key, who, command.role or "", expires.get(who, 0)) if command.order == "grant" else Revoke(key)


def _behaviour_order(command: CommandSpec, names: Sequence[str], to: list[int] | None) -> Order:
    """Return the order that changes the behaviour of the swarm, or that sends the robots `to` back to their tasks."""
    if command.behaviour == "tasks" and to:
        return order("reinstate", robots=to)
    about = None if command.robot is None else names.index(command.robot)
    return order("behaviour", Behave(command.behaviour or "", about))
