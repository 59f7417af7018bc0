"""Evaluator for operator orders: the log's rulings, the orders in force, and when robots obeyed them.

It compares the time at which a revocation committed with the ticks at which robots began to execute orders. Its memory
grows with the number of orders, not with the duration.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.judge import Expectation, Judge, Sheet, Tell
from swarm_consensus.robot.messages import LifeState, Obeyed, OrdersStatus
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of, members
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.operators.commands import ABOUT, MOTION
from swarm_consensus.systems.operators.device import StationReply
from swarm_consensus.systems.operators.in_force import in_force
from swarm_consensus.systems.operators.restraints import Restraint, RestraintJudge
from swarm_consensus.systems.operators.roles import ONCE, Ruling
from swarm_consensus.systems.operators.status import RulingsStatus
from swarm_consensus.systems.shared_log.layout import layout_of

_ON_THE_GROUND = (LifeState.PREFLIGHT, LifeState.READY, LifeState.LANDED)
_STOPS = {"halt", "land", "home", "disarm"}  # orders that require a robot to stop
COMMITS = 1000  # commit times that are kept; a ruling is observed long before that many more
SAMPLE_S = 0.5  # least time between two records of the orders in force


class OrdersJudge(Judge):
    """Tracks rulings and executed orders, and reports events through `tell`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        names = tuple(robot.name for robot in robots)
        self._scenario, self._names, self._tell = scenario, names, tell
        self._flies = [robot.model.dims == 3 for robot in robots]
        self._restraints = RestraintJudge(scenario, robots)
        self._rate, self._layout = scenario.control.rate_hz, layout_of(scenario)
        self._commits = deque([(0, 0.0)], COMMITS)  # commit index, and when it was first known, s
        self._dismissals: dict[int, str] = {}  # revoked operator, by log index
        self._committed: dict[int, float] = {}  # s, when each of these revocations committed
        self._grants: dict[int, str] = {}  # operator given a role, by log index
        self._ever: dict[tuple[int, int], tuple[int, str]] = {}  # (robot, index) -> tick, author; survives crashes
        # per robot: index -> tick, author, action
        self._obeyed: list[dict[int, tuple[int, str, str]]] = [{} for _ in names]
        self._last: dict[tuple[int, str], tuple[int, int, str]] = {}  # (robot, author) -> tick, index, action
        self._reports: dict[int, OrdersStatus] = {}  # the latest of each running robot
        self._record: TickRecord | None = None  # the latest
        self._answered: set[int] = set()  # scripted commands with a final ruling
        self._rulings: dict[tuple[int, str], dict[str, Any]] = {}  # rows of the verdict, by log index and author
        self._denied: dict[str, str] = {}  # by order: the first denial that a robot reported
        self._ended_by_landing: set[int] = set()  # log indexes
        self._seen: set[int] = set()  # entries that at least one robot obeyed
        self._goals: dict[int, tuple[float, float] | None] = {}  # ordered goal by robot; None: ordered to stop
        self._sent: list[tuple[float, ...]] = []  # tick, robot, goal from then on, m; NaN: no ordered goal
        self._late: list[tuple[str, int, set[str]]] = []  # robot, index, authors of newer orders it obeyed first
        self._in_force: list[dict[str, Any]] = []  # as last recorded
        self._changes = bytearray()  # these records, as lines of JSON
        self._sampled, self._changed = -math.inf, False  # s, time of the last record; whether another is due

    def look(self, record: TickRecord) -> None:
        self._record = record
        for told in record.observed(StationReply):
            if told.ruling.index and told.command not in self._answered:
                self._note_reply(record.time, told)
        for robot, (status, alive) in enumerate(zip(record.status, record.alive.tolist(), strict=True)):
            if not alive and robot in self._reports:  # a crashed robot forgets what it obeyed
                del self._reports[robot]
                self._obeyed[robot], self._changed = {}, True
            if status is None or status.orders is None or not alive:
                continue
            self._note_commit(self._layout.settled(status), record.time)
            for report in status.reports_of(RulingsStatus):
                for ruling in report.rulings:
                    self._note_ruling(record.time, ruling)
            known, self._reports[robot] = self._reports.get(robot), status.orders
            if known is None or known.obeyed != status.orders.obeyed:
                self._changed = True
                if known is not None and status.state in _ON_THE_GROUND and self._flies[robot]:
                    ended = [order for order in known.obeyed if order not in status.orders.obeyed]
                    self._ended_by_landing |= {order.index for order in ended if ABOUT.get(order.action) in MOTION}
                for order in status.orders.obeyed:
                    if order.index and (known is None or order not in known.obeyed):
                        self._note(robot, order, record.time)
            self._note_goal(record, robot, status.orders, status.state)
        self._restraints.look(record)
        if self._changed and record.time >= self._sampled + SAMPLE_S:
            self._sample(record.time)

    def _sample(self, time: float) -> None:
        orders, self._changed = in_force(self._reports), False
        if orders != self._in_force:
            self._in_force, self._sampled = orders, time
            self._changes += msgspec.json.encode({"time": time, "orders": orders}) + b"\n"

    def _note_goal(self, record: TickRecord, robot: int, orders: OrdersStatus, state: LifeState) -> None:
        """Record a robot's ordered goal: the end of its route, if it has one."""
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

    def goals(self) -> Mapping[int, tuple[float, float] | None]:
        """Return the ordered goals, as the robots report them."""
        return self._goals

    def series(self) -> Mapping[str, NDArray[Any]]:
        """Return the arrays for ``series.npz``.

        ``sent``, (k, 4), has tick, robot and its goal from then on, m; NaN if it has none. ``in_force`` has the bytes
        of one JSON line per change: its ``time``, s, and the ``orders`` as `in_force` lists them.
        """
        sent = np.array(self._sent, dtype=float).reshape(-1, 4)
        return {"sent": sent, "in_force": np.frombuffer(bytes(self._changes), dtype=np.uint8)}

    def _note_commit(self, index: int, time: float) -> None:
        if index > self._commits[-1][0]:
            self._commits.append((index, time))

    def _note_ruling(self, time: float, ruling: Ruling) -> None:
        """Record a ruling of the log, whoever sent the request."""
        if (ruling.index, ruling.author) in self._rulings:
            return
        row = {"entry": ruling.index, "time_s": time, "operator": ruling.author, "order": ruling.action}
        self._rulings[ruling.index, ruling.author] = row | {"allowed": ruling.allowed, "why": ruling.why}
        if not ruling.allowed:
            who = ruling.author.partition(" ")[0]  # without "(dismissed)"
            self._denied.setdefault(ruling.action, f"{who} was denied: {ruling.why}")
            self._tell(time, f"{who} is denied '{ruling.action}': {ruling.why}")

    def _note_reply(self, time: float, told: StationReply) -> None:
        """Record the ruling on a scripted command, of which the world file has the details."""
        ruling, command = told.ruling, self._scenario.commands[told.command]
        self._answered.add(told.command)
        self._note_commit(ruling.index, time)  # a ruling implies a commit, even if no status shows it yet
        self._note_ruling(
            time, ruling if command.order in ONCE else msgspec.structs.replace(ruling, action=command.order)
        )
        if not ruling.allowed:
            return
        index, committed = ruling.index, self._committed_at(ruling.index, time)
        if command.order == "revoke":
            self._dismissals[index], self._committed[index] = command.who or "", committed
        if command.order == "grant":
            self._grants[index] = command.who or ""
        named = [name for label in command.to for name in members(label, self._names)] or self._names
        robots = [self._names.index(name) for name in named]
        self._restraints.order(
            Restraint(index, command.order, robots, command.at_s, committed, command.polygon_m, command.altitude_m)
        )

    def _note(self, robot: int, order: Obeyed, time: float) -> None:
        """Record that a robot has begun to obey an order."""
        index, tick, author, action = order.index, order.tick, order.author, order.action
        if index not in self._seen or not order.to_all:
            robots = range(len(self._names)) if order.to_all else [robot]
            issued, committed = tick / self._rate, self._committed_at(index, time)
            self._restraints.order(Restraint(index, action, robots, issued, committed, order.points, order.altitude))
        if index not in self._seen:
            self._seen.add(index)
            self._tell(time, f"{author} orders {_described(order)}, first accepted by {self._names[robot]}")
        before = self._obeyed[robot].setdefault(index, (tick, author, action))
        self._ever[robot, index] = max(self._ever.get((robot, index), (0, "")), (tick, author))
        self._last[robot, author] = max(self._last.get((robot, author), (-1, 0, "")), (tick, index, action))
        later = {
            who for i, (at, who, what) in self._obeyed[robot].items() if what == action and at < tick and i > index
        }
        if before[0] != tick or later:
            self._late.append((self._names[robot], index, set() if before[0] != tick else later))

    @property
    def twice(self) -> str:
        """The first order that was obeyed twice, or after a newer one of its kind whose author was not revoked."""
        gone = set(self._dismissals.values())
        found = (
            f"{name} obeyed entry {index} twice or late" for name, index, who in self._late if not who or who - gone
        )
        return next(found, "")

    def _committed_at(self, index: int, now: float) -> float:
        return next((time for settled, time in self._commits if settled >= index), now)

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
        if expect.arrived_within_m is not None:
            yield from self._at_altitude(expect.arrived_within_m)
        yield from self._restraints.findings(self._denied)

    def _at_altitude(self, within: float) -> Iterator[Expectation]:
        """Evaluate the altitudes that `altitude` and `route` ask for at the end, since arrival is only horizontal."""
        errors = []
        for robot, report in self._reports.items():
            z = _altitude_of(report.obeyed)
            if (
                self._record is not None
                and z is not None
                and self._flies[robot]
                and self._goals.get(robot, ()) is not None
            ):
                errors.append((abs(float(self._record.truth.position[robot, 2]) - z), self._names[robot]))
        if errors:
            error, name = max(errors)
            yield Expectation("ordered altitude", f"within {within:g} m", f"{error:.3f} m", error <= within, name)

    def _dismissed(self, most: float) -> Expectation:
        bound = f"at most {most:g} s after each dismissal"
        if not self._dismissals:
            return Expectation("dismissed_obeyed_s", bound, "nobody was dismissed", False, "")
        worst, where = -float("inf"), ""
        for index, who in self._dismissals.items():
            again = min((i for i, name in self._grants.items() if name == who and i > index), default=np.inf)
            for (robot, entry), (tick, author) in self._ever.items():
                late = tick / self._rate - self._committed[index]
                if author == who and entry < again and late > worst:
                    worst, where = late, f"{self._names[robot]} obeyed {who} last at {tick / self._rate:.2f} s"
        held = worst <= most
        return Expectation("dismissed_obeyed_s", bound, "never" if worst < -1e9 else f"{worst:.2f} s", held, where)

    def _agree(self, wanted: bool) -> Expectation:
        living = [] if self._record is None else np.flatnonzero(self._record.alive).tolist()
        obeyed = {robot: self._comparable(each) for robot, each in self._reports.items()}
        newest: dict[tuple[bool, ...], set[tuple[int, ...]]] = {}  # grouped by the orders that address a robot
        for robot in living:
            newest.setdefault(self._addressed(robot), set()).add(obeyed.get(robot, ()))
        found = all(len(each) <= 1 for each in newest.values()) and not self.twice
        value = "yes" if found else "no"
        detail = self.twice or "; ".join(f"{self._names[robot]}: {obeyed.get(robot, ())}" for robot in living)
        return Expectation("orders_agree", "yes" if wanted else "no", value, found == wanted, "" if found else detail)

    def _comparable(self, report: OrdersStatus) -> tuple[int, ...]:
        """Return the log indexes of a robot's orders, without those that some drone has ended by landing."""
        return tuple([order.index for order in report.obeyed if order.index not in self._ended_by_landing])

    def _addressed(self, robot: int) -> tuple[bool, ...]:
        """Return, for each command with addressees, whether it addresses this robot."""
        name = self._names[robot]
        return tuple([bool({name, group_of(name)} & {*each.to}) for each in self._scenario.commands if each.to])

    def metrics(self) -> dict[str, Any]:
        """Return the rulings, the commit time of each revocation, and when the revoked were last obeyed."""
        rulings = [row for _, row in sorted(self._rulings.items())]
        return {
            "commands_allowed": sum(row["allowed"] for row in rulings),
            "commands_denied": sum(not row["allowed"] for row in rulings),
            **({"rulings": rulings} if rulings else {}),
            "dismissed_s": {who: self._committed[index] for index, who in self._dismissals.items()},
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
                        "committed_s": self._committed[index],
                        "robot": name,
                        "order": "" if obeyed is None else f"{obeyed[2]}, entry {obeyed[1]}",
                        "obeyed_s": None if obeyed is None else obeyed[0] / self._rate,
                    }
                )
        return rows


def _described(order: Obeyed) -> str:
    """Return an order's name, with its goal or altitude."""
    if order.action in ("goto", "route") and order.points:
        x, y, *_ = order.points[-1]
        return f"{'goto' if order.action == 'goto' else 'a route to'} [{x:g}, {y:g}]"
    return f"altitude {order.altitude[0]:g} m" if order.action == "altitude" and order.altitude else order.action


def _altitude_of(obeyed: Sequence[Obeyed]) -> float | None:
    """Return the final altitude that a robot's orders ask for, m; None if they include no `altitude` or `route`."""
    if not any(order.action in ("altitude", "route") for order in obeyed):
        return None
    z = None
    for order in obeyed:  # oldest first
        if order.action == "altitude" and order.altitude is not None:
            z = order.altitude[0]
        z = next((point[2] for point in reversed(order.points) if len(point) == 3), z)
    return z


RULINGS = ("entry", "time", "operator", "order", "ruling")
COLUMNS = ("dismissed", "committed", "robot", "last order obeyed", "at", "after the commit")


def _cells(row: Mapping[str, Any]) -> tuple[str, ...]:
    """Format a row of `OrdersJudge.dismissals` for the table."""
    who = f"{row['operator']}, entry {row['entry']}"
    committed, at = f"{row['committed_s']:.2f} s", row["obeyed_s"]
    if at is None:
        return who, committed, row["robot"], "none", "never", ""
    return who, committed, row["robot"], row["order"], f"{at:.2f} s", f"{at - row['committed_s']:+.2f} s"


def _ruling_cells(row: Mapping[str, Any]) -> tuple[str, ...]:
    ruling = "allowed" if row["allowed"] else f"denied: {row['why']}"
    return str(row["entry"]), f"{row['time_s']:.2f} s", row["operator"], row["order"], ruling


def sheets(metrics: Mapping[str, Any]) -> Iterator[Sheet]:
    """Yield the tables of rulings and of revocations, if there were any."""
    if metrics.get("rulings"):
        yield Sheet("Orders", RULINGS, tuple([_ruling_cells(row) for row in metrics["rulings"]]))
    if metrics.get("dismissals"):
        yield Sheet("Dismissals", COLUMNS, tuple([_cells(row) for row in metrics["dismissals"]]))
