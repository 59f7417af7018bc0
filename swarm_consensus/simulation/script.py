"""What people do to the robots during a run, as the world file scripts it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Literal

from swarm_consensus.network.frame import FrameError, decode
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.admission.notices import VALID_S, NoticeOutcome, Word, notice_id, replies
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Fault, NoticeSpec, Scenario
from swarm_consensus.scenario.identities import simulated_notice
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import is_listed, robot_names
from swarm_consensus.scenario.world import stop_of
from swarm_consensus.simulation.device import Device, Now

_CLEAR = 10.0  # m, between the depot and anything that could touch or scan it


@dataclass(frozen=True, slots=True)
class ScriptedAction:
    """One step of the script. The engine has a method for each."""

    robot: int  # robot index
    what: Literal["crash", "shut_down", "carry", "join", "restart"]
    place: Sequence[float] | None = None  # carry: [x, y], m; None: off the site
    heading: float = 0.0  # carry: rad
    new_computer: bool = False  # restart
    new_battery: bool = False  # restart


def script_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> dict[int, list[ScriptedAction]]:
    """Return the actions by tick, for robots that join late and for the faults."""
    index, rate = {robot.name: row for row, robot in enumerate(robots)}, scenario.control.rate_hz
    timed = [each for row, robot in enumerate(robots) if round(robot.joins * rate) for each in _joining(row, robot)]
    for fault in sorted(scenario.power_faults, key=stop_of):  # so a restart precedes the next stop in the same tick
        if fault.robot in index:  # robots and computers have separate scripts
            timed += _fault(fault, index[fault.robot], robots[index[fault.robot]])
    script: dict[int, list[ScriptedAction]] = defaultdict(list)
    for time, action in timed:
        script[round(time * rate)].append(action)
    return dict(script)


def _joining(row: int, robot: PlacedRobot) -> Iterator[tuple[float, ScriptedAction]]:
    yield 0.0, ScriptedAction(row, "crash")
    if robot.added:
        yield 0.0, ScriptedAction(row, "carry")
        yield robot.joins, ScriptedAction(row, "carry", robot.position.tolist(), robot.heading)
    yield robot.joins, ScriptedAction(row, "join")


def _fault(fault: Fault, row: int, robot: PlacedRobot) -> Iterator[tuple[float, ScriptedAction]]:
    yield stop_of(fault), ScriptedAction(row, "crash" if fault.shutdown_s is None else "shut_down")
    place = fault.position_m
    if fault.removed_s is not None:
        yield fault.removed_s, ScriptedAction(row, "carry")
        place = place or robot.position.tolist()
    placed = fault.restart_s if fault.placed_s is None else fault.placed_s
    if place is not None and placed is not None:
        yield (
            placed,
            ScriptedAction(row, "carry", place, robot.heading if fault.heading_rad is None else fault.heading_rad),
        )
    if fault.restart_s is not None:
        yield (
            fault.restart_s,
            ScriptedAction(row, "restart", new_computer=fault.new_computer, new_battery=fault.new_battery),
        )


def depot_of(scenario: Scenario, robots: Sequence[PlacedRobot], robot: int) -> tuple[float, float]:
    """Return where the physics keeps a robot that is off the site: east of everything, beyond all scanners, m."""
    corners = [*fence_corners(scenario.bounds_m).tolist()]
    corners += [corner for each in scenario.obstacles for corner in each.polygon_m]
    corners += [point for each in scenario.pedestrians for point in each.path_m]
    sight = max((scanner.range for each in robots for scanner in each.model.scanners), default=0.0)
    pitch = _CLEAR + 2.0 * max(each.model.radius for each in robots)
    return max(corner[0] for corner in corners) + sight + pitch, corners[0][1] + pitch * robot


@dataclass(slots=True)
class SentNotice:
    """A notice, and what became of it."""

    notice: NoticeSpec
    outcome: NoticeOutcome | None = None  # None while it is unanswered
    hearers: list[int] = field(default_factory=list)  # robot indices
    packet: bytes = b""
    signed: float = 0.0  # s


class NoticeSender(Device):
    """Repeats each notice in every tick until a robot answers it, and signs it again before it expires."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario, self._names = scenario, robot_names(scenario)
        self._open: list[SentNotice] = []
        self._answered: list[SentNotice] = []  # in this tick
        for notice in scenario.notices:
            self.send(notice)

    def send(self, notice: NoticeSpec) -> SentNotice:
        """Start to send a notice at its ``at_s``."""
        hearers = [row for row, name in enumerate(self._names) if is_listed(name, notice.heard_by or [name])]
        self._open.append(SentNotice(notice, hearers=hearers))
        return self._open[-1]

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        self._open = [sent for sent in self._open if sent.notice.until_s is None or now.time < sent.notice.until_s]
        for sent in self._open:
            if now.time < sent.notice.at_s:
                continue
            if not sent.packet or now.time - sent.signed > VALID_S / 2:
                word = Word(int(now.time), sent.notice.robot, sent.notice.word, sent.notice.force)
                sent.packet = simulated_notice(self._scenario, word)
                sent.signed = now.time
            for robot in sent.hearers:
                heard[robot].append(sent.packet)

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        for sent in self._open:
            if sent.packet:
                name = notice_id(sent.packet)
                outcomes = [got for robot in sent.hearers for asked, got in _replies(frames[robot]) if asked == name]
                sent.outcome = min(outcomes, default=None)  # one robot that has done it is enough
        self._answered = [sent for sent in self._open if sent.outcome is not None]
        self._open = [sent for sent in self._open if sent.outcome is None]

    def seen(self) -> dict[str, tuple[SentNotice, ...]]:
        return {"observations": tuple(self._answered)}


def _replies(packet: bytes | None) -> list[tuple[bytes, NoticeOutcome]]:
    with suppress(FrameError):
        return [] if packet is None else replies(decode(inside(packet)))
    return []
