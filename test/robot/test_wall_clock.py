"""On hardware, ticks count from the Unix epoch, so no code may assume small tick numbers."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pytest
from peer_frames import echo, roll_call

from swarm_consensus.network.frame import Frame, encode, pack_ids, packed
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import TickInput

TODAY = 36_000_000_000  # ticks at 20 Hz since 1970, in 2027


@pytest.mark.parametrize("count", [1, 2])
@pytest.mark.parametrize("kind", ["multirotor", "rover"])
def test_decisions_do_not_depend_on_the_clock_origin(
    orders: Callable[..., AgentConfig], at: Callable[..., TickInput], count: int, kind: str
) -> None:
    velocities = []
    for boot in (0, TODAY):
        agent = Agent(orders(count=count, kind=kind))
        notes = (packed(echo(2)), packed(roll_call(2)))
        for tick in range(boot, boot + 5):
            told = encode(Frame(1, tick, tick, (0.0, 2.0, 1.0), (0.0, 0.0, 0.0), pack_ids((0,)), False, notes))
            response = agent.tick(at(tick, frames=(told,) if count == 2 else ()))
            assert response.status is not None
            assert response.status.mode == "moving" or tick == boot  # the roll call takes one tick
            velocities.append(response.status.velocity)
    np.testing.assert_array_equal(velocities[:5], velocities[5:])
