"""What a picture of the report is made of: plain data, which `swarm_consensus.evaluation.drawing` makes SVG of."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Literal, TypeAlias

Dash = Literal["solid", "dashed", "dotted"]
Symbol = Literal["circle", "square", "star", "cross", "x"]
INK = "currentColor"  # of the text around the picture: dark on a bright page, bright on a dark one


@dataclass(frozen=True, slots=True)
class Curve:
    """A line through points; NaN interrupts it."""

    x: Any  # (n,)
    y: Any  # (n,)
    colour: str
    dash: Dash = "solid"
    width: float = 1.3  # px
    opacity: float = 1.0
    label: str = ""  # in the legend; none: not there
    title: str = ""  # shown where the pointer is on it
    steps: bool = False  # a value holds until the next one


@dataclass(frozen=True, slots=True)
class Symbols:
    """A symbol at each point; without points only in the legend."""

    x: Any  # (n,)
    y: Any  # (n,)
    kind: Symbol
    colour: str
    radius: float = 4.0  # px
    hollow: bool = False
    label: str = ""


@dataclass(frozen=True, slots=True)
class MapLabel:
    """A word beside a point."""

    x: float
    y: float
    text: str


@dataclass(frozen=True, slots=True)
class Threshold:
    """A value that is to be kept, across the whole picture."""

    value: float
    colour: str
    dash: Dash = "dashed"
    label: str = ""


@dataclass(frozen=True, slots=True)
class Ribbon:
    """What lies between two lines; nothing where one is NaN."""

    x: Any  # (n,)
    low: Any  # (n,)
    high: Any  # (n,)
    colour: str
    label: str = ""


@dataclass(frozen=True, slots=True)
class Period:
    """A part of the horizontal axis, shaded, with words on top."""

    begin: float
    end: float
    colour: str
    words: tuple[str, ...] = ()  # lines


@dataclass(frozen=True, slots=True)
class Patch:
    """A polygon."""

    corners: Any  # (n, 2)
    edge: str
    fill: str = "none"
    dash: Dash = "solid"


SystemComponent: TypeAlias = Curve | Symbols | Threshold | Ribbon | Period | Patch | MapLabel


@dataclass(frozen=True, slots=True)
class Diagram:
    """A picture with two axes; later parts lie over earlier ones."""

    x: str  # what the horizontal axis shows, with its unit
    y: str
    parts: Sequence[SystemComponent]
    limits: tuple[float | None, float | None] = (None, None)  # of the vertical axis; None: as the parts need
    logarithmic: bool = False  # the vertical axis
    whole: bool = False  # the vertical axis counts something
    plan: bool = False  # a map: a metre is as long on both axes


@dataclass(frozen=True, slots=True)
class Bars:
    """A bar for each name, from 0."""

    x: str
    names: Sequence[str]
    values: Sequence[float]
    colours: Sequence[str]
    numbers: bool = False  # behind each bar its value, a whole number
