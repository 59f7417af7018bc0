"""The groups of files that the guarantees rest on.

See ``bench/figures/audited_core.py``.
"""

from __future__ import annotations

from pathlib import Path

import swarm_consensus

PACKAGE = Path(swarm_consensus.__file__).parent
# line of sight, scans, people, the margin beside walls, and a fleet that changes
BEYOND_S2 = ("sight/*", "sensing/*", "link_obstruction", "plane", "tangents", "wall_margin", "ledger", "territor*")
PROTOCOLS = (  # the parts of these guarantees that keep state on a disk or in the map, and the rule for the motors
    "robot/admission/membership",
    "robot/admission/ledger_*",
    "robot/admission/territory_store",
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
