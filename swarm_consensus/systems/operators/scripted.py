"""Convert the scripted commands of a world file into request bodies."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import MappingProxyType

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.scenario.roster import members, robot_names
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
    body = body_of(command, robot_names(scenario), swarm_of(scenario), expiries(scenario))
    return dated(body, round(command.at_s * scenario.control.rate_hz)) if isinstance(body, Order) else body


def body_of(  # noqa: PLR0911 - one case for each order
    command: CommandSpec, names: Sequence[str], swarm: bytes, expires: Mapping[str, int] = MappingProxyType({})
) -> Body:
    """Return the request body of a command."""
    if command.order in ("grant", "revoke"):
        who = command.who or ""
        key = simulated_key(swarm, "operator", who).public.raw
        return Grant(key, who, command.role or "", expires.get(who, 0)) if command.order == "grant" else Revoke(key)
    to = [names.index(name) for label in command.to for name in members(label, names)] if command.to else None
    if command.order in ZONE_ORDERS:
        return order(command.order, ZoneArgs(command.zone or "", tuple([names[robot] for robot in to or ()])))
    if command.order == "goto":
        return order("goto", Goto(list(command.goal_m or ())), to)
    if command.order == "route":
        return order("route", Waypoints.through(command.points_m), to)
    if command.order == "altitude":
        return order("altitude", Altitude(command.z_m or 0.0), to)
    if command.order == "behaviour" and command.behaviour == "tasks" and to:
        return order("reinstate", robots=to)
    if command.order == "behaviour":
        about = None if command.robot is None else names.index(command.robot)
        return order("behaviour", Behave(command.behaviour or "", about))
    if command.order == "release":
        return order("release", TerritoryRelease(command.robot or "", command.claim or 0))
    if command.order == "formation":
        return order("formation", Form([list(slot) for slot in command.slots_m]))
    if command.order == "fence":
        corners = [(point[0], point[1]) for point in command.polygon_m if len(point) == 2]
        return order("fence", Fence(corners, command.altitude_m))
    return order(command.order, robots=to)
