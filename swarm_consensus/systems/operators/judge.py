"""Evaluator for operator orders.

It compares the time at which a revocation committed with the ticks at which robots began to execute orders.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.judge import Expectation, Judge, Sheet, Tell
from swarm_consensus.robot.state import OrdersStatus
from swarm_consensus.robot.states import LifeState
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.operators.device import StationReply
from swarm_consensus.systems.operators.restraints import RestraintJudge
from swarm_consensus.systems.shared_log.layout import layout_of

_STOPS = {"halt", "land", "home", "disarm"}  # orders that require a robot to stop


class OrdersJudge(Judge):
    """Tracks rulings and executed orders, and reports events through `tell`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        names = tuple(robot.name for robot in robots)
        self._scenario, self._names, self._tell = scenario, names, tell
        self._restraints = RestraintJudge(scenario, robots)
        self._rate, self._layout = scenario.control.rate_hz, layout_of(scenario)
        self._commits: list[tuple[int, float]] = [(0, 0.0)]  # commit index, and when it was first known, s
        self._dismissals: dict[int, str] = {}  # revoked operator, by log index
        self._grants: dict[int, str] = {}  # operator given a role, by log index
        self._ever: dict[tuple[int, int], tuple[int, str]] = {}  # (robot, index) -> tick, author; survives crashes
        # per robot: index -> tick, author, action
        self._obeyed: list[dict[int, tuple[int, str, str]]] = [{} for _ in names]
        self._last: dict[tuple[int, str], tuple[int, int, str]] = {}  # (robot, author) -> tick, index, action
        self._newest: list[tuple[int, ...]] = [()] * len(names)  # per robot: indexes of the orders in force
        self._alive: NDArray[np.bool_] = np.ones(len(names), dtype=bool)
        self.rulings: dict[int, tuple[int, bool]] = {}  # by command: log index, and whether it was allowed
        self._denied: dict[str, str] = {}  # by order: the first denial that a robot reported
        self._seen: set[int] = set()  # entries that at least one robot obeyed
        self._goals: dict[int, tuple[float, float] | None] = {}  # ordered goal by robot; None: ordered to stop
        self._sent: list[tuple[float, ...]] = []  # tick, robot, goal from then on, m; NaN: no ordered goal
        self._late: list[tuple[str, int, set[str]]] = []  # robot, index, authors of newer orders it obeyed first

    def look(self, record: TickRecord) -> None:
        self._restraints.look(record)
        for told in record.observed(StationReply):
            if told.ruling.index:
                self._note_ruling(record.time, told)
        for robot, on in enumerate(record.alive.tolist()):
            if not on:
                self._obeyed[robot], self._newest[robot] = {}, ()  # a crashed robot forgets what it obeyed
        self._alive = record.alive
        for robot, status in enumerate(record.status):
            if status is None or status.orders is None or not record.alive[robot]:
                continue
            settled = self._layout.settled(status)
            if settled > self._commits[-1][0]:
                self._commits.append((settled, record.time))
            for order in status.orders.obeyed:
                self._note(robot, order.index, (order.tick, order.author, order.action))
            self._newest[robot] = tuple(order.index for order in status.orders.obeyed)
            self._note_goal(record, robot, status.orders, status.state)

    def _note_goal(self, record: TickRecord, robot: int, orders: OrdersStatus, state: LifeState) -> None:
        """Record a robot's ordered goal, and report each order the first time it is obeyed."""
        before, goal = self._goals.pop(robot, None), orders.goal
        armed = max((order.index for order in orders.obeyed if order.action == "arm"), default=0)
        stops = [each for each in orders.obeyed if each.action in _STOPS]
        if any(
            each.action == "halt" or each.index > armed or state is not LifeState.IN_SWARM for each in stops
        ):  # `arm` starts a new sortie
            self._goals[robot] = None
        elif goal is not None:
            self._goals[robot] = goal
        if self._goals.get(robot) != before:
            self._sent.append((record.tick, robot, *(self._goals.get(robot) or (np.nan, np.nan))))
        for order in orders.obeyed:
            if order.index not in self._seen:
                self._seen.add(order.index)
                where = f" [{goal[0]:g}, {goal[1]:g}]" if order.action == "goto" and goal is not None else ""
                what = f"{order.author} orders {order.action}{where}"
                self._tell(record.time, f"{what}, first obeyed by {self._names[robot]}")

    def goals(self) -> Mapping[int, tuple[float, float] | None]:
        """Return the ordered goals, as the robots report them."""
        return self._goals

    def series(self) -> Mapping[str, NDArray[Any]]:
        """Return ``sent`` for ``series.npz``, (k, 4): tick, robot and its goal from then on, m; NaN if it has none."""
        return {"sent": np.array(self._sent, dtype=float).reshape(-1, 4)}

    def _note_ruling(self, time: float, told: StationReply) -> None:
        ruling, command = told.ruling, self._scenario.commands[told.command]
        if not ruling.allowed and told.command not in self.rulings:
            self._denied.setdefault(command.order, f"{command.operator} was denied: {ruling.why}")
            self._tell(time, f"{command.operator} is denied '{command.order}': {ruling.why}")
        self.rulings[told.command] = (ruling.index, ruling.allowed)
        if ruling.index > self._commits[-1][0]:  # a ruling implies a commit, even if no status shows it yet
            self._commits.append((ruling.index, time))
        if command.order == "revoke" and ruling.allowed:
            self._dismissals[ruling.index] = command.who or ""
        if command.order == "grant" and ruling.allowed:
            self._grants[ruling.index] = command.who or ""

    def _note(self, robot: int, index: int, told: tuple[int, str, str]) -> None:
        before = self._obeyed[robot].setdefault(index, told)
        tick, author, action = told
        self._ever[robot, index] = max(self._ever.get((robot, index), (0, "")), (tick, author))
        self._last[robot, author] = max(self._last.get((robot, author), (-1, 0, "")), (tick, index, action))
        later = {
            who for i, (at, who, what) in self._obeyed[robot].items() if what == action and at < tick and i > index
        }
        if before != told or later:
            self._late.append((self._names[robot], index, set() if before != told else later))

    @property
    def twice(self) -> str:
        """The first order that was obeyed twice, or after a newer one of its kind whose author was not revoked."""
        gone = set(self._dismissals.values())
        found = (
            f"{name} obeyed entry {index} twice or late" for name, index, who in self._late if not who or who - gone
        )
        return next(found, "")

    def _committed_at(self, index: int) -> float:
        return next((time for settled, time in self._commits if settled >= index), float("inf"))

    def last_obeyed(self, who: str) -> dict[str, float]:
        """Return when each robot began to execute an operator's last order, s, omitting those that obeyed none."""
        times = {
            name: [tick / self._rate for tick, author, _ in obeyed.values() if author == who]
            for name, obeyed in zip(self._names, self._obeyed, strict=True)
        }
        return {name: max(each) for name, each in times.items() if each}

    def findings(self) -> Iterator[Expectation]:
        expect = self._scenario.expect
        if expect.dismissed_obeyed_s is not None:
            yield self._dismissed(expect.dismissed_obeyed_s)
        if expect.orders_agree is not None:
            yield self._agree(expect.orders_agree)
        allowed = {place: index for place, (index, was) in self.rulings.items() if was}
        yield from self._restraints.findings(allowed, self._committed_at, self._denied)

    def _dismissed(self, most: float) -> Expectation:
        bound = f"at most {most:g} s after each dismissal"
        if not self._dismissals:
            return Expectation("dismissed_obeyed_s", bound, "nobody was dismissed", False, "")
        worst, where = -float("inf"), ""
        for index, who in self._dismissals.items():
            again = min((i for i, name in self._grants.items() if name == who and i > index), default=np.inf)
            for (robot, entry), (tick, author) in self._ever.items():
                late = tick / self._rate - self._committed_at(index)
                if author == who and entry < again and late > worst:
                    worst, where = late, f"{self._names[robot]} obeyed {who} last at {tick / self._rate:.2f} s"
        held = worst <= most
        return Expectation("dismissed_obeyed_s", bound, "never" if worst < -1e9 else f"{worst:.2f} s", held, where)

    def _agree(self, wanted: bool) -> Expectation:
        living = np.flatnonzero(self._alive).tolist()
        newest: dict[tuple[bool, ...], set[tuple[int, ...]]] = {}  # grouped by the orders that address a robot
        for robot in living:
            newest.setdefault(self._addressed(robot), set()).add(self._newest[robot])
        found = all(len(each) <= 1 for each in newest.values()) and not self.twice
        value = "yes" if found else "no"
        detail = self.twice or "; ".join(f"{self._names[robot]}: {self._newest[robot]}" for robot in living)
        return Expectation("orders_agree", "yes" if wanted else "no", value, found == wanted, "" if found else detail)

    def _addressed(self, robot: int) -> tuple[bool, ...]:
        """Return, for each command with addressees, whether it addresses this robot."""
        name = self._names[robot]
        return tuple([bool({name, group_of(name)} & {*each.to}) for each in self._scenario.commands if each.to])

    def metrics(self) -> dict[str, Any]:
        """Return the number of rulings, the commit time of each revocation, and when the revoked were last obeyed."""
        return {
            "commands_allowed": sum(allowed for _, allowed in self.rulings.values()),
            "commands_denied": sum(not allowed for _, allowed in self.rulings.values()),
            "dismissed_s": {who: self._committed_at(index) for index, who in self._dismissals.items()},
            "last_obeyed_s": {
                f"{who} by {name}": time
                for who in self._dismissals.values()
                for name, time in self.last_obeyed(who).items()
            },
            **({"dismissals": self.dismissals()} if self._dismissals else {}),
        }

    def dismissals(self) -> list[dict[str, Any]]:
        """Return one row per revocation and robot: the commit time, and the revoked operator's last order it obeyed.

        Times are in s; ``obeyed_s`` is None if the robot obeyed none. Orders obeyed before a crash count too.
        """
        rows: list[dict[str, Any]] = []
        for index, who in sorted(self._dismissals.items()):
            for robot, name in enumerate(self._names):
                obeyed = self._last.get((robot, who))
                rows.append(
                    {
                        "operator": who,
                        "entry": index,
                        "committed_s": self._committed_at(index),
                        "robot": name,
                        "order": "" if obeyed is None else f"{obeyed[2]}, entry {obeyed[1]}",
                        "obeyed_s": None if obeyed is None else obeyed[0] / self._rate,
                    }
                )
        return rows


COLUMNS = ("dismissed", "committed", "robot", "last order obeyed", "at", "after the commit")


def _cells(row: Mapping[str, Any]) -> tuple[str, ...]:
    """Format a row of `OrdersJudge.dismissals` for the table."""
    who = f"{row['operator']}, entry {row['entry']}"
    committed, at = f"{row['committed_s']:.2f} s", row["obeyed_s"]
    if at is None:
        return who, committed, row["robot"], "none", "never", ""
    return who, committed, row["robot"], row["order"], f"{at:.2f} s", f"{at - row['committed_s']:+.2f} s"


def sheets(metrics: Mapping[str, Any]) -> Iterator[Sheet]:
    """Yield the table of revocations, if there were any."""
    if metrics.get("dismissals"):
        yield Sheet("Dismissals", COLUMNS, tuple([_cells(row) for row in metrics["dismissals"]]))


def judges(scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> Iterator[Judge]:
    """Yield the evaluator if the scenario has operators."""
    if scenario.operators:
        yield OrdersJudge(scenario, robots, tell)
