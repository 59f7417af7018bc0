"""The largest input files, listed in docs/specification/keys.md, and the reading of hand-written text files.

For scale: the imported Willow Garage office, 57 by 61 m, has 176 obstacles with 9,300 corners in 0.2 MB.
"""

from __future__ import annotations

from pathlib import Path

from swarm_consensus.errors import InputError

FILE_BYTES = 16_000_000
OBSTACLES = 20_000
CORNERS = 100_000  # of the obstacles and the geofence together
VALUES = 500_000  # YAML keys, scalars, lists and mappings, with aliases expanded
COLLECTIONS = 160_000  # lists and mappings as written, which take longest to read
TERRAIN_POINTS = 128  # along each side of the grid
TERRAIN_BYTES = 2_000_000_000  # of a GeoTIFF
TERRAIN_PIXELS = 16_000_000  # of its part around the geofence
MOST_PLACES = 1000
MOST_ZONES = 128
MOST_CORNERS = 1024  # of all zones together
MOST_SCANNERS = 8  # of one vehicle
DEPTH = 100  # of nested lists and mappings
PROBLEMS = 100  # reported for one file
PROBLEM_LENGTH = 1000  # characters
_NAME_IT = "name the file's encoding, as in --encoding cp1252 (Western), cp1250, cp1251 or utf-16"


def read_text(path: Path, encoding: str | None = None) -> str:
    """Return the text of a file, or raise `InputError`. `encoding` is as for `decoded`."""
    try:
        with path.open("rb") as file:  # a pipe has no size to ask for
            data = file.read(FILE_BYTES + 1)
    except OSError as error:
        raise InputError([f"{path}: {(error.strerror or str(error)).lower()}"]) from None
    if len(data) > FILE_BYTES:
        raise InputError([f"{path}: the file exceeds the limit of {FILE_BYTES // 10**6} MB; shorten it"])
    return decoded(data, path, encoding)


def decoded(data: bytes, path: Path, encoding: str | None = None) -> str:
    """Return a file's bytes as text without a byte order mark, or raise `InputError` with the line.

    `encoding` is the value of ``--encoding``: '' if it is not given, and None for a file that has no such option.
    Both mean UTF-8.
    """
    name = encoding or "UTF-8"
    repair = "save the file as UTF-8" + ("" if encoding is None else f", or {_NAME_IT}")
    try:
        text = data.decode(name)
    except UnicodeDecodeError as error:
        line = count_lines(data[: error.start].decode(name, errors="replace"))
        found = f"line {line} is not text in {name} (byte 0x{data[error.start]:02x})"
        raise InputError([f"{path}: {found}; {repair}"]) from None
    except (LookupError, ValueError):
        raise InputError([f"--encoding is {encoding!r}, which is not known; {_NAME_IT}"]) from None
    if "\0" in text:
        line = count_lines(text[: text.index("\0")])
        raise InputError([f"{path}: line {line} has a NUL byte, so the file is damaged or not in {name}; {repair}"])
    return text.removeprefix("\ufeff")


def count_lines(text: str) -> int:
    """Return the number of the line in which a text ends, with the line breaks of any system."""
    return 1 + text.count("\n") + text.count("\r") - text.count("\r\n")


def shortened(problem: str) -> str:
    """Cut the middle out of a long sentence: the field is at its start, and the repair at its end."""
    half = (PROBLEM_LENGTH - len("...")) // 2
    return problem if len(problem) <= PROBLEM_LENGTH else f"{problem[:half]}...{problem[-half:]}"
