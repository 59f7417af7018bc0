"""Starting several robots of a fleet on one computer, with the settings that their start scripts would use."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.record import GROUND, KEYS, RECORD, WORLD, read_record
from swarm_consensus.ground_station.fleet.starter import arguments_of, startings
from swarm_consensus.scenario.roster import connections_of
from swarm_consensus.utilities.plugins import use_copies
from swarm_consensus.vehicles.bases import NEEDS_DEADMAN, SIMULATED

LOCAL = "local"
_NAMES = ("connection", "mocap_body")  # launch arguments that name a vehicle, and no topic
_ALL_POSES = "/poses"  # the topic of motion_capture_tracking, which has the poses of all rigid bodies
_SOURCE_LOCAL = '. ./local >&2; for each in "$@"; do printf "%s\\0" "$each"; done; printf "\\0"; env -0'
_OF_THE_SHELL = ("PWD", "OLDPWD", "SHLVL", "_")


@dataclass(frozen=True, slots=True)
class RobotLaunch:
    """How one robot is started."""

    arguments: dict[str, str]  # of robot.launch.py
    variables: dict[str, str]  # of the environment, where it differs from this process's


def launches(fleet: Path, chosen: Sequence[str] = ()) -> list[RobotLaunch]:
    """Return how to start the `chosen` robots of a fleet, by default all that are not retired.

    Raises `InputError` if a robot is unknown, if its folder is incomplete or outdated, or if two
    cannot run on one computer.
    """
    record = read_record(fleet)
    if record is None:
        raise InputError([f"fleet:={fleet}: has no {GROUND}/{RECORD}; run 'swarm fleet make WORLD --out {fleet}'"])
    use_copies(fleet / GROUND)
    scenario = record.scenario(str(fleet / GROUND / WORLD))
    settings = startings(scenario, record.starting)
    connections = connections_of(scenario)
    active = [name for name in settings if name not in record.retired]
    if unknown := [name for name in chosen if name not in active]:
        raise InputError(f"robots has '{name}', must be one of {fleet}{nearest(name, active)}" for name in unknown)
    started = [name for name in active if name in chosen or not chosen]
    problems = check(fleet, int(time.time()))
    if found := [f"{fleet / name}: {text}" for name in started for text in problems.get(name, ())]:
        raise InputError(found)
    domain = {} if record.starting.domain is None else {"ROS_DOMAIN_ID": str(record.starting.domain)}
    result = []
    for name in started:
        folder = (fleet / name).resolve()
        local, variables = _local_settings(folder, domain)
        how, number = settings[name]
        given = (each.partition(":=") for each in (*arguments_of(name, number, how), *local))
        arguments = {"robot": name, "scenario": str(folder / WORLD), "keys": str(folder / KEYS), "rejoin": "false"}
        arguments |= {key: value for key, _, value in given}
        if name in connections and not arguments.get("connection"):
            arguments["connection"] = connections[name]
        result.append(RobotLaunch(arguments, variables))
    _check_distinct(result)
    _check_watchdogs(result)
    return result


def _local_settings(folder: Path, variables: dict[str, str]) -> tuple[list[str], dict[str, str]]:
    """Return the launch arguments that a robot's shell file ``local`` sets, and the variables with its exports."""
    if not (folder / LOCAL).is_file():
        return [], variables
    command = ["sh", "-c", _SOURCE_LOCAL]
    done = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, check=False)
    if done.returncode != 0 or not done.stdout:
        raise InputError([f"{folder / LOCAL}: cannot be sourced: {os.fsdecode(done.stderr).strip() or 'it exits'}"])
    sys.stderr.write(done.stderr.decode(errors="replace"))
    words = os.fsdecode(done.stdout).split("\0")
    arguments, exported = words[: words.index("")], words[words.index("") :]
    if malformed := [each for each in arguments if ":=" not in each]:
        raise InputError([f"{folder / LOCAL}: sets '{malformed[0]}', must be NAME:=VALUE"])
    pairs = (each.partition("=") for each in exported if each)
    changed = {name: value for name, _, value in pairs if value != os.environ.get(name)}
    return arguments, {name: value for name, value in changed.items() if name not in _OF_THE_SHELL}


def _check_watchdogs(robots: Sequence[RobotLaunch]) -> None:
    """Refuse several bases without a command timeout, since this computer can be on board only one of them."""
    unguarded = [each.arguments for each in robots if each.arguments.get("base") in NEEDS_DEADMAN - SIMULATED]
    if len(unguarded) > 1:
        first, second = unguarded[:2]
        found = f"{first['robot']} and {second['robot']} have base:={first['base']}"
        risk = "which has no command timeout and would drive on if the network failed"
        raise InputError([f"{found}, {risk}; run 'sh start' on each robot"])


def _check_distinct(robots: Sequence[RobotLaunch]) -> None:
    """Refuse two robots that would command one vehicle, or take their pose from one marker."""
    owners: dict[tuple[str, str, str], str] = {}
    for robot in robots:
        name = robot.arguments["robot"]
        for key in ("connection", "mocap", "mocap_body", "cmd_vel", "odom"):
            value = robot.arguments.get(key, "")
            if key == "mocap" and value.endswith(_ALL_POSES):
                continue
            is_shared = bool(value) if key in _NAMES else value.startswith("/")  # other topics are its own
            owner = owners.setdefault((key, value, robot.arguments.get("system", "")), name)
            if is_shared and owner != name:
                repair = "put {robot} or {number} into that argument of 'swarm fleet make', or set it in a file local"
                raise InputError([f"{owner} and {name} both have {key}:={value}; {repair}"])
