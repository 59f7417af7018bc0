"""What a case adds to its world file while it runs."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

from campaign.draft import CALM_S
from campaign.findings import Finding
from swarm_consensus.robot.messages import ExternalInput, Status
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.overruns import Overruns
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.engine import Engine

if TYPE_CHECKING:
    from campaign.cases import Case

SETTLE_S = 7.0  # after the faults: a robot that rejoins waits for lost_after_s, which is at most 5 s
WATCH_S = 15.0  # after that, for robots to get out of each other's way
SILENT_S = 10.0  # for which a robot may stand without a reason; it first has to notice that it is blocked


class Script:
    """The faults that no world file can express, and the checks that need to know of them.

    `runs.run` creates a script before the robots, and calls it in each tick. Each search has a subclass.

    Attributes
    ----------
    calm_s
        When the last fault has ended. If it is infinite, the judge does not ask that work resumes.
    settle_s
        How long after the calm the robots may still stand.
    jammed_s
        From when a jam ends the run.
    duties
        The assumptions that the world may break by itself. A contact that such a breach concerns is only counted.
    overruns
        The computers' late ticks; None if computing takes no time.
    history_s
        For how long the judge keeps the records of ticks. It needs all to judge halts, links and that work resumes.
    findings
        What the script's own checks have found. The first finding ends the run.
    explained_s
        When each robot last gave a reason to stand, or had no power.
    """

    calm_s = CALM_S
    settle_s = SETTLE_S
    jammed_s = CALM_S + SETTLE_S + WATCH_S
    duties: tuple[str, ...] = ()
    overruns: Overruns | None = None
    history_s = math.inf

    def __init__(self, engine: Engine, case: Case) -> None:
        self.engine = engine
        self.seed = case.seed
        self.findings: list[Finding] = []
        self.explained_s = [0.0] * len(engine.robots)

    def begin(self, loop: TickLoop) -> None:
        """Connect to the robots, before their first tick."""

    def before_tick(self) -> dict[int, ExternalInput]:
        """Return what a user's program sends in this tick, by robot."""
        return {}

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        """Act on the robots' statuses, and check them. A robot without power has None."""
        for robot, status in enumerate(statuses):
            if status is None or status.reason is not Reason.NONE:
                self.explained_s[robot] = self.engine.time

    def is_busy(self) -> bool:
        """Return whether the run must go on, even if the judge is content."""
        return False

    def is_over(self) -> bool:
        """Return whether the run ends now, even if work remains."""
        return False

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        """Return the work that remains, given that which the judge knows of."""
        return pending
