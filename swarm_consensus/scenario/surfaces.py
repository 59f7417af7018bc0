"""The true geometry of a scene, as the text that `IncludedMap.surfaces` stores."""

from __future__ import annotations

import base64
import zlib
from collections.abc import Sequence
from typing import NamedTuple

import msgspec
import numpy as np
from msgspec.structs import replace

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.map_limits import FILE_BYTES
from swarm_consensus.scenario.world import Scenario
from swarm_consensus.utilities.arrays import Array

_Stored = list[tuple[tuple[float, float, float], bytes]]  # MessagePack: each colour with its corners
_NUMBER = "<f4"


class Surface(NamedTuple):
    """The triangles of one colour."""

    colour: tuple[float, float, float]  # red, green and blue, from 0 to 1
    triangles: Array  # (k, 3, 3) m, world frame


def packed(surfaces: Sequence[Surface]) -> str:
    stored = [(colour, triangles.astype(_NUMBER).tobytes()) for colour, triangles in surfaces]
    return base64.b64encode(zlib.compress(msgspec.msgpack.encode(stored))).decode()


def surfaces_of(scenario: Scenario) -> list[Surface]:
    """Return the surfaces of a world whose map is a scene, and none for any other; else raise `InputError`."""
    if scenario.included_map is None or not scenario.included_map.surfaces:
        return []
    try:
        data = zlib.decompressobj().decompress(base64.b64decode(scenario.included_map.surfaces), FILE_BYTES)
        stored = msgspec.msgpack.decode(data, type=_Stored)
        return [Surface(colour, np.frombuffer(raw, _NUMBER).reshape(-1, 3, 3).astype(float)) for colour, raw in stored]
    except (ValueError, zlib.error, msgspec.DecodeError):
        raise InputError([f"{scenario.name}: included_map.surfaces is damaged; run the original world file"]) from None


def without_surfaces(scenario: Scenario) -> Scenario:
    """Return a world that has only the outline of its scene, which is all that robots use."""
    included = scenario.included_map
    return scenario if included is None else replace(scenario, included_map=replace(included, surfaces=""))
