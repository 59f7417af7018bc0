"""The radio between a ground station and simulated robots of the same process."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from swarm_consensus.ground_station.client.questions import StationPacket
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput


def transmit(
    packets: Iterable[StationPacket],
    agents: Sequence[Agent | None],
    reached: Mapping[int, TickInput],
    now: float,
    lost: Callable[[int], bool] = lambda _: False,
) -> Iterator[bytes]:
    """Add orders to the inputs of the robots that are `reached`, and yield their answers to questions.

    `now` is the time, s, and `lost` returns whether a packet to or from a robot is lost.
    """
    for packet, asked in packets:
        for robot in [each for each in reached if asked in (None, each) and not lost(each)]:
            if asked is None:
                reached[robot].frames += (packet,)
            elif (agent := agents[robot]) and (page := agent.answer(packet, now)) and not lost(robot):
                yield page
