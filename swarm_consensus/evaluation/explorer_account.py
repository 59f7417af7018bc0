"""Which explorer saw each part of the site first, and where each one's seconds went, by the ground truth."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from typing import TYPE_CHECKING, Any

import numpy as np

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.exploration import ScannedArea
from swarm_consensus.evaluation.judge import Judge, Sheet
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord

if TYPE_CHECKING:
    from matplotlib.axes import Axes

UNDER_WAY = 0.5  # share of its speed limit from which a robot counts as driving
FRESH_S = 1.0  # s for which a robot counts as discovering after it has seen new floor
_LINKS = ("link", "sight")  # kinds of active constraints
_ROBOTS = ("near", "teammates")


class Use(StrEnum):
    DISCOVERING = "discovering"
    TRAVELLING = "travelling"  # over floor that has been seen
    TURNING = "turning"  # or slowed down by walls
    RELAYING = "relaying"  # the plan lets it wait
    LINKS = "held by links"
    ROBOTS = "held by robots"
    FINISHED = "finished"
    STOPPED = "stopped"


class ExplorerAccount(Judge):
    """It must follow the `area` among the evaluators."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], area: ScannedArea) -> None:
        self._robots = robots
        self._area = area
        self._period = 1.0 / scenario.control.rate_hz
        self._ticks: list[Counter[Use]] = [Counter() for _ in robots]

    def look(self, record: TickRecord) -> None:
        for robot, velocity in enumerate(record.truth.velocity.tolist()):
            is_fast = math.hypot(*velocity) >= UNDER_WAY * self._robots[robot].speed
            is_fresh = record.time - self._area.last_discovery[robot] <= FRESH_S
            moving = Use.DISCOVERING if is_fresh else Use.TRAVELLING
            self._ticks[robot][moving if is_fast else _use_of_slow(record.status[robot])] += 1

    def metrics(self) -> Mapping[str, Any]:
        shares = self._area.shares_by_robot()
        found = [
            {
                "robot": robot.name,
                "first_seen_share": round(share, 4),
                "seconds": {use.value: round(ticks[use] * self._period, 1) for use in Use},
            }
            for robot, share, ticks in zip(self._robots, shares, self._ticks, strict=True)
        ]
        return {"explorers": found}


def _use_of_slow(status: Status | None) -> Use:
    if status is None:
        return Use.STOPPED
    if status.reason in (Reason.ARRIVED, Reason.UNREACHABLE):
        return Use.FINISHED
    if status.reason is Reason.WAITING:
        return Use.RELAYING
    if status.reason not in (Reason.NONE, Reason.BLOCKED):
        return Use.STOPPED
    kinds = {text.partition(" ")[0] for text in status.active}
    if kinds.intersection(_LINKS):
        return Use.LINKS
    return Use.ROBOTS if kinds.intersection(_ROBOTS) else Use.TURNING


def explorer_sheets(metrics: Mapping[str, Any]) -> Iterator[Sheet]:
    if "explorers" not in metrics:
        return
    explorers = metrics["explorers"]
    uses = [use.value for use in Use if any(each["seconds"][use.value] for each in explorers)]
    rows = [
        (each["robot"], f"{100.0 * each['first_seen_share']:.0f} %", *(f"{each['seconds'][use]:.0f}" for use in uses))
        for each in explorers
    ]
    yield Sheet("Exploration, in seconds", ("robot", "saw first", *uses), tuple(rows))


def who_saw_what(scenario: Scenario, series: plots.Series, axes: Axes) -> None:
    """Draw the floor in the colour of the robot that saw it first."""
    plots.geofence(axes, scenario)
    x, y, robots = series["first_seen"].T
    columns, rows = np.unique(x), np.unique(y)
    for robot, name in enumerate(series["names"].tolist()):
        colour, is_own = plots.PALETTE[robot % len(plots.PALETTE)], robots == robot
        if is_own.any() and min(len(columns), len(rows)) > 1:
            seen = np.zeros((len(rows), len(columns)))
            seen[np.searchsorted(rows, y[is_own]), np.searchsorted(columns, x[is_own])] = 1.0
            axes.contourf(columns, rows, seen, levels=(0.5, 1.5), colors=colour, alpha=0.35)
        axes.plot(*series["path"][:, robot, :2].T, color=colour, label=name if robot < plots.MOST_NAMED else None)
    plots.obstacles(axes, scenario)
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal")
    axes.grid(visible=False)
    axes.figure.set_figheight(5.4)  # type: ignore[union-attr]
