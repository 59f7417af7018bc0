"""What one robot's node is told at its start: its ROS parameters, checked, and the agent that they describe."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Literal, cast, get_args

import numpy as np
from msgspec import structs

from swarm_consensus.agreement.people import Person
from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.frame import LARGEST_NETWORK, SMALLEST_NETWORK, room_in
from swarm_consensus.network.keys import KeyFault
from swarm_consensus.network.seal import WEAKNESS
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.folder_disk import FOLDER, FolderDisk, open_disk
from swarm_consensus.robot.identity import Secrets, Trust
from swarm_consensus.robot.local_orders import may_rejoin
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.find import load
from swarm_consensus.scenario.identities import devices_of, freshness_of, open_secrets
from swarm_consensus.scenario.placement import place

WITHOUT = "seal:=none goes without, and anybody is believed"
Pace = Literal["lockstep", "clock"]
Seal = Literal["identity", "group", "none", "simulated"]


@dataclass(frozen=True, slots=True)
class RobotParameters:
    """Parameters of a robot's node. They are read once; changing them later has no effect."""

    scenario: Path  # string: the placed scenario, the world.yaml of a run folder
    robot: str  # string: its name in the scenario; default: the last part of the namespace
    pace: Pace = "clock"  # string: clock (ROS time), or lockstep (a simulation that waits for every answer)
    stamped: bool | None = None  # bool: cmd_vel is a TwistStamped, or a Twist; default: as whoever listens takes it
    cmd_vel_frame: str = ""  # string: its frame_id; `map`: east, north, up; default: `<robot>/base_link`, its own axes
    world_frame: str = ""  # string: frame of `odom`, if that is the world's by another name than map or world
    battery_full: float = 0.0  # double: `percentage` of a full battery, 1.0 or 100.0; default: that is found out
    rejoin: bool = False  # bool: it comes back after a crash, so its place says nothing about its links
    storage: Path | None = None  # string: folder of its log, if there is one; default: `facts` beside the scenario
    seal: Seal = "identity"  # string: how frames are proven; `simulated`: as the scenario says, with its known keys
    keys: Path | None = None  # string: folder of the robots' keys; default: $SWARM_KEYS, or ~/.swarm/keys
    mtu: int = 1500  # int: bytes of a packet of the network that carries frames
    swarm: str = ""  # string: for which swarm signatures are, and name of the key of a group; default: the scenario's


TYPES = {
    "scenario": str,
    "robot": str,
    "pace": str,
    "stamped": bool,
    "cmd_vel_frame": str,
    "world_frame": str,
    "battery_full": float,
    "rejoin": bool,
    "storage": str,
    "seal": str,
    "keys": str,
    "mtu": int,
    "swarm": str,
}


def check_orders(given: Mapping[str, Any], namespace: str) -> RobotParameters:
    """Turn parameters into orders.

    Parameters
    ----------
    given
        Values by name.
    namespace
        Of the node; its last part is the default of ``robot``.

    Raises
    ------
    SwarmError
        If a parameter is missing or has a value it can't have.
    """
    robot = given.get("robot") or namespace.rpartition("/")[2]
    if not robot:
        raise SwarmError("parameter robot is missing, and no namespace (__ns) names the robot in its place")
    if not given.get("scenario"):
        raise SwarmError("parameter scenario is missing: the path of a placed world file, as runs/<run>/world.yaml")
    pace = given.get("pace", "clock")
    if pace not in get_args(Pace):
        raise SwarmError(f"parameter pace is '{pace}', must be clock or lockstep{nearest(pace, get_args(Pace))}")
    stamped = given.get("stamped", True if pace == "lockstep" else None)
    if pace == "lockstep" and not stamped:
        raise SwarmError("parameter stamped is false, must be true in lockstep: the stamp says which tick it answers")
    sealing = given.get("seal", "identity")
    if sealing not in get_args(Seal):
        known = ", ".join(get_args(Seal))
        raise SwarmError(f"parameter seal is '{sealing}', must be one of {known}{nearest(sealing, get_args(Seal))}")
    full = given.get("battery_full", 0.0)
    if full not in (0.0, 1.0, 100.0):
        raise SwarmError(f"parameter battery_full is {full:g}, must be 1.0 or 100.0: the percentage of a full battery")
    packet = given.get("mtu", 1500)
    if not SMALLEST_NETWORK <= packet <= LARGEST_NETWORK:
        raise SwarmError(f"parameter mtu is {packet}, must be from {SMALLEST_NETWORK} to {LARGEST_NETWORK}")
    return RobotParameters(
        scenario=Path(given["scenario"]),
        robot=robot,
        pace=cast("Pace", pace),
        stamped=stamped,
        cmd_vel_frame=given.get("cmd_vel_frame", ""),
        world_frame=given.get("world_frame", ""),
        battery_full=full,
        rejoin=given.get("rejoin", False),
        storage=Path(given["storage"]) if given.get("storage") else None,
        seal=cast("Seal", sealing),
        keys=Path(given["keys"]) if given.get("keys") else None,
        mtu=packet,
        swarm=given.get("swarm", ""),
    )


def read_scenario(orders: RobotParameters) -> Scenario:
    """Read the placed scenario of a robot; it is the same for all robots of one seal.

    Raises
    ------
    InputError
        If it can't be read, or for everything that is wrong in it.
    """
    scenario = load(orders.scenario, judged=False)
    if orders.seal == "identity":  # whatever the scenario says; signatures need more of the radio
        return structs.replace(scenario, security=Security())
    return scenario


def with_start_checks(orders: RobotParameters) -> RobotParameters:
    """Return the parameters without ``rejoin`` if the robot has not passed its start checks since its last start.

    A node calls this before all that can fail, so that systemd's restart after a failure skips no check.
    """
    if orders.pace != "clock" or not orders.scenario.is_file():
        return orders
    with suppress(SwarmError):  # load_agent reports it
        if all(robot.name != orders.robot for robot in place(read_scenario(orders), np.random.default_rng(0))):
            return orders  # a mistyped name gets no folder
    disk = FolderDisk((orders.storage or orders.scenario.parent / FOLDER) / orders.robot)
    return replace(orders, rejoin=may_rejoin(disk, orders.rejoin))


def load_agent(orders: RobotParameters, scenario: Scenario | None = None) -> Agent:
    """Make the agent of one robot of a placed scenario.

    Parameters
    ----------
    orders
        Its own.
    scenario
        As `read_scenario` returns it; None: it is read.

    Raises
    ------
    SwarmError
        If the scenario is bad or has no such robot, or its disk can't be used.
    """
    scenario = scenario or read_scenario(orders)
    robots = place(scenario, np.random.default_rng(0))
    names = [robot.name for robot in robots]
    if orders.robot not in names:
        raise SwarmError(f"{orders.scenario}: no robot is named '{orders.robot}'{nearest(orders.robot, names)}")
    folder = orders.storage or orders.scenario.parent / FOLDER
    config = agent_configs(scenario, robots, rejoin=orders.rejoin)[names.index(orders.robot)]
    trust, secrets = _trusted(orders, scenario, names, config.trust, folder)
    config = replace(config, trust=trust, room=room_in(orders.mtu))
    storage = None
    if config.founders is not None:
        from swarm_consensus.agreement.storage import NUMBERED  # noqa: PLC0415 - not all robots share a log

        number = NUMBERED + config.index if orders.pace == "lockstep" else None  # a simulation is the same each time
        storage = open_disk(folder, orders.robot, config.founders, number)
    return Agent(config, storage, secrets, FolderDisk(folder / orders.robot))


def warning(orders: RobotParameters) -> str:
    """Return what a person should know of a robot's seal, or ''."""
    if orders.seal == "simulated":
        return "seal is simulated: this robot's keys are no secret; for simulated worlds only"
    words = WEAKNESS[orders.seal]
    return f"seal is {orders.seal}: {words}" if words else ""


def _trusted(
    orders: RobotParameters, scenario: Scenario, names: Sequence[str], simulated: Trust | None, folder: Path
) -> tuple[Trust | None, Secrets | None]:
    """Return whom a robot trusts, and what it alone knows: from key files, unless it is simulated.

    Raises
    ------
    SwarmError
        If a key is missing, or its file is not as it must be.
    """
    if orders.seal == "simulated":
        return simulated, None if simulated is None else open_secrets(folder, orders.robot, simulated)
    if orders.seal == "none" and simulated is None:
        return None, None
    where, swarm = key_files.folder(None if orders.keys is None else str(orders.keys)), orders.swarm or scenario.name
    try:
        key = key_files.private_key(where, orders.robot)
        ring = tuple(key_files.identity(where, name) for name in names)
        people = tuple(
            (known.key.raw, Person(each.name, each.role, known.expires, 0))
            for each in scenario.operators
            if each.role is not None
            for known in (key_files.identity(where, each.name),)
        )
        answering = devices_of(scenario) if orders.seal != "none" else []
        devices = tuple((name, key_files.identity(where, name)) for name in answering)
        group = key_files.group_secret(where, swarm) if orders.seal == "group" else b""
        marks = key_files.MarkFile(where / (orders.robot + key_files.MARKS))
        secrets = Secrets(key, key_files.next_epoch(where, orders.robot, int(time.time())), marks, group)
    except KeyFault as fault:
        why = "Frames are sealed by keys; seal:=none goes without, and anybody is believed"
        if orders.seal == "none":
            why = "The scenario has a section security: what people order and robots vote is signed whatever seal is"
        raise SwarmError(f"{fault}. {why}") from fault
    return Trust(swarm.encode(), orders.seal, ring, people, freshness_of(scenario), devices), secrets


Orders = RobotParameters  # as programs know it that were written for version 0.1
