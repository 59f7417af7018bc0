"""Errors that a user can repair. Each is a sentence that names the field, the value and the bound."""

from __future__ import annotations

from collections.abc import Iterable
from difflib import get_close_matches
from typing import TYPE_CHECKING, TypeVar

if TYPE_CHECKING:
    import msgspec

try:
    from msgspec import MsgspecError
except ImportError:  # the launch files raise these errors in a Python that has none of the dependencies
    MsgspecError = ValueError  # type: ignore[assignment, misc]

# What decoding arbitrary bytes may raise. The nesting that causes a RecursionError depends on the caller's stack.
UNREADABLE = (MsgspecError, ValueError, RecursionError, OverflowError)
_Decoded = TypeVar("_Decoded")


class SwarmError(Exception):
    """Base class. The command line prints the message and exits with status 2."""


class InputError(SwarmError):
    """All problems of one input, one sentence each, in the order of the input."""

    def __init__(self, problems: Iterable[str]) -> None:
        self.problems = tuple(problems)
        super().__init__("\n".join(self.problems))

    def __reduce__(self) -> tuple[type[InputError], tuple[tuple[str, ...]]]:
        """Pickle the problems rather than the joined text: sweeps run in other processes."""
        return type(self), (self.problems,)


def try_decode(
    decoder: msgspec.msgpack.Decoder[_Decoded] | msgspec.json.Decoder[_Decoded], data: bytes | bytearray | msgspec.Raw
) -> _Decoded | None:
    """Decode untrusted bytes; return None if they are malformed."""
    try:
        return decoder.decode(data)
    except UNREADABLE:
        return None


def nearest(word: str, known: Iterable[str]) -> str:
    """Return ``; did you mean 'x'?`` for the spelling of `known` nearest to `word`, or ''."""
    match = closest(word, known)
    return "" if match is None else f"; did you mean '{match}'?"


def closest(word: str, known: Iterable[str]) -> str | None:
    """Return the spelling of `known` nearest to `word`, None if none is near."""
    return next(iter(get_close_matches(word, list(known), n=1)), None)
