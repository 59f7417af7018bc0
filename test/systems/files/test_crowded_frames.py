"""A bundle arrives although other messages fill the frames."""

from __future__ import annotations

import pytest
from msgspec import Raw, msgpack
from small_world import small_world

from swarm_consensus import Simulation, System
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext

_LEFT = 400  # bytes: enough for the log, but a chunk has 512


class _Chatter(SystemComponent):
    def say(self, room: int) -> tuple[Raw, ...]:
        message = note("chatter", msgpack.encode(bytes(50)))
        return message * max((room - _LEFT) // len(message[0]), 0)


class Chatter(System):
    def component(self, robot: RobotContext) -> SystemComponent:
        return _Chatter()


@pytest.mark.slow
def test_chunk_takes_turns_with_messages_that_never_leave_room_for_it() -> None:
    world = small_world(
        control={"rate_hz": 10},
        mission={"behaviour": "wait"},
        agreement={},
        security={"seal": "group"},
        operators=[{"name": "ada", "role": "administrator"}],
        bundle={"name": "plan", "source": "rover", "signed_by": "ada", "bytes": 1024},
        systems=[{"use": f"{__name__}:Chatter"}],
        expect={"active_by_s": 15},
        duration_s=15,
    )
    assert Simulation(world, physics="kinematic").run()
