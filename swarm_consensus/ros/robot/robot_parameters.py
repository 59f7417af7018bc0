"""The robot node's ROS parameters: validation, and construction of the agent that they describe."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, cast, get_args

import numpy as np
from msgspec import structs

from swarm_consensus.agreement.folder_disk import FOLDER, FolderDisk, open_disk
from swarm_consensus.agreement.write_behind import QueuedDisk, QueuedLog, QueuedMarks, WriteQueue
from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.flight_record.folder import DEFAULT_MB, LEAST_MB
from swarm_consensus.ground_station.fleet.additions import load_additions
from swarm_consensus.network import key_files
from swarm_consensus.network.frame import LARGEST_NETWORK, SMALLEST_NETWORK, room_in
from swarm_consensus.network.keys import KeyFault
from swarm_consensus.network.link_settings import DESCRIPTIONS, LinkSettings, read_link
from swarm_consensus.network.seal import WEAKNESS
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.identity import Sealing, Secrets, Trust
from swarm_consensus.robot.life.local_orders import may_rejoin
from swarm_consensus.ros.reach import ON_BOARD
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.assumed_brakes import on_hardware
from swarm_consensus.scenario.checks.emulation import emulated_radio
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.identities import open_secrets, secrets_from, trust_from
from swarm_consensus.scenario.placement import place, placed_roster
from swarm_consensus.scenario.reading.find import folder_version, load
from swarm_consensus.scenario.reading.key_sources import FolderKeys, default_seal
from swarm_consensus.vehicles.navigation import NAV2, check_navigation

if TYPE_CHECKING:
    from swarm_consensus.network.emulation import RadioEmulator

_NAMESPACE = re.compile(r"/?([A-Za-z_]\w*(/[A-Za-z_]\w*)*/?)?", re.ASCII)
Pace = Literal["lockstep", "clock"]
Seal = Literal["identity", "group", "none", "simulated"]


@dataclass(frozen=True, slots=True)
class RobotParameters:
    """Parameters of a robot node. `PARAMETERS` describes them; None and '' select the default."""

    scenario: Path
    robot: str
    pace: Pace = "clock"
    stamped: bool | None = None
    cmd_vel_frame: str = ""
    world_frame: str = ""
    body_frame: str = ""
    battery_full: float = 0.0
    rejoin: bool = False
    storage: Path | None = None
    seal: Seal = "identity"
    keys: Path | None = None
    mtu: int = 1500
    swarm: str = ""
    goals: bool = True
    scan_frames: str = ""
    record: bool | None = None
    record_folder: Path | None = None
    record_mb: int = DEFAULT_MB
    navigation: str = field(default="own", kw_only=True)
    nav2_namespace: str = field(default="", kw_only=True)
    use_covariance: bool = field(default=True, kw_only=True)
    network: LinkSettings = LinkSettings()  # the parameters link, peers, interface and on_board
    use_sim_time: bool = field(default=False, kw_only=True)  # the parameter that every ROS node has
    disk: int = 0  # no ROS parameter: added to the disk ID of a simulated robot whose computer was replaced

    @property
    def is_real(self) -> bool:
        """Whether the node runs as on a real robot."""
        return self.pace == "clock" and self.seal != "simulated"


PARAMETERS = {
    "scenario": (str, "World file with placed robots, such as world.yaml of a run folder"),
    "robot": (str, "The robot's name in the world file; default: the last part of the namespace"),
    "pace": (str, "clock (ROS time), or lockstep (a simulation that waits for every robot)"),
    "stamped": (bool, "Whether cmd_vel is a TwistStamped, not a Twist; default: match the subscriber"),
    "cmd_vel_frame": (str, "frame_id of cmd_vel; with map, velocities are east, north, up; default: ROBOT/base_link"),
    "world_frame": (str, "The frame of the world file's coordinates; default: map or world"),
    "body_frame": (str, "The frame at the robot's centre; default: base_link, base_footprint, or odom's child frame"),
    "battery_full": (float, "The field percentage of a full battery, 1.0 or 100.0; 0.0: detected"),
    "rejoin": (bool, "Whether this is a restart during a mission, so that links are not derived from start positions"),
    "storage": (str, "Folder of the persistent state and the replicated log; default: facts beside the world file"),
    "seal": (
        str,
        "identity, group, none, or simulated (keys that are not secret); default: group if the world says so",
    ),
    "keys": (str, "Key folder; default: $SWARM_KEYS, or ~/.swarm/keys"),
    "mtu": (int, "MTU of the network that carries frames, bytes"),
    "swarm": (str, "Swarm name for signatures and for the group key; default: the world's name"),
    "goals": (bool, "Whether to serve goal_pose and navigate_to_pose while no other node does; false with Nav2"),
    "scan_frames": (str, "frame_id of each scanner, comma-separated, to use the world file's mounting pose and not tf"),
    "record": (bool, "Whether to keep a flight record; default: true, except in lockstep or with seal simulated"),
    "record_folder": (str, "Folder in which the flight recorder keeps ROBOT.flights; default: storage"),
    "record_mb": (int, "Size limit of the robot's flight records, MB"),
    "navigation": (str, "Who follows the robot's paths and docks it: own (this node), or nav2"),
    "nav2_namespace": (str, "Namespace of Nav2's servers, such as /; default: the robot's"),
    "use_covariance": (bool, "Whether the position error in the covariance of odom or amcl_pose widens the margins"),
    **{name: (str, text) for name, text in DESCRIPTIONS.items()},
    "on_board": ON_BOARD,
}


def check_parameters(given: Mapping[str, Any], namespace: str) -> RobotParameters:
    """Validate the parameters. The last part of `namespace` is the default of ``robot``.

    Raises `SwarmError` if a parameter is missing or has an invalid value.
    """
    robot = given.get("robot") or namespace.rpartition("/")[2]
    if not robot:
        raise SwarmError("parameter robot is missing: set it, or set the namespace (__ns) to the robot's name")
    if not given.get("scenario"):
        raise SwarmError(
            "parameter scenario is missing: the path of a placed world file, such as runs/<run>/world.yaml"
        )
    pace = given.get("pace", "clock")
    if pace not in get_args(Pace):
        raise SwarmError(f"parameter pace is '{pace}', must be clock or lockstep{nearest(pace, get_args(Pace))}")
    stamped = given.get("stamped", True if pace == "lockstep" else None)
    if pace == "lockstep" and not stamped:
        raise SwarmError("parameter stamped is false, must be true in lockstep: the stamp identifies the tick")
    sealing = given.get("seal") or default_seal(Path(given["scenario"]))
    if sealing not in get_args(Seal):
        known = ", ".join(get_args(Seal))
        raise SwarmError(f"parameter seal is '{sealing}', must be one of {known}{nearest(sealing, get_args(Seal))}")
    full = given.get("battery_full", 0.0)
    if full not in (0.0, 1.0, 100.0):
        raise SwarmError(f"parameter battery_full is {full:g}, must be 1.0 or 100.0: the percentage of a full battery")
    packet = given.get("mtu", 1500)
    if not SMALLEST_NETWORK <= packet <= LARGEST_NETWORK:
        raise SwarmError(f"parameter mtu is {packet}, must be from {SMALLEST_NETWORK} to {LARGEST_NETWORK}")
    record_mb = given.get("record_mb", DEFAULT_MB)
    if record_mb < LEAST_MB:
        raise SwarmError(f"parameter record_mb is {record_mb}, must be at least {LEAST_MB}; record:=false keeps none")
    navigation, nav2_namespace = given.get("navigation") or "own", given.get("nav2_namespace", "")
    check_navigation(navigation, [])
    if navigation == NAV2 and pace == "lockstep":
        raise SwarmError("parameter navigation is nav2, which needs pace clock: Nav2 does not wait for a simulator")
    if not _NAMESPACE.fullmatch(nav2_namespace):
        raise SwarmError(f"parameter nav2_namespace is '{nav2_namespace}', must be a ROS namespace, such as / or /amr")
    network = read_link(given)
    if network != LinkSettings() and (pace == "lockstep" or sealing == "simulated"):
        raise SwarmError("parameters link and on_board apply only to real robots: with pace clock, and real keys")
    return RobotParameters(
        scenario=Path(given["scenario"]),
        robot=robot,
        pace=cast("Pace", pace),
        stamped=stamped,
        cmd_vel_frame=given.get("cmd_vel_frame", ""),
        world_frame=given.get("world_frame", ""),
        body_frame=given.get("body_frame", ""),
        use_covariance=given.get("use_covariance", True),
        battery_full=full,
        rejoin=given.get("rejoin", False),
        storage=Path(given["storage"]) if given.get("storage") else None,
        seal=cast("Seal", sealing),
        keys=Path(given["keys"]) if given.get("keys") else None,
        mtu=packet,
        swarm=given.get("swarm", ""),
        goals=given.get("goals", True),
        scan_frames=given.get("scan_frames", ""),
        record=given.get("record"),
        record_folder=Path(given["record_folder"]) if given.get("record_folder") else None,
        record_mb=record_mb,
        network=network,
        navigation=navigation,
        nav2_namespace=nav2_namespace,
    )


def scan_frames(params: RobotParameters) -> tuple[str, ...]:
    """Return the frames in the parameter ``scan_frames``, in the order of the scanners."""
    return tuple(name.strip().lstrip("/") for name in params.scan_frames.split(",")) if params.scan_frames else ()


def is_recorded(params: RobotParameters) -> bool:
    """Return whether the node keeps a flight record."""
    return params.is_real if params.record is None else params.record


def record_folder(params: RobotParameters) -> Path:
    """Return the folder that holds the robot's folder of flight records."""
    return (params.record_folder or params.storage or params.scenario.parent / FOLDER).absolute()


def values_in_force(params: RobotParameters, config: AgentConfig) -> dict[str, Any]:
    """Return the parameters as ROS values, with the defaults filled in. ``stamped`` is None if it is detected."""
    link = asdict(params.network)
    return {name: link[name] if name in link else getattr(params, name) for name in PARAMETERS} | {
        "scenario": str(params.scenario.absolute()),
        "cmd_vel_frame": params.cmd_vel_frame or f"{params.robot}/base_link",
        "storage": str((params.storage or params.scenario.parent / FOLDER).absolute()),
        "keys": str(_key_folder(params).absolute()),
        "swarm": params.swarm if config.trust is None else config.trust.swarm.decode(),
        "record": is_recorded(params),
        "record_folder": str(record_folder(params)),
    }


def read_scenario(params: RobotParameters) -> Scenario:
    """Load a robot's world file, or raise `InputError`. The result is the same for all robots with one ``seal``."""
    scenario = load(params.scenario, judged=False)
    if params.seal == "identity":  # overrides the world file; signatures need more of the byte budget
        return structs.replace(scenario, security=Security())
    return scenario


def with_start_checks(params: RobotParameters) -> RobotParameters:
    """Return the parameters without ``rejoin`` if the robot has not passed its start checks since its last start.

    A node calls this before anything that can fail, so that a restart by systemd skips no check.
    """
    if params.pace != "clock" or not params.scenario.is_file():
        return params
    with suppress(SwarmError):  # load_agent reports it
        if all(robot.name != params.robot for robot in placed_roster(read_scenario(params))):
            return params  # a mistyped name gets no folder
    disk = FolderDisk((params.storage or params.scenario.parent / FOLDER) / params.robot)
    return replace(params, rejoin=may_rejoin(disk, params.rejoin))


def load_agent(params: RobotParameters, scenario: Scenario | None = None, make: Callable[..., Agent] = Agent) -> Agent:
    """Create the agent of one robot.

    Parameters
    ----------
    params
        The robot node's parameters.
    scenario
        The result of `read_scenario`; None to load it here.
    make
        Takes the arguments of `Agent`.

    Raises
    ------
    SwarmError
        If the world file is invalid or has no such robot, or the storage is unusable.
    """
    scenario = scenario or read_scenario(params)
    robots = placed_roster(scenario)
    names = [robot.name for robot in robots]
    if params.robot not in names:
        raise SwarmError(f"{params.scenario}: no robot is named '{params.robot}'{nearest(params.robot, names)}")
    folder = params.storage or params.scenario.parent / FOLDER
    configs = agent_configs(scenario, robots, rejoin=params.rejoin)
    config = configs[names.index(params.robot)]
    if params.seal != "simulated":  # the world file counts for more than the additions that the robot has stored
        config = replace(config, roster=configs[-1].roster, additions=configs[-1].additions)
    is_rover = config.dims == 2 and not config.is_computer
    check_navigation(params.navigation, [] if is_rover else [params.robot])
    named, count = len(scan_frames(params)), len(config.vehicle.scanners)
    if named > count and not config.is_computer:
        raise SwarmError(
            f"parameter scan_frames is '{params.scan_frames}', must name at most {count}: one frame for each scanner"
            f" that {params.scenario} gives the vehicle of {params.robot}"
        )
    if params.seal == "simulated":
        secrets = None if config.trust is None else open_secrets(folder, params.robot, config.trust)
    else:
        trust, secrets = _trusted(params, scenario)
        additions = config.additions if trust is None else load_additions(_key_folder(params), scenario, trust)
        config = replace(config, trust=trust, additions=additions)
    config = replace(config, room=room_in(params.mtu))
    if params.is_real:
        config = replace(config, armed=_starts_armed(params, scenario))
        config = on_hardware(config, scenario, robots, folder_version(params.scenario))
    storage = None
    if config.founders is not None:
        from swarm_consensus.agreement.storage import NUMBERED  # noqa: PLC0415 - not all robots share a log

        # keeps simulations reproducible
        number = NUMBERED + config.index + params.disk if params.pace == "lockstep" else None
        storage = open_disk(folder, params.robot, config.founders, number)
    disk = FolderDisk(folder / params.robot)
    if params.pace == "lockstep":  # time stands still during a write, and runs stay reproducible
        return make(config, storage, secrets, disk)
    # The marks have a thread of their own, since they are written every second and would delay the log.
    queue, marks = WriteQueue(folder).start(), WriteQueue(_key_folder(params) if params.is_real else folder).start()
    log = None if storage is None else QueuedLog(storage, queue)
    secrets = None if secrets is None else replace(secrets, shelf=QueuedMarks(secrets.shelf, marks))
    return make(config, log, secrets, QueuedDisk(disk, queue, marks))


def _starts_armed(params: RobotParameters, scenario: Scenario) -> bool:
    """Return whether the robot may move without an order. By default only one in a simulator's time may.

    A fleet folder starts as on its robot, also in a simulator.
    """
    if scenario.armed is None:
        return params.use_sim_time and folder_version(params.scenario) is None
    return scenario.armed


def radio_emulator(scenario: Scenario, robot: int) -> RadioEmulator:
    """Return the emulator of a world's radio for the robot with this index. Its random values differ at every start."""
    from swarm_consensus.network.emulation import RadioEmulator  # noqa: PLC0415 - only robots in a lab need these
    from swarm_consensus.simulation.radio import channel_model  # noqa: PLC0415

    model = channel_model(scenario, place(scenario, np.random.default_rng(0)))
    return RadioEmulator(model, robot, np.random.default_rng(), emulated_radio(scenario.radio))


def warning(params: RobotParameters) -> str:
    """Return a warning if the robot's authentication is weak, or ''."""
    if params.seal == "simulated":
        return "seal is simulated: this robot's keys are not secret; use it only in simulation"
    text = WEAKNESS[params.seal]
    return f"seal is {params.seal}: {text}" if text else ""


def _key_folder(params: RobotParameters) -> Path:
    return key_files.folder(None if params.keys is None else str(params.keys))


def _trusted(params: RobotParameters, scenario: Scenario) -> tuple[Trust | None, Secrets | None]:
    """Return a real robot's trust settings and secrets. Raises `SwarmError` if a key is missing or invalid."""
    where = _key_folder(params)
    keys = FolderKeys(where, (params.swarm or scenario.name).encode(), cast("Sealing", params.seal))
    try:
        if params.seal != "none" or scenario.security is not None:
            keys.private_key(params.robot)  # a robot without any keys is told of its own
        trust = trust_from(scenario, keys)
        if trust is None:
            return None, None
        epoch = key_files.next_epoch(where, params.robot, int(time.time()))
        marks = key_files.MarkFile(where / (params.robot + key_files.MARKS))
        return trust, secrets_from(keys, params.robot, epoch, marks)
    except KeyFault as fault:
        why = "Authentication needs keys; seal:=none disables it, and any sender is then trusted"
        if params.seal == "none":
            why = "The world file has a security section, so orders and votes are signed regardless of seal"
        raise SwarmError(f"{fault}. {why}") from fault
