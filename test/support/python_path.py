"""The module search path of the programs that tests start."""

import os
from pathlib import Path


def python_path(folder: Path) -> dict[str, str]:
    """Return PYTHONPATH with a folder in front. The inherited part stays, because it may hold the seed offset."""
    return {"PYTHONPATH": os.pathsep.join(filter(None, [str(folder), os.environ.get("PYTHONPATH")]))}
