"""Preflight checks across robots: clock offsets, differing world files and versions, and missing reports."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from statistics import median

from swarm_consensus.preflight.checks import Problem, agreed, allowed_offset, problems
from swarm_consensus.preflight.readiness import Readiness
from swarm_consensus.robot.config import AgentConfig


def swarm_problems(
    reports: Mapping[str, Readiness], configs: Sequence[AgentConfig], text: str, silent: str
) -> dict[str, list[Problem]]:
    """Return the problems of every robot.

    `reports` holds the measurements received. `configs` comes from the local world file, and `text` is its digest.
    `silent` is the message for a robot that did not report.
    """
    found: dict[str, list[Problem]] = {}
    offsets, versions = clock_offsets(reports), Counter(each.version for each in reports.values())
    for config in configs:
        name = config.names[config.index]
        if name not in reports:
            found[name] = [Problem("node", silent)]
            continue
        mine = reports[name]
        found[name] = [
            *_world(mine, config, text),
            *_offset(offsets.get(name, 0.0), allowed_offset(config)),
            *problems(mine, config),
        ]
        usual = versions.most_common(1)[0][0]
        if mine.version != usual:
            message = f"runs version {mine.version}, most others {usual}: see the changelog for the differences"
            found[name].append(Problem("node", message, red=False))
    return found


def _world(mine: Readiness, config: AgentConfig, text: str) -> Iterator[Problem]:
    if mine.text == text:
        return
    if mine.world != agreed(config):
        yield Problem("world", "world file differs from the local one: copy one to all robots and restart them")
    else:
        message = "world file differs from the local one, perhaps in a comment or the mission: copy one to all robots"
        yield Problem("world", message, red=False)


def _offset(offset: float, allowed: float) -> Iterator[Problem]:
    if abs(offset) > allowed:
        how = "ahead of" if offset > 0.0 else "behind"
        message = f"clock is {abs(offset):.3f} s {how} the others, limit {allowed:.3f} s: use NTP, PTP or GPS"
        yield Problem("clock", message)


def clock_offsets(reports: Mapping[str, Readiness]) -> dict[str, float]:
    """Return each robot's median clock offset from the other robots in s, positive if its clock is ahead.

    Robot i receives from j after d + o_i - o_j, and j from i after d + o_j - o_i, where d is the radio latency. As in
    NTP, half the difference is o_i - o_j. A robot without a bidirectional link has no entry.
    """
    found: dict[str, list[float]] = {}
    for name, mine in reports.items():
        for other, reception in mine.air.items():
            back = reports[other].air.get(name) if other in reports else None
            if back is not None:
                found.setdefault(name, []).append((reception.late - back.late) / 2.0)
    return {name: median(each) for name, each in found.items()}
