"""The message for a file that a world file names, and that does not exist."""

from __future__ import annotations

import os
from pathlib import Path

from swarm_consensus.errors import nearest
from swarm_consensus.scenario.syntax.form import spell


def missing_file(key: str, name: str, path: Path) -> str:
    """Return the problem of a `key` whose value `name` leads to a `path` without a file."""
    beside = sorted(os.listdir(path.parent)) if os.path.isdir(path.parent) and os.access(path.parent, os.R_OK) else []
    repair = f"put the {'map' if key.startswith('map') else 'file'} there, or give its path relative to the world file"
    return f"{key} is {spell(name)}, but there is no file {os.path.abspath(path)}; {repair}{nearest(path.name, beside)}"
