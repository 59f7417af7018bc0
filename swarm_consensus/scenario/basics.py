"""Number types and the base class of the world file's sections."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta

LARGEST = 1e6  # bound on every number in the file: far beyond use, and no sum overflows
Number = Annotated[float, Meta(ge=-LARGEST, le=LARGEST)]
Point = list[Number]  # [x, y] or [x, y, z], m
Positive = Annotated[float, Meta(gt=0, le=LARGEST)]
NotNegative = Annotated[float, Meta(ge=0, le=LARGEST)]
Commits = Annotated[int, Meta(ge=0, le=1_000_000)]
Share = Annotated[float, Meta(ge=0, le=1)]


class Strict(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True, omit_defaults=True):
    """Base class of all sections: immutable, and unknown keys are errors."""
