"""The fingerprint of a world file's safety-relevant settings, and the comparison that names a difference.

`scenario.fingerprint` selects the settings. They are grouped into named *sections*, each with a 2-byte hash that only
serves to name a difference; the 8-byte digest of all settings decides whether there is one. If the site can be
updated, robots send a digest of the fleet's settings and one of the site instead, of 4 bytes each.

A section with one value per robot has the sums s = sum h_i and t = sum i h_i of the robots' hashes, modulo a prime. If
only robot k differs, the differences of the sums satisfy dt = k ds, which identifies it in 4 bytes for any roster.
"""

from __future__ import annotations

import json
import struct
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from hashlib import blake2b
from typing import Annotated, Any, Final

import msgspec

ROSTER: Final = "robots"
PER_ROBOT: Final = ("vehicle", "start")
LONGEST_NAME: Final = 64
HALF: Final = 4  # bytes
_PRIME: Final = 65521
_SUMS: Final = struct.Struct(">HH")


@dataclass(frozen=True, slots=True)
class Fingerprint:
    digest: bytes
    sections: Mapping[int, bytes]  # hashes by `code_of` the name; sections that have their default are left out
    names: tuple[str, ...]  # of all sections that this version has
    founders: tuple[str, ...]  # the robots that count, in roster order
    fleet: bytes = b""  # digest of the settings other than those of the site; empty if the site cannot be updated
    site: bytes = b""  # and of the site

    @classmethod
    def of(cls, settings: Mapping[str, Any], site_keys: Collection[str] = ()) -> Fingerprint:
        """Hash settings by section. Values are JSON data without floats, and None for a default."""
        given = {name: value for name, value in settings.items() if value is not None}
        sections = {
            code_of(name): _sums(value) if name in PER_ROBOT else _hash(value, 2) for name, value in given.items()
        }
        parts = [
            {name: value for name, value in given.items() if (name in site_keys) == each} for each in (False, True)
        ]
        fleet, site = [_hash(part, HALF) if site_keys else b"" for part in parts]
        return cls(_hash(given, 2 * HALF), sections, tuple(settings), tuple(given[ROSTER]), fleet, site)

    def differences(self, sections: Mapping[int, bytes]) -> list[str]:
        """Name the settings in which another fingerprint's `sections` differ, such as 'vehicle of rover_2'."""
        found = [name for name in self.names if self.sections.get(code_of(name)) != sections.get(code_of(name))]
        if ROSTER in found:  # sums over different rosters say nothing
            found = [name for name in found if name not in PER_ROBOT]
        found = [self._locate(name, sections) if name in PER_ROBOT else name for name in found]
        unknown = sections.keys() - {code_of(name) for name in self.names}
        return [*found, "a setting of a later version"] if unknown else found

    def _locate(self, name: str, sections: Mapping[int, bytes]) -> str:
        own, other = self.sections.get(code_of(name), b""), sections.get(code_of(name), b"")
        if len(own) == len(other) == _SUMS.size:
            plain, weighted = (one - two for one, two in zip(_SUMS.unpack(own), _SUMS.unpack(other), strict=True))
            for index, robot in enumerate(self.founders):
                if (index * plain - weighted) % _PRIME == 0:
                    return f"{name} of {robot}"
        return f"{name}s of several robots"


class FingerprintNote(msgspec.Struct, array_like=True, frozen=True):
    """A fingerprint on the radio. The short form has only the digest."""

    digest: bytes
    # the sender's, since its index may mean another robot in the receiver's roster
    name: Annotated[str, msgspec.Meta(pattern=r"\A\w*\Z", max_length=LONGEST_NAME)] = ""
    sections: dict[int, bytes] = {}


def code_of(name: str) -> int:
    """Return a section's number on the radio."""
    return int.from_bytes(_hash(name, 2), "big")


def _hash(value: Any, size: int) -> bytes:
    return blake2b(json.dumps(value, sort_keys=True, separators=(",", ":")).encode(), digest_size=size).digest()


def _sums(values: Sequence[Any]) -> bytes:
    hashes = [int.from_bytes(_hash(each, 4), "big") for each in enumerate(values)]
    return _SUMS.pack(sum(hashes) % _PRIME, sum(index * each for index, each in enumerate(hashes)) % _PRIME)
