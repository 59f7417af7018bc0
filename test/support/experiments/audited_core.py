"""The files that the guarantees rest on, derived from the imports.

See ``bench/figures/audited_core.py``.
"""

from __future__ import annotations

import ast
from pathlib import Path

import swarm_consensus
from swarm_consensus.safety.rules import TABLE

PACKAGE = Path(swarm_consensus.__file__).parent
# the node, and the files on which a guarantee rests although only proposers or a table import them
ROOTS = (
    "ros/robot/robot_node",
    "robot/tracking/pass_through",
    "robot/planning/geofence",
    "systems/zones/component",
    "scanners/extension",
    "flight/sortie",
    "territories/extension",
    "rovers/site_extension",
    "safety/rules/rovers/clearances",
    *[f"safety/rules/{path.rpartition('.')[0].replace('.', '/')}" for _, path, _ in TABLE],
)
SHIELD = "safety/shield"
# imports elsewhere lead to no motion
FOLLOWED = (
    "safety/",
    "robot/",
    "scanners/",
    "flight/",
    "territories/store",
    "rovers/site_change",
    "rovers/site_switch",
    "network/",
    "utilities/arrays",
    "utilities/receipts",
    "systems/zones/",
    "agreement/lease",
    "agreement/semaphore",
)
# they only request or report
PROPOSERS = (
    "robot/guidance/",
    "robot/planning/",
    "robot/plugins/",
    "robot/shaping",
    "robot/status",
    "scanners/gaze",
    "flight/ground_avoidance",
    "systems/zones/approach",
    "systems/zones/status",
)
# what the shield needs only for line of sight, margins, a fleet that changes, and the rules of extensions
BEYOND_S2 = (
    "sight/",
    "rules",
    "settings/",
    "scan",
    "link_obstruction",
    "tangents",
    "wall_margin",
    "ledger",
    "territory",
)


def imported_from(root: str, without: tuple[str, ...]) -> list[Path]:
    """Return a module and all `FOLLOWED` ones that it imports, in any number of steps, except through `without`."""
    found, due = set(), [PACKAGE / f"{root}.py"]
    while due:
        found.add(path := due.pop())
        for name in _imports(path):
            files = [each for each in (PACKAGE / f"{name}.py", PACKAGE / name / "__init__.py") if each.is_file()]
            if name.startswith(FOLLOWED) and not name.startswith(without):
                due += [each for each in files if each not in found]
    return sorted(found)


def _imports(path: Path) -> list[str]:
    """Return what a file imports, as paths within the package. A name that is no module matches no file."""
    nodes = [node for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))) if isinstance(node, ast.ImportFrom)]
    names = [name for node in nodes for name in (node.module, *[f"{node.module}.{each.name}" for each in node.names])]
    return [name.removeprefix("swarm_consensus.").replace(".", "/") for name in names]


def groups() -> dict[str, list[Path]]:
    """Return the shield's files for S1 and S2, its other files, and those that give it its inputs and obey it."""
    core = imported_from(SHIELD, ("network/", "utilities/", *[f"safety/{each}" for each in BEYOND_S2]))
    rest = sorted({path for root in ROOTS for path in imported_from(root, PROPOSERS)} - {*core})
    beyond = [path for path in rest if path.is_relative_to(PACKAGE / "safety")]
    return {"S1 and S2": core, "line of sight, S11 to S19": beyond, "around": sorted({*rest} - {*beyond})}
