"""The files that an auditor must read to trust the guarantees, and their lines.

``python bench/figures/audited_core.py`` counts all lines, including docstrings and blank ones. The list follows the
imports from the robot's node, except into the code that only proposes motion. The first two groups are the shield. The
third gives it its inputs and obeys it: admission, the life cycle, the radio, the leases on zones, and the
controller that keeps A1.
"""

from __future__ import annotations

from pathlib import Path

import _support  # noqa: F401
from experiments.audited_core import PACKAGE, groups
from rich.console import Console
from rich.table import Table


def lines(paths: list[Path]) -> int:
    return sum(len(path.read_text(encoding="utf-8").splitlines()) for path in paths)


def main() -> None:
    """Print one row per file, and the totals."""
    table, found = Table("group", "file", "lines"), groups()
    for name, paths in found.items():
        for path in paths:
            table.add_row(name, str(path.relative_to(PACKAGE)), str(lines([path])), end_section=path == paths[-1])
    for name, paths in (found | {"all": [path for group in found.values() for path in group]}).items():
        table.add_row(name, f"{len(paths)} files", str(lines(paths)))
    Console().print(table)


if __name__ == "__main__":
    main()
