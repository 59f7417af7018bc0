"""Copies a run by repeating it. Compiled objects and physics engines cannot be pickled, but runs are deterministic."""

from __future__ import annotations

import gzip
import io
import pickle
import zlib
from collections.abc import Iterator
from typing import Any

from swarm_consensus.errors import SwarmError

_GZIP = 31  # zlib's code for that format
_DIFFERS = (
    "the copy differs from the original: a behaviour or system of the world is not deterministic, a step was aborted, "
    "or the software or the processor is another one; draw random numbers from a seeded generator of each robot"
)


class InputJournal:
    """A compressed sequence of values, each stored as it is when it is added."""

    def __init__(self) -> None:
        self._packer, self._packed = zlib.compressobj(1, wbits=_GZIP), bytearray()

    def add(self, entry: object) -> None:
        self._packed += self._packer.compress(pickle.dumps(entry))

    def packed(self) -> bytes:
        return bytes(self._packed) + self._packer.copy().flush()


def entries(packed: bytes) -> Iterator[Any]:
    """Yield the values of a `InputJournal`."""
    with gzip.GzipFile(fileobj=io.BytesIO(packed)) as stream:
        while stream.peek(1):
            yield pickle.load(stream)


class Replayable:
    """Supports `copy.deepcopy` and `pickle` by storing a run's inputs in place of the attributes in `_REBUILT`."""

    _REBUILT: tuple[str, ...]
    _journal: InputJournal

    def _replay(self, inputs: Iterator[Any]) -> None:
        """Start the run again, and give it the entries of a journal."""
        raise NotImplementedError

    def _outcome(self) -> object:
        """Return a value that differs if the run has taken another course."""
        raise NotImplementedError

    def __getstate__(self) -> tuple[dict[str, Any], bytes, object]:
        kept = {name: value for name, value in vars(self).items() if name not in self._REBUILT}
        return kept, self._journal.packed(), self._outcome()

    def __setstate__(self, state: tuple[dict[str, Any], bytes, object]) -> None:
        kept, packed, outcome = state
        vars(self).update(kept)
        try:
            self._replay(entries(packed))
        except (StopIteration, TypeError, AttributeError) as error:  # it has asked for other inputs
            raise SwarmError(_DIFFERS) from error
        if self._outcome() != outcome:
            raise SwarmError(_DIFFERS)
