"""No value that fits into a MAVLink message raises in the driver, or in the encoding of what it sends in response."""

from __future__ import annotations

import math
import struct
from contextlib import suppress
from typing import Any

import numpy as np
import pytest
import shapely
from vehicles.mavlink_crew import HERE, MODEL, Crew
from vehicles.test_mavlink_link import Wire, heartbeat

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.safety.scan import ScanError
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.fence import INCLUSION, INCLUSION_CIRCLE
from swarm_consensus.vehicles.mavlink.link import OBSTACLES, Link, dialect
from swarm_consensus.vehicles.mavlink.obstacles import ObstacleStream, obstacle_beams
from swarm_consensus.vehicles.mavlink.parameters import Stated, names_of
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.requests import Write
from swarm_consensus.vehicles.mavlink.tuning import Tuning

LARGEST = struct.unpack("<f", b"\xff\xff\x7f\x7f")[0]
FLOATS = (math.nan, math.inf, -math.inf, LARGEST, -LARGEST, 1e20, -1e9, 1e-45, 0.0, -1.0)
KINDS = {each.msgname: each for each in dialect().mavlink_map.values()}
NORTH, EAST = round(1e7 * HERE.latitude), round(1e7 * HERE.longitude)
FENCE = [
    *[(INCLUSION, 4, NORTH + 9000 * y, EAST + 9000 * x) for x, y in ((-1, -1), (1, -1), (1, 1), (-1, 1))],
    (INCLUSION_CIRCLE, 500.0, NORTH, EAST),
]


def absurd(random: np.random.Generator, kind: str) -> Any:
    """Return an extreme value of a field's type."""
    if kind in ("float", "double"):
        return FLOATS[random.integers(len(FLOATS))]
    limits = np.iinfo(kind.split("_", maxsplit=1)[0])
    return (limits.min, limits.max, 0, 1, limits.max // 3)[random.integers(5)]


class Sink(Wire):
    def write(self, data: bytes) -> None:
        pass


def fly_with_absurd_values(kind: type[Firmware], seed: int) -> None:
    """Alter the fields of some kinds of messages for a while: at the boot, before the take-off, or in flight."""
    random, link = np.random.default_rng(seed), Link(Sink(), system=1)
    crew = Crew(kind, area=shapely.box(-9, -9, 9, 9), level=bool(seed % 5))
    crew.firmware.fence = list(FENCE)
    crew.firmware.parameters |= {"FENCE_ENABLE": 1, "AVOID_ENABLE": 0} if kind is SimulatedArduPilot else {}
    crew.velocity, rates = (0.3, 0.1, 0.0), dict[tuple[str, str], float]()
    if seed % 3:
        crew.until((LifeState.READY, LifeState.IN_SWARM)[seed % 3 - 1])

    def altered(each: Any) -> bool:
        if not hasattr(each, "get_type"):
            link.send(each)
        elif layout := KINDS.get(each.get_type()):
            for field, form in zip(layout.fieldnames, layout.fieldtypes, strict=True):
                rate = rates.setdefault((layout.msgname, field), random.choice([0, 0.03, 0.5], p=[0.85, 0.1, 0.05]))
                if isinstance(getattr(each, field, None), int | float) and random.random() < rate:
                    setattr(each, field, absurd(random, form))
        return True

    crew.vehicle.passes = altered
    crew.firmware.take_setpoint = lambda _: None  # type: ignore[method-assign]
    for _ in range(200):
        crew.step()
        seen = crew.pilot.see()
        assert seen is None or np.isfinite([*seen.position, *seen.velocity, *seen.rates, seen.time]).all()


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("kind", [SimulatedArduPilot, SimulatedPx4])
@pytest.mark.parametrize("seed", range(2, 62))
def test_absurd_telemetry_raises_nothing(kind: type[Firmware], seed: int) -> None:
    fly_with_absurd_values(kind, seed)


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("autopilot", [ARDUPILOT, PX4], ids=lambda each: each.name)
@pytest.mark.parametrize("value", FLOATS)
def test_absurd_parameter_raises_nothing_and_no_speed_limit_reverses_a_command(
    autopilot: Autopilot, value: float
) -> None:
    link, names = Link(Sink(), system=1), names_of(autopilot.rules)
    tuning = Tuning(autopilot, Stated(1.0, MODEL, (9.0, 9.0), "pad"), configure=True)
    for name in names:
        tuning.take_parameter(name, 1.0, 9)
    for now, name in enumerate(names):
        for kind in (6, 9):  # an integer and a float
            tuning.take_parameter(name, value, kind)
            for fault in tuning.faults:
                link.send(Write(fault.name, fault.repair or 0.0, kind if fault.name == name else 9, autopilot.bytewise))
            assert tuning.limit(name) >= 0.0
        for request in tuning.tick(now, write=True):
            link.send(request)
        tuning.take_parameter(name, 1.0, 9)


@pytest.mark.parametrize("component", [1, 100])
@pytest.mark.parametrize("rounds", [1, pytest.param(20, marks=pytest.mark.release)])
def test_random_payload_of_any_message_raises_nothing(component: int, rounds: int) -> None:
    random, wire, crew = np.random.default_rng(component), Sink(heartbeat()), Crew(SimulatedArduPilot)
    link, stream, heard = Link(wire), ObstacleStream(), set()
    sender = dialect().MAVLink(None, srcSystem=1, srcComponent=component)
    for layout in [*KINDS.values()] * rounds:
        blank = dialect().MAVLink_message(layout.id, layout.msgname)
        wire.packets.append(bytes(blank._pack(sender, layout.crc_extra, random.bytes(layout.unpacker.size))))
        for message in link.poll(crew.vehicle.time):
            heard.add(message.get_type())
            if message.get_type() != OBSTACLES:
                crew.pilot.take_message(message, crew.vehicle.time)
                continue
            stream.stamp(message, 0.0, 0.0)
            with suppress(ScanError):
                obstacle_beams(message, 0.0, 0.0)
        crew.pilot.camera.trigger(0, crew.vehicle.time)
        crew.step()
    assert {OBSTACLES, "CAMERA_IMAGE_CAPTURED"} <= heard
