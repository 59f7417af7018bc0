"""``swarm preflight``: a one-page readiness check of all robots of a world."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.link import add_link, link_of
from swarm_consensus.cli.parser import FAILED, SUCCESS, seconds
from swarm_consensus.cli.station import WORLD_HELP, station_world, take_fleet_defaults

if TYPE_CHECKING:
    from swarm_consensus.ground_station.preflight.readiness import Readiness
    from swarm_consensus.robot.config import AgentConfig
    from swarm_consensus.robot.radio.link_security import FrameVerifier
    from swarm_consensus.scenario import Scenario

WAIT_S = 15.0


def add_preflight(subcommands: Any) -> None:
    """Add the ``preflight`` subcommand."""
    parser = subcommands.add_parser("preflight", help="check that all robots of a world are ready to start")
    parser.description = (
        "Query every robot's node for the state of its keys, clock, odometry, scanner, commands, battery, radio "
        "and disk. Exit status: 0 all are ready, 1 one is not, 2 bad input."
    )
    parser.add_argument("world", nargs="?", metavar="WORLD", help=WORLD_HELP)
    parser.add_argument("--wait", type=seconds, default=WAIT_S, metavar="S", help=f"timeout, s (default: {WAIT_S:g})")
    parser.add_argument("--sim-time", action="store_true", help="the robots use /clock: wait in simulated time")
    keys = "public keys that verify reports on the radio (default: keys beside WORLD, or else ~/.swarm/keys)"
    parser.add_argument("--keys", type=Path, metavar="DIR", help=keys)
    parser.add_argument("--swarm", default="", metavar="NAME", help="swarm name in signatures (default: the world's)")
    parser.add_argument("--seal", choices=("identity", "group", "none"), help="of the robots (default: as the fleet)")
    add_link(parser)
    parser.set_defaults(command=_preflight)


def _verifier(args: argparse.Namespace, path: Path, scenario: Scenario, names: tuple[str, ...]) -> FrameVerifier:
    """Return the robots' keys. Unless an option asks for them, the check also runs without."""
    from swarm_consensus.ground_station.fleet.record import KEYS  # noqa: PLC0415
    from swarm_consensus.network.keys import KeyFault  # noqa: PLC0415
    from swarm_consensus.systems.operators.public import listener  # noqa: PLC0415

    is_required = args.keys or args.seal or args.swarm
    folder = args.keys or (path.parent / KEYS if (path.parent / KEYS).is_dir() else None)
    take_fleet_defaults(args, path)
    try:
        return listener(scenario, names, args.seal, folder, args.swarm)
    except KeyFault:
        if is_required:
            raise
        return listener(scenario, names, "none", None)


def _matches(reports: Iterable[Readiness], config: AgentConfig) -> int:
    """Return how many robots run a world with the fingerprint of a configuration."""
    assert config.fingerprint is not None
    return sum(each.world == config.fingerprint.digest.hex() for each in reports)


def _preflight(args: argparse.Namespace) -> int:
    from swarm_consensus.ground_station.fleet.administrator import with_administrator  # noqa: PLC0415
    from swarm_consensus.ground_station.preflight.checks import Problem, digest, settings_digest  # noqa: PLC0415
    from swarm_consensus.ground_station.preflight.report import page, swarm_problems  # noqa: PLC0415
    from swarm_consensus.ground_station.relay.collector import ReportCollector  # noqa: PLC0415
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.scenario.checks.fleet import deployment_warnings  # noqa: PLC0415
    from swarm_consensus.scenario.configuration import agent_configs  # noqa: PLC0415
    from swarm_consensus.scenario.placement import placed_roster  # noqa: PLC0415
    from swarm_consensus.scenario.reading.find import load  # noqa: PLC0415

    path = station_world(args.world)
    scenario = load(path)
    sys.stderr.writelines(f"swarm: warning: {args.world or path}: {text}\n" for text in deployment_warnings(scenario))
    configs = agent_configs(scenario, placed_roster(scenario))
    names, link = configs[-1].names, link_of(args, path)
    collector = ReportCollector(len(names), scenario.control.rate_hz, _verifier(args, path, scenario, names))
    check_ros("swarm preflight")
    from swarm_consensus.ros.station.preflight import listen  # noqa: PLC0415 - ROS is optional

    reports, statuses = listen(names, args.wait, args.sim_time, collector, link)
    domain = os.environ.get("ROS_DOMAIN_ID") or "0"
    silent = (
        f"no reply within {args.wait:g} s: start its node in ROS_DOMAIN_ID {domain}; if the node has exited, its"
        " log says why ('journalctl -u swarm.service' on it)"
    )
    on_board = load(path, judged=False, moves=False)
    if not scenario.operators and reports:  # this may be the file from which the robots' folders were made
        deployed = agent_configs(with_administrator(scenario), placed_roster(scenario))
        if _matches(reports.values(), deployed[0]) >= _matches(reports.values(), configs[0]):
            configs, on_board = deployed, with_administrator(on_board)
    settings = settings_digest(on_board)
    found = swarm_problems(reports, configs, digest(path.read_bytes()), silent, settings, statuses.values())
    refused = "its reports have an invalid signature: check --keys, --swarm and --seal, or copy its folder again"
    found |= {
        name: [Problem("keys", refused)]
        for i, name in enumerate(names)
        if i in collector.refused and name not in reports
    }
    table, sentences = page(reports, found, {name: status.text for name, status in statuses.items()})
    console = terminal(highlight=False)
    console.print(table)
    for sentence in sentences:
        console.print(sentence, soft_wrap=True)
    if collector.has_reports and collector.ears.trust is None and args.seal != "none":
        console.print("The reports on the radio are not verified: give the robots' public keys with --keys.")
    return FAILED if any(each.red for wrong in found.values() for each in wrong) else SUCCESS
