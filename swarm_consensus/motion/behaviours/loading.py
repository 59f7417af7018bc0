"""Loading and calling behaviours, and validating their results.

A world file names a registered behaviour, an entry point of the group ``swarm_consensus.behaviours``, or
``package.module:name``. If a behaviour raises an exception, its robot stops for that tick and reports the source line.
Other robots are not affected.
"""

from __future__ import annotations

import logging
import math
import reprlib
from hashlib import blake2b
from typing import Any

import msgspec
import numpy as np

from swarm_consensus.errors import nearest
from swarm_consensus.motion.behaviour import MAKERS, Briefing, Law, Maker, PreferredVelocity, Situation, is_built_in
from swarm_consensus.motion.behaviours import SHIPPED, shipped
from swarm_consensus.motion.control import CheckedControl, Control, checked_control
from swarm_consensus.network.decoded_frame import RESERVED, WORDS
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.plugins import USER_FAULTS, PluginError, encodable, load, missing, offered, where

logger = logging.getLogger(__name__)

GROUP = "swarm_consensus.behaviours"
SHORT = 12  # maximum length of a note topic, in characters: frames are small
MOST_LEFT = 1e15  # m: `PreferredVelocity.left` is sent in decimetres, as a 64-bit integer
_NOTE_DECODER = msgspec.msgpack.Decoder(msgspec.Raw)


def maker_of(name: str) -> Maker:
    """Return the factory of the named behaviour, or raise `PluginError` if it is unknown or cannot be imported."""
    if name in SHIPPED:
        return shipped(name)
    if name in MAKERS and not is_built_in(MAKERS[name]):
        return MAKERS[name]
    if ":" in name:
        return _load_factory(name)
    packages = offered(GROUP)
    if name in packages:
        return _load_factory(packages[name])
    known = sorted({*SHIPPED, *MAKERS, *packages})
    raise PluginError(f"must be one of {', '.join(known)}, or package.module:name{nearest(name, known)}")


def made(name: str, briefing: Briefing) -> Law:
    """Construct the named behaviour for one robot, or raise `PluginError`."""
    maker = maker_of(name)
    try:
        law = maker(briefing)
    except USER_FAULTS as error:
        raise PluginError(f"behaviour {name} cannot be constructed: {where(error)}") from error
    return law if name in SHIPPED or getattr(law, "meanwhile", None) is None else _GuardedLaw(law)


def regrown(law: Any, briefing: Briefing) -> bool:
    """Pass a new briefing to a behaviour's method ``grow``; return False if it has none, or if that fails."""
    law = law.law if isinstance(law, _GuardedLaw) else law
    try:
        if not hasattr(law, "grow"):
            return False
        law.grow(briefing)
    except USER_FAULTS as error:
        logger.warning("warning: the method grow of the behaviour failed: %s", where(error))
        return False
    return True


def asked(law: Law, situation: Situation, is_shipped: bool = False) -> PreferredVelocity | CheckedControl:
    """Call a behaviour and validate its result, unless it is built in. Raise `PluginError` if either step fails."""
    try:
        answer: Any = law(situation)
    except USER_FAULTS as error:
        raise PluginError(f"its behaviour failed: {where(error)}") from error
    if is_shipped and isinstance(answer, PreferredVelocity):
        return answer
    return checked_answer(answer, situation, "its behaviour")


def checked_answer(answer: Any, situation: Situation, source: str) -> PreferredVelocity | CheckedControl:
    """Validate the result of a user's law, or raise `PluginError`."""
    if isinstance(answer, Control):
        return checked_control(answer, len(situation.position), source)
    if not isinstance(answer, PreferredVelocity):
        raise PluginError(f"{source} returned {type(answer).__name__}, expected PreferredVelocity or Control")
    return checked(answer, situation, source)


def checked(preferred: Any, situation: Situation, source: str) -> PreferredVelocity:
    """Convert every field of a user's `PreferredVelocity` to exactly its declared type, or raise `PluginError`.

    Compiled modules raise TypeError for values that only resemble that type, such as a ``numpy.bool``.
    """
    if not isinstance(preferred, PreferredVelocity):
        raise PluginError(f"{source} returned {type(preferred).__name__}, expected PreferredVelocity")
    return PreferredVelocity(
        velocity=_velocity(preferred.velocity, len(situation.position), source),
        arrived=_flag(preferred.arrived, "arrived", source),
        pushing=_flag(preferred.pushing, "pushing", source),
        left=_left(preferred.left, source),
        guided=_flag(preferred.guided, "guided", source),
        note=_note(preferred.note, source),
        keeps_course=_flag(preferred.keeps_course, "keeps_course", source),
        waits_for=_robot(preferred.waits_for, source),
        unreachable=_text(preferred.unreachable, "unreachable", source),
    )


def _invalid(source: str, field: str, value: Any, expected: str) -> PluginError:
    shown = " ".join(reprlib.repr(value).split())  # short and on one line, since it becomes the robot's status
    return PluginError(f"{source} returned {field}={shown}, must be {expected}")


def _velocity(value: Any, dims: int, source: str) -> Array:
    try:
        velocity = None if np.iscomplexobj(value) else np.asarray(value, dtype=float)
    except Exception:
        velocity = None
    if velocity is None:
        raise _invalid(source, "velocity", value, f"{dims} real numbers")
    if velocity.shape != (dims,):
        raise PluginError(f"{source} returned a velocity of shape {velocity.shape}, must be ({dims},)")
    total = 0.0
    numbers: list[float] = velocity.tolist()
    for number in numbers:
        total += number * number  # the safety filter squares them, so that must not overflow either
    if not math.isfinite(total):
        raise PluginError(f"{source} returned the velocity {numbers}, must be finite")
    return velocity


def _flag(value: Any, field: str, source: str) -> bool:
    try:
        return bool(value)
    except Exception as error:
        raise _invalid(source, field, value, "True or False") from error


def _text(value: Any, field: str, source: str) -> str:
    if not isinstance(value, str):
        raise _invalid(source, field, value, "a text")
    return encodable(value[:80])[:80]


def _left(value: Any, source: str) -> float | None:
    if value is None:
        return None
    try:
        left = float(value)
    except Exception:
        left = math.nan
    if not abs(left) <= MOST_LEFT:
        raise _invalid(source, "left", value, f"None or a distance of at most {MOST_LEFT:g} m")
    return left


def _robot(value: Any, source: str) -> int | None:
    if value is None:
        return None
    if not isinstance(value, int | np.integer) or value < 0:
        raise _invalid(source, "waits_for", value, "None or a robot index")
    return int(value)


def _note(value: Any, source: str) -> bytes | None:
    """Return a note as bytes. It is embedded in the frame as it is, so invalid MessagePack would corrupt the frame."""
    if value is None:
        return None
    try:
        note = bytes(memoryview(value))
        if note:
            _NOTE_DECODER.decode(note)
    except Exception as error:
        raise _invalid(source, "note", value, "None or bytes from msgspec.msgpack.encode") from error
    if len(note) > WORDS:
        raise PluginError(
            f"{source} returned a note of {len(note)} bytes, must be at most {WORDS}; send one part of it per tick"
        )
    return note or None


class _GuardedLaw:
    """Wraps a user's behaviour so that its ``meanwhile`` method is validated too."""

    def __init__(self, law: Any) -> None:
        self.law = law

    def __call__(self, situation: Situation) -> Any:
        return self.law(situation)

    def meanwhile(self, situation: Situation) -> bytes | None:
        """Return the note to send while the robot travels to a dock. Raise `PluginError` if that fails."""
        try:
            note = self.law.meanwhile(situation)
        except USER_FAULTS as error:
            raise PluginError(f"its behaviour failed: {where(error)}") from error
        return _note(note, "its behaviour")


def topic_of(name: str) -> str:
    """Return the topic of the notes of a behaviour or system: its name, or a hash of a long or reserved name."""
    is_usable = len(name) <= SHORT and name not in RESERVED
    return name if is_usable else blake2b(name.encode(), digest_size=SHORT // 2).hexdigest()


def _load_factory(path: str) -> Maker:
    """Load ``package.module:name``: the factory that the module registered as ``name``, or else its attribute."""
    module, name, found = load(path)
    maker = MAKERS.get(name)
    if maker is not None and maker.__module__ == module.__name__:
        return maker
    if not callable(found):
        raise missing(module, name)
    law: Law = found
    return found if isinstance(found, type) or found in MAKERS.values() else lambda _: law
