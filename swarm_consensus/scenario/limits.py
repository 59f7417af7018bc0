"""The largest input files, listed in docs/specification/keys.md, and the reading of hand-written text files.

For scale: the imported Willow Garage office, 57 by 61 m, has 176 obstacles with 9,300 corners in 0.2 MB.
"""

from __future__ import annotations

from codecs import BOM_UTF16_BE, BOM_UTF16_LE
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
DEPTH = 100  # of nested lists and mappings
PROBLEMS = 100  # reported for one file
PROBLEM_LENGTH = 1000  # characters


def read_text(path: Path) -> str:
    """Return the text of a UTF-8 file, or of a UTF-16 file with a byte order mark; else raise `InputError`."""
    try:
        with path.open("rb") as file:  # a pipe has no size to ask for
            data = file.read(FILE_BYTES + 1)
        if len(data) > FILE_BYTES:
            raise InputError([f"{path}: the file exceeds the limit of {FILE_BYTES // 10**6} MB; shorten it"])
        return data.decode("utf-16" if data.startswith((BOM_UTF16_LE, BOM_UTF16_BE)) else "utf-8-sig")
    except UnicodeDecodeError:
        raise InputError([f"{path}: not a text file in UTF-8"]) from None
    except OSError as error:
        raise InputError([f"{path}: {(error.strerror or str(error)).lower()}"]) from None


def shortened(problem: str) -> str:
    """Cut the middle out of a long sentence: the field is at its start, and the repair at its end."""
    half = (PROBLEM_LENGTH - len("...")) // 2
    return problem if len(problem) <= PROBLEM_LENGTH else f"{problem[:half]}...{problem[-half:]}"
