"""``swarm preflight``: whether all robots of a world are ready, on one page."""

from __future__ import annotations

import argparse
import os
from typing import Any

from swarm_consensus.cli.parser import FAILED, HELD, seconds

WAIT_S = 15.0


def add_preflight(verbs: Any) -> None:
    """Add the verb to the subparsers of ``swarm``."""
    parser = verbs.add_parser("preflight", help="say what keeps the robots of a world from setting out")
    parser.description = (
        "Ask the nodes of all robots of a world what they measure: keys, clocks, odometry, commands, battery, radio,"
        " disk. Exit status: 0 all are ready, 1 one is not, 2 bad input."
    )
    parser.add_argument("world", metavar="WORLD", help="scenario that the robots have, or a world's name")
    parser.add_argument("--wait", type=seconds, default=WAIT_S, metavar="S", help=f"for robots, s ({WAIT_S:g})")
    parser.set_defaults(command=_preflight)


def _preflight(chosen: argparse.Namespace) -> int:
    import numpy as np  # noqa: PLC0415 - each verb loads what it needs, so that help is quick

    from swarm_consensus.preflight.checks import digest  # noqa: PLC0415
    from swarm_consensus.preflight.page import page  # noqa: PLC0415
    from swarm_consensus.preflight.together import judged  # noqa: PLC0415
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.scenario.configuration import agent_configs  # noqa: PLC0415
    from swarm_consensus.scenario.find import find_world, load  # noqa: PLC0415
    from swarm_consensus.scenario.placement import place  # noqa: PLC0415

    path = find_world(chosen.world)
    scenario = load(path)
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    check_ros("swarm preflight")
    from swarm_consensus.ros.station.preflight import listen  # noqa: PLC0415 - ROS is optional

    told, modes = listen(configs[0].names, chosen.wait)
    domain = os.environ.get("ROS_DOMAIN_ID") or "0"
    silent = (
        f"told nothing within {chosen.wait:g} s: start its node, in ROS_DOMAIN_ID {domain} as here; if that ended, its"
        " log says why ('journalctl -u swarm.service' on it)"
    )
    found = judged(told, configs, digest(path.read_bytes()), silent)
    table, sentences = page(told, found, modes)
    console = terminal(highlight=False)
    console.print(table)
    for sentence in sentences:
        console.print(sentence, soft_wrap=True)
    return FAILED if any(each.red for wrong in found.values() for each in wrong) else HELD
