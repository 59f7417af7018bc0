"""Where the law of a mission comes from, and how it is asked: one of ours, or a user's own.

A world file names a law that is registered here, one that an installed package offers (entry points of the group
``swarm_consensus.behaviours``), or ``package.module:name``: a function of a `Situation`, or a class that is made from a
`Briefing`. A law that fails costs its robot the tick, and nobody else anything: the robot stands, and says which line
it was.
"""

from __future__ import annotations

import math
import reprlib
from collections.abc import Callable
from hashlib import blake2b
from typing import Any

import msgspec
import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.errors import nearest
from swarm_consensus.motion.behaviour import MAKERS, Briefing, Law, Maker, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours import SHIPPED, shipped
from swarm_consensus.plugins import PluginError, load, missing, offered, where

GROUP = "swarm_consensus.behaviours"
SHORT = 12  # letters of a name by which laws talk; a frame has room for few
MOST_LEFT = 1e15  # m: `PreferredVelocity.left` is sent in decimetres, as a 64-bit integer
_NOTE_DECODER = msgspec.msgpack.Decoder(msgspec.Raw)


def maker_of(name: str) -> Maker:
    """Return what makes the law of that name.

    Raises
    ------
    PluginError
        If there is none, or its module can't be imported.
    """
    if name in SHIPPED:
        return shipped(name)
    if name in MAKERS:
        return MAKERS[name]
    if ":" in name:
        return _own(name)
    packages = offered(GROUP)
    if name in packages:
        return _own(packages[name])
    known = sorted({*SHIPPED, *MAKERS, *packages})
    raise PluginError(f"must be one of {', '.join(known)}, or package.module:name{nearest(name, known)}")


def made(name: str, briefing: Briefing) -> Law:
    """Return the law of that name for one robot.

    Raises
    ------
    PluginError
        If it can't be made.
    """
    maker = maker_of(name)
    try:
        law = maker(briefing)
    except Exception as error:
        raise PluginError(f"behaviour {name} can't be made: {where(error)}") from error
    return law if name in SHIPPED or getattr(law, "meanwhile", None) is None else _GuardedLaw(law)


def asked(
    law: Callable[[Situation], PreferredVelocity], situation: Situation, is_ours: bool = False
) -> PreferredVelocity:
    """Ask a law; what one of ours returns need not be looked at.

    Raises
    ------
    PluginError
        If it fails, or what it returns is no wish.
    """
    try:
        wish = law(situation)
    except Exception as error:
        raise PluginError(f"its behaviour failed: {where(error)}") from error
    return wish if is_ours else checked(wish, situation, "its behaviour")


def checked(wish: Any, situation: Situation, who: str) -> PreferredVelocity:
    """Convert every field of a user's `PreferredVelocity` to exactly its declared type.

    Compiled modules raise TypeError for values that only resemble that type, such as a ``numpy.bool``.

    Raises
    ------
    PluginError
        If `wish` is not a `PreferredVelocity`, or a field cannot be converted.
    """
    if not isinstance(wish, PreferredVelocity):
        raise PluginError(f"{who} returned a {type(wish).__name__}, must be a Wish")
    return PreferredVelocity(
        velocity=_velocity(wish.velocity, len(situation.position), who),
        arrived=_flag(wish.arrived, "arrived", who),
        pushing=_flag(wish.pushing, "pushing", who),
        left=_left(wish.left, who),
        guided=_flag(wish.guided, "guided", who),
        note=_note(wish.note, who),
        keeps_course=_flag(wish.keeps_course, "keeps_course", who),
    )


def _invalid(who: str, field: str, value: Any, expected: str) -> PluginError:
    shown = " ".join(reprlib.repr(value).split())  # short and on one line, since it becomes the robot's status
    return PluginError(f"{who} returned {field}={shown}, must be {expected}")


def _velocity(value: Any, dims: int, who: str) -> Array:
    try:
        velocity = None if np.iscomplexobj(value) else np.asarray(value, dtype=float)
    except Exception:
        velocity = None
    if velocity is None:
        raise _invalid(who, "velocity", value, f"{dims} real numbers")
    if velocity.shape != (dims,):
        raise PluginError(f"{who} returned a velocity of shape {velocity.shape}, must be ({dims},)")
    total = 0.0
    numbers: list[float] = velocity.tolist()
    for number in numbers:
        total += number * number  # the safety filter squares them, so that must not overflow either
    if not math.isfinite(total):
        raise PluginError(f"{who} returned the velocity {numbers}, must be finite")
    return velocity


def _flag(value: Any, field: str, who: str) -> bool:
    try:
        return bool(value)
    except Exception as error:
        raise _invalid(who, field, value, "True or False") from error


def _left(value: Any, who: str) -> float | None:
    if value is None:
        return None
    try:
        left = float(value)
    except Exception:
        left = math.nan
    if not abs(left) <= MOST_LEFT:
        raise _invalid(who, "left", value, f"None or a distance of at most {MOST_LEFT:g} m")
    return left


def _note(value: Any, who: str) -> bytes | None:
    """Return a note as bytes. It is embedded in the frame as it is, so invalid MessagePack would corrupt the frame."""
    if value is None:
        return None
    try:
        note = bytes(memoryview(value))
        if note:
            _NOTE_DECODER.decode(note)
    except Exception as error:
        raise _invalid(who, "note", value, "None or bytes from msgspec.msgpack.encode") from error
    return note or None


class _GuardedLaw:
    """A user's law whose ``meanwhile`` method is guarded like the law itself."""

    def __init__(self, law: Any) -> None:
        self._law = law

    def __call__(self, situation: Situation) -> Any:
        return self._law(situation)

    def meanwhile(self, situation: Situation) -> bytes | None:
        """Return the note that the law sends while its robot is on an errand.

        Raises
        ------
        PluginError
            If the method fails or does not return a note.
        """
        try:
            note = self._law.meanwhile(situation)
        except Exception as error:
            raise PluginError(f"its behaviour failed: {where(error)}") from error
        return _note(note, "its behaviour")


def topic_of(name: str) -> str:
    """Return under what robots talk whose law, or system, has that name."""
    return name if len(name) <= SHORT else blake2b(name.encode(), digest_size=SHORT // 2).hexdigest()


def _own(path: str) -> Maker:
    """Return the maker that a module registered under a name, or what it has by that name itself."""
    module, name, found = load(path)
    maker = MAKERS.get(name)
    if maker is not None and maker.__module__ == module.__name__:
        return maker
    if not callable(found):
        raise missing(module, name)
    law: Law = found
    return found if isinstance(found, type) or found in MAKERS.values() else lambda _: law
