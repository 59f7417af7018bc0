"""Number types and the base class of the world file's sections."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar

import msgspec
from msgspec import Meta

LARGEST = 1e6  # bound on lengths, times, powers and counts: 1,000 km, 11 days and 1 MW; no sum overflows
LARGEST_ENERGY = 1e10  # J, 2.8 MWh; a million joules are only 278 Wh
MESH_DELAY_S = 0.3  # default one-way latency of the mesh
CLOCK_DRIFT = 0.01  # default bound on the rate error of any clock
Number = Annotated[float, Meta(ge=-LARGEST, le=LARGEST)]
Point = list[Number]  # [x, y] or [x, y, z], m
Positive = Annotated[float, Meta(gt=0, le=LARGEST)]
NotNegative = Annotated[float, Meta(ge=0, le=LARGEST)]
Energy = Annotated[float, Meta(gt=0, le=LARGEST_ENERGY)]  # J
Commits = Annotated[int, Meta(ge=0, le=1_000_000)]
Share = Annotated[float, Meta(ge=0, le=1)]


class Strict(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True, omit_defaults=True):
    """Base class of all sections: immutable, and unknown keys are errors."""

    # Keys in which robots may differ, separated by spaces. They are left out of the fingerprint, because they concern
    # the simulation, the display or one robot's own work, on which no other robot's guarantees rest.
    uncompared: ClassVar[str] = ""


def denoised(value: float) -> float:
    """Round a scaled number to nine decimals, to remove floating-point noise."""
    return round(value, 9)


def multiplied(value: Any, factor: float) -> Any:
    """Multiply a number, or all numbers in lists and mappings."""
    if isinstance(value, Mapping):
        return {key: multiplied(each, factor) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return type(value)(multiplied(each, factor) for each in value)
    return denoised(value * factor)
