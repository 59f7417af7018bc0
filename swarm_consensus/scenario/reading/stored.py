"""Opens stored worlds, which an earlier release accepted, although a check of this release refuses them.

docs/specification/keys.md has the rule. It holds for every check, also for one that is added later.
"""

from __future__ import annotations

import logging
from enum import Enum, auto
from functools import lru_cache
from pathlib import Path

import numpy as np

from swarm_consensus.motion.behaviours.loading import maker_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import staged
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.partly import Harmless, path_of
from swarm_consensus.scenario.placement import place

logger = logging.getLogger(__name__)

STAMP = "# written by swarm_consensus "  # and its version: begins the world of a run folder from release 0.7.0 on
# No guarantee rests on these keys: they only propose motion, which passes the shield, or they concern the simulation
# and the display. A problem of any other key, also of a future one, keeps robots from starting.
_HARMLESS_KEYS = frozenset(
    """mission tasks description floor_plan duration_s expect pedestrians doors faults notices gusts sortie lies
    commands attackers""".split()  # noqa: SIM905
)
# The files that together mark a folder as one that a release has written.
_MARKS = (
    ("fleet.json",),
    ("keys", "start"),  # a robot's folder of the first format
    ("keys", "../ground-station/world.yaml"),
    ("verdict.json",),
    ("checkpoints.bin",),  # a run that is going on, or was killed
    ("log.txt", "facts"),
    ("log.txt", "series.npz"),
    ("world.sdf", "bridge.yaml"),
)


class Purpose(Enum):
    """Why a world is read, which decides whether a problem is an error or a warning."""

    NEW = auto()  # it is new input: every problem is an error
    MOVE = auto()  # robots will move in a stored world: a problem that may concern a guarantee is an error
    READ = auto()  # a stored world is only inspected: every problem is a warning


def purpose_of(path: Path, moves: bool) -> Purpose:
    """Return the purpose of reading a file. It is stored if it is the world of a run folder or a fleet folder."""
    if path.name == "world.yaml" and is_stored(path.parent):
        return Purpose.MOVE if moves else Purpose.READ
    return Purpose.NEW


def is_stored(folder: Path) -> bool:
    """Return whether a release has written a folder, for a run or for a fleet."""
    return any(all((folder / name).exists() for name in mark) for mark in _MARKS)


def review(scenario: Scenario, purpose: Purpose, problems: list[str]) -> tuple[list[str], list[str]]:
    """Return the errors and the warnings of a stored world that has valid types, and `problems` as new input.

    All stay errors if it is damaged or its plug-ins are missing, so that no release could configure robots from it.
    """
    warnings: list[str] = []

    def is_excused(problem: str) -> bool:
        is_harmless = isinstance(problem, Harmless) or path_of(problem)[0] in _HARMLESS_KEYS
        if is_harmless or purpose is Purpose.READ:
            warnings.append(problem if is_harmless else f"{problem}; until then no robot starts in this world")
        return is_harmless or purpose is Purpose.READ

    try:
        errors = staged(scenario, is_excused)[0]
        if not errors:
            maker_of(scenario.mission.behaviour)
            agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    except Exception:  # the checks have read values that they rely on earlier checks to refuse
        return problems, []
    return errors, [] if errors else warnings


def warn(problems: list[str]) -> None:
    """Log each problem once, although a command may load its world several times."""
    for problem in problems:
        _warn_once(f"{problem}; this stored world opens, but would be refused as new input")


def advise(notes: list[str]) -> None:
    """Log each note once."""
    for note in notes:
        _warn_once(note)


@lru_cache(maxsize=256)
def _warn_once(text: str) -> None:
    logger.warning("warning: %s", text)
