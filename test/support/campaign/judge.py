"""Judges a run by ground truth: every guarantee at all times, and that work resumes when the faults have ended."""

from __future__ import annotations

import math
import re
from collections import deque
from collections.abc import Iterable, Iterator
from typing import Any

import numpy as np
import shapely
from pose_alarms import is_pose_alarm

from campaign.closures import ClosureJudge
from campaign.draft import SURVEY
from campaign.findings import JAM, OUTSIDE, Finding
from swarm_consensus.evaluation.assumptions import AssumptionJudge
from swarm_consensus.evaluation.judge import Expectation
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.pedestrians import PedestrianJudge
from swarm_consensus.evaluation.verdict import Verdict, collisions, judge
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.shared_log.configuration import log_config_of
from swarm_consensus.systems.shared_log.status import LogStatus
from swarm_consensus.utilities.arrays import Array

_MOVED_M = 0.3
_ARRIVED_M = 0.5  # beyond the tracking error
_BRAKING_S = 2.5  # for a halt to arrive, and a rover to stop
_WRONG_WAY_M = 1.0  # that a robot may move against a lane, as when it backs off another
TRAFFIC = {Reason.BLOCKED, Reason.WAITING, Reason.GIVING_WAY}


def with_guarantees(world: dict[str, Any]) -> dict[str, Any]:
    """Return a world that expects each guarantee that the product gives with its settings."""
    control = world.get("control", {})
    is_separated_by_radio = control.get("separation", "radio") == "radio"
    keeps_links = is_separated_by_radio and control.get("redundancy", 1) and not world["radio"].get("access_points_m")
    expect = {"contacts": 0, "inside_fence": True, "links_kept": True}
    if is_separated_by_radio:
        expect["one_side_moves"] = True
    if keeps_links:
        expect["connected"] = True
    if "agreement" in world:
        expect["one_log"] = True
    return world | {"expect": expect | world.get("expect", {})}


def _log_reports(statuses: Iterable[Status | None]) -> list[LogStatus]:
    return [report for status in statuses if status for report in status.reports if isinstance(report, LogStatus)]


class GroundTruthJudge:
    """Observes an engine from its first tick. `Script` explains the other parameters."""

    def __init__(
        self, engine: Engine, calm_s: float, settle_s: float, duties: tuple[str, ...], history_s: float = math.inf
    ) -> None:
        self._engine = engine
        self._calm_s = calm_s
        self._settle_s = settle_s
        self._duties = duties
        self._scenario = engine.scenario
        self._monitor = Monitor(engine.scenario, engine.robots, engine.world.substeps)
        self._closures = ClosureJudge(engine.scenario, engine.robots)
        kept = None if math.isinf(history_s) else math.ceil(history_s * engine.scenario.control.rate_hz)
        self._records: deque[TickRecord] = deque(maxlen=kept)
        self._false_alarms: list[Finding] = []  # of the pose monitor; no case falsifies a pose beyond its bounds
        self._counts_at_calm: dict[str, int] = {}
        engine.observers += [self._monitor, self]

    def record(self, record: TickRecord) -> None:
        self._records.append(record)
        self._closures.look(record)
        if not self._false_alarms and not self._engine.world.contacts:  # a robot that touches something may stall
            alarms = [status.text for status in record.status if is_pose_alarm(status)]
            self._false_alarms = [Finding("false_alarm", f"at {record.time:.1f} s: {text}") for text in alarms]

    def observe(self, path: Array) -> None:
        if not self._counts_at_calm and self._engine.time >= self._calm_s:
            self._counts_at_calm = self._counts(self._verdict())

    def findings(self) -> tuple[list[Finding], list[Finding]]:
        """Return the violations so far, which are final, and the work that has not resumed yet."""
        verdict = self._verdict()
        breaches = "".join(f"; broken assumption {each}" for each in verdict.breaches)
        unmet = [
            Finding(each.name, f"{each.value}; {each.detail}{breaches}")
            for each in verdict.expectations
            if not each.held and each.name != "contacts" and not self._is_excused(each)
        ]
        unmet += self._contacts(breaches)
        violations = [each for each in unmet if not each.is_eventual]
        violations += [*self._ignored_halts(), *self._wrong_ways(verdict), *self._closures.findings]
        violations += self._false_alarms
        if math.isinf(self._calm_s):
            return violations, []
        pending = [each for each in unmet if each.is_eventual]
        return violations, self._with_cause([*pending, *self._stalled(verdict), *self._standing()], verdict)

    def _contacts(self, breaches: str) -> Iterator[Finding]:
        """Only a breach of a duty that concerns the two bodies at that time excuses a contact."""
        (assumptions,) = [each for each in self._monitor.judges if isinstance(each, AssumptionJudge)]
        for contact in collisions(self._monitor, self._engine.world.contacts):
            causes = [str(each) for each in assumptions.causes_of(contact) if each.assumption in self._duties]
            text = f"{contact.first} and {contact.second} at {contact.time:.2f} s"
            yield Finding(OUTSIDE, f"{text}; {causes[0]}") if causes else Finding("contacts", text + breaches)

    def _with_cause(self, pending: list[Finding], verdict: Verdict) -> list[Finding]:
        """Count the pending work as a jam if the state of the world is one in which it need not resume."""
        if any(note.startswith(f"task {SURVEY} has failed") and "gap" in note for note in verdict.notes):
            pending = [Finding(JAM, f"the survey has failed with a gap; {each}") for each in pending]
        if self._monitor.series.parts.last > 1:  # of the true radio graph: work resumes only if the network allows it
            pending = [Finding(JAM, f"robots are out of radio range; {each}") for each in pending]
        elif self._has_lost_voters():
            pending = [Finding(JAM, f"the log waits for an operator; {each}") for each in pending]
        elif self._awaits_retired_member():
            pending = [Finding(JAM, f"the fleet waits for an operator; {each}") for each in pending]
        return pending

    def _awaits_retired_member(self) -> bool:
        """By S13, a member that is retired and goes off unheard still counts. The robots must then name the repair."""
        names = [robot.name for robot in self._engine.robots]
        unheard = {
            each.robot for each in self._scenario.notices if self._has_left_in_partition(names.index(each.robot))
        }
        statuses = [status for status in self._records[-1].status if status is not None]
        return bool(statuses) and all(
            status.reason is Reason.NO_QUORUM and set(status.awaited) <= unheard and "away --force" in status.text
            for status in statuses
        )

    def _last_alive(self, robot: int) -> float:
        return max((each.time for each in self._records if each.alive[robot]), default=0.0)

    def _has_left_in_partition(self, robot: int) -> bool:
        return any(each.from_s < self._last_alive(robot) < each.until_s for each in self._scenario.radio.partitions)

    def _has_lost_voters(self) -> bool:
        """No log survives by itself if half its voters lack it or are gone. The robots must then name the repair.

        One blank disk is enough for that beside a voter that had not received the log yet, or was retired without a
        leader. Votes move, so any robot may be a voter.
        """
        scenario, log = self._scenario, log_config_of(self._scenario)
        blank = [fault for fault in scenario.faults if fault.new_computer]
        if log is None or not blank:
            return False
        before = [record for record in self._records if record.time < blank[0].crash_s]
        lacking = {each.robot for each in (*blank, *scenario.notices)} | {
            robot.name
            for index, robot in enumerate(self._engine.robots)
            if not any(report.commit for report in _log_reports(record.status[index] for record in before))
        }
        waits = [report.waits for report in _log_reports(self._records[-1].status)]
        named = {robot.name for robot in self._engine.robots} & set(re.findall(r"\w+", " ".join(waits)))
        has_repair = bool(waits) and all("away --force" in text for text in waits)
        return has_repair and named <= lacking and 2 * len(lacking) >= len(log.voters)

    def _verdict(self) -> Verdict:
        return judge(self._monitor, self._engine.world.contacts, 0, {})

    def _is_excused(self, unmet: Expectation) -> bool:
        if unmet.name == "connected":
            return self._is_split_excused()
        return unmet.name == "pedestrian_contacts" and self._are_touches_excused()

    def _are_touches_excused(self) -> bool:
        """By A10, people keep away from a drone while its autopilot takes off or lands."""
        (people,) = [each for each in self._monitor.judges if isinstance(each, PedestrianJudge)]
        return self._scenario.sortie is not None and all(
            touch.robot in next(each for each in reversed(self._records) if each.time < touch.time).may_land
            for touch in people.touches
            if touch.at_fault
        )

    def _is_split_excused(self) -> bool:
        """S1 holds until a robot is without power, or has been silent for so long that its links are released."""
        split = self._monitor.split
        return any(
            status is None or status.lost
            for record in self._records
            if split is None or record.time <= split.time
            for status in record.status
        )

    def _ignored_halts(self) -> Iterator[Finding]:
        """A rover that receives a halt stands until `resume`. An order to go down may commit later, and lift it.

        It holds its estimated position, so its body may follow the position error from one bound to the other.
        """
        commands = self._scenario.commands
        if any(each.order in ("home", "land") for each in commands):
            return
        for halt in [each.at_s for each in commands if each.order == "halt"]:
            end = min([each.at_s for each in commands if each.order == "resume"], default=math.inf)
            around = [each for each in self._records if abs(each.time - halt) <= 1.0]
            for index, robot in enumerate(self._engine.robots):
                if robot.model.dims == 2 and all(each.alive[index] for each in around):
                    moved = self._travel(index, halt + _BRAKING_S, end)
                    if moved > _MOVED_M + 2.0 * robot.model.localisation[0]:
                        yield Finding("ignored_halt", f"{robot.name} moves {moved:.2f} m after the halt at {halt} s")

    def _wrong_ways(self, verdict: Verdict) -> Iterator[Finding]:
        """Only a user's commands may drive a robot against a lane."""
        back = verdict.metrics["zones"]["wrong_way_m"] if self._scenario.zones else 0.0
        if back > _WRONG_WAY_M and not self._scenario.external.takeover:
            yield Finding("wrong_way", f"a robot moves {back} m against a lane")

    def _travel(self, robot: int, begin: float, end: float = math.inf) -> float:
        """Return how far a robot gets from where it is at `begin`, m. Being carried does not count."""
        records = [each for each in self._records if begin <= each.time <= end]
        path = np.array([each.truth.position[robot] for each in records])
        for index in [index for index, each in enumerate(records) if index and robot in each.carried]:
            path[index:] -= path[index] - path[index - 1]
        return float(np.linalg.norm(path - path[0], axis=1).max()) if len(path) else 0.0

    def _counts(self, verdict: Verdict) -> dict[str, int]:
        """Return the counters that must keep growing."""
        log = self._scenario.agreement
        growing = {"log_commits": log and log.report_s, "jobs_done": log and log.jobs}
        return {"ticks": self._engine.tick} | {name: verdict.metrics[name] for name in growing if growing[name]}

    def _stalled(self, verdict: Verdict) -> Iterator[Finding]:
        for name, count in self._counts(verdict).items():
            if count <= self._counts_at_calm.get(name, count):
                yield Finding(name, f"it stays at {count} after the faults have ended")

    def _standing(self) -> Iterator[Finding]:
        """Each running robot must move again, unless the world gives it a reason to stand."""
        for index, status in enumerate(self._records[-1].status):
            if status is None or self._has_resumed(index) or self._may_rest(index, status):
                continue
            is_in_traffic = status.reason in TRAFFIC or (status.reason is Reason.NONE and status.active)
            text = f"{self._engine.robots[index].name} stands ({status.reason.value}): {status.text}, {status.active}"
            yield Finding(JAM if is_in_traffic else "standstill", text)

    def _has_resumed(self, index: int) -> bool:
        return self._travel(index, self._calm_s + self._settle_s) > _MOVED_M

    def _may_rest(self, index: int, status: Status) -> bool:
        """A status alone excuses nothing: the world must contain its cause."""
        scenario, robot = self._scenario, self._engine.robots[index]
        route = scenario.mission.routes_m.get(robot.name)
        is_short = route and math.dist(route[0][:2], route[-1][:2]) < 2.0 * _MOVED_M
        if is_short and status.reason in (Reason.NONE, Reason.ARRIVED):
            return True  # it shuttles between points that are too close together to show that it moves
        orders = {each.order for each in scenario.commands}
        is_ordered_down = bool(orders & {"home", "land", "disarm"})
        has_autopilot = robot.model.dims == 3 and scenario.sortie is not None
        retired = {each.robot for each in scenario.notices}
        reasons = {
            Reason.ARRIVED: "goto" in orders or self._can_have_arrived(index),
            Reason.UNREACHABLE: scenario.mission.behaviour == "explore",
            Reason.FINISHED: has_autopilot,
            Reason.LOW_BATTERY: has_autopilot or (robot.model.dims == 3 and scenario.battery is not None),
            Reason.ORDERED_DOWN: is_ordered_down,
            Reason.DISARMED: is_ordered_down or (has_autopilot and self._was_grounded(index)),
            Reason.LEFT: robot.name in retired,
            Reason.WAITING_FOR_ROBOT: status.detail in retired and self._is_parked(index),
            Reason.NO_CLEARANCE: status.detail in retired and self._has_restarted_beside(index, status.detail),
        }
        return reasons.get(status.reason, is_ordered_down and status.state is LifeState.LANDED)

    def _is_parked(self, index: int) -> bool:
        """Beside a parking area, a robot waits until a person declares a retired one away."""
        place = shapely.Point(self._records[-1].truth.position[index][:2])
        sizes = [robot.model.radius + robot.model.reach + robot.model.uncertainty for robot in self._engine.robots]
        return any(
            shapely.Polygon(area).distance(place) < sizes[index] + max(sizes) for area in self._scenario.parking_m
        )

    def _has_restarted_beside(self, index: int, retired: str) -> bool:
        """A robot that has left during a partition may be anywhere within its lease, and no start there is safe."""
        scenario, names = self._scenario, [robot.name for robot in self._engine.robots]
        other = names.index(retired)
        left = self._last_alive(other)
        places = self._records[-1].truth.position
        return (
            self._has_left_in_partition(other)
            and any(each.robot == names[index] and (each.restart_s or 0.0) > left for each in scenario.faults)
            and math.dist(places[index], places[other]) < self._engine.robots[other].speed * self._settle_s
        )

    def _was_grounded(self, index: int) -> bool:
        """A halt, a restart or a lost radio contact can end a flight, and by S10 only a new order starts another."""
        statuses = [record.status[index] for record in self._records]
        was_interrupted = any(each is None or each.lost or each.reason is Reason.HALTED for each in statuses)
        return was_interrupted or any(
            fault.robot == self._engine.robots[index].name for fault in self._scenario.sortie.faults
        )

    def _can_have_arrived(self, index: int) -> bool:
        """A robot with its own goal must be there, and a route that repeats has no end."""
        mission, robot = self._scenario.mission, self._engine.robots[index]
        if robot.name in mission.goals_m:
            place = self._records[-1].truth.position[index]
            return math.dist(mission.goals_m[robot.name][:2], place[:2]) <= _ARRIVED_M + robot.model.reach
        return not (mission.repeat and len(mission.routes_m.get(robot.name, ())) > 1)
