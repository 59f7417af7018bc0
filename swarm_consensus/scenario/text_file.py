"""Reads hand-written text files: world files and edge lists."""

from __future__ import annotations

from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from pathlib import Path

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import FILE_BYTES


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
