"""Build the radio channel model of a scenario."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from swarm_consensus.network.airtime import Wifi
from swarm_consensus.network.channel import ChannelModel, Outage
from swarm_consensus.scenario import Fault, Partition, Scenario
from swarm_consensus.scenario.placement import PlacedRobot, blocking
from swarm_consensus.scenario.roster import computer_names, group_of
from swarm_consensus.scenario.world import stop_of

if TYPE_CHECKING:
    from swarm_consensus.network.access_points import AccessPoints


def channel_model(scenario: Scenario, robots: Sequence[PlacedRobot], antennas: int = 0) -> ChannelModel:
    """Return the channel model of a scenario. Its nodes are the robots, the computers, then the devices' antennas."""
    radio = scenario.radio
    walls = tuple((prism.polygon, prism.height) for prism in blocking(scenario))
    names = [*[robot.name for robot in robots], *computer_names(scenario)]
    outages = [_outage(partition, names, antennas) for partition in radio.partitions]
    outages += [_one_way(fault, names, antennas) for fault in scenario.faults if fault.of_radio]
    return ChannelModel(
        range=radio.range_m,
        walls=walls,
        loss=radio.loss,
        delay=radio.delay_s,
        jitter=radio.jitter_s,
        duplicate=radio.duplicate,
        reorder=radio.reorder,
        period=1.0 / scenario.control.rate_hz,
        partitions=tuple(outages),
        wifi=wifi_of(scenario),
        attenuation=radio.attenuation,
        access_points=wired_radio(scenario),
    )


def wired_radio(scenario: Scenario) -> AccessPoints | None:
    """Return the access points through which all frames pass; None if they pass directly."""
    if not scenario.radio.access_points_m:
        return None
    from swarm_consensus.scenario.access_points import access_points_of  # noqa: PLC0415 - most worlds have none

    return access_points_of(scenario)


def wifi_of(scenario: Scenario) -> Wifi | None:
    """Return the timing of a scenario's shared channel; None if its airtime is free."""
    radio = scenario.radio
    return None if radio.rate_mbit_s is None else Wifi.at(radio.rate_mbit_s, radio.header_bytes)


def _outage(partition: Partition, robots: Sequence[str], antennas: int) -> Outage:
    """Number the groups of a partition. Devices and unlisted robots form group -1."""
    group = np.full(len(robots) + antennas, -1)
    for number, names in enumerate(partition.groups):
        for index, robot in enumerate(robots):
            if robot in names or group_of(robot) in names:
                group[index] = number
    return Outage(start=partition.from_s, end=partition.until_s, group=group)


def _one_way(fault: Fault, robots: Sequence[str], antennas: int) -> Outage:
    """Drop all frames from a mute robot, or to a deaf one. Evaluators see it as a partition of its own."""
    alone = np.array([robot == fault.robot for robot in robots] + [False] * antennas)
    loss = np.outer(alone, np.ones(len(alone)))
    return Outage(
        stop_of(fault), fault.until_s or math.inf, alone.astype(int), loss.T if fault.mute_s is None else loss
    )
