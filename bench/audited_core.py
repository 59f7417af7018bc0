"""The files that an auditor must read to trust the guarantees, and their lines.

``python bench/audited_core.py`` counts all lines, including docstrings and blank ones. Every file of ``safety/`` is in
one of the first two groups. The third group is not counted: the proofs assume that it works, and a monitor or a fuzzer
checks it.
"""

from __future__ import annotations

from pathlib import Path

from rich.console import Console
from rich.table import Table

import swarm_consensus

PACKAGE = Path(swarm_consensus.__file__).parent
# line of sight, scans, people, the margin beside walls, and a fleet that changes
BEYOND_S2 = ("sight/*", "sensing/*", "link_obstruction", "plane", "tangents", "wall_margin", "ledger")
PROTOCOLS = (  # the parts of these guarantees that keep state on a disk or in the map, and the rule for the motors
    "robot/admission/membership",
    "robot/admission/ledger_*",
    "robot/admission/unheard",
    "robot/peers/link_sight",
    "robot/sortie/life_cycle",
)
ASSUMED = (  # a frame arrives as it was sent, or not at all; the vehicle stays near its segment (A1)
    "arrays",
    "network/decoded_frame",
    "network/frame*",
    "network/inbox",
    "robot/radio/frame_builder",
    "robot/radio/transceiver",
    "robot/tracking/body",
    "robot/tracking/differential_drive",
    "robot/tracking/following",
    "robot/tracking/pass_through",
    "robot/tracking/tracking",
)


def _files(*patterns: str) -> list[Path]:
    return sorted({path for pattern in patterns for path in PACKAGE.glob(f"{pattern}.py")})


def groups() -> dict[str, list[Path]]:
    """Return the files of S1 and S2, those that the other guarantees of motion add, and those that are assumed."""
    beyond = _files(*[f"safety/{each}" for each in BEYOND_S2], *PROTOCOLS)
    core = [path for path in _files("safety/**/*", "robot/admission/roll_call") if path not in beyond]
    return {"S1 and S2": core, "line of sight, S10 to S13": beyond, "assumed": _files(*ASSUMED)}


def lines(paths: list[Path]) -> int:
    return sum(len(path.read_text(encoding="utf-8").splitlines()) for path in paths)


def main() -> None:
    """Print one row per file, and the totals."""
    table, found = Table("group", "file", "lines"), groups()
    for name, paths in found.items():
        for path in paths:
            table.add_row(name, str(path.relative_to(PACKAGE)), str(lines([path])), end_section=path == paths[-1])
    core, beyond, assumed = found.values()
    totals = {"S1 and S2": core, "all guarantees": core + beyond, "of these, in safety/": _files("safety/**/*")}
    for name, paths in (totals | {"assumed": assumed}).items():
        table.add_row(name, f"{len(paths)} files", str(lines(paths)))
    Console().print(table)


if __name__ == "__main__":
    main()
