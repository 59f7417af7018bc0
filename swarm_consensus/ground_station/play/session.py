"""A simulation and the ground station that receives it, advanced tick by tick without a clock."""

from __future__ import annotations

import threading
from collections.abc import Container, Sequence
from dataclasses import dataclass
from itertools import chain, count
from typing import Any

import numpy as np
from msgspec import structs

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.console.actions import Action, ActionRequest
from swarm_consensus.ground_station.console.background import Background
from swarm_consensus.ground_station.console.journal_reader import JournalReader
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.ground_station.play.interventions import GROUP, Interventions
from swarm_consensus.ground_station.play.radio import transmit
from swarm_consensus.ground_station.preflight.checks import CHECKS
from swarm_consensus.ground_station.preflight.meter import WINDOW_S, OdometryMeter
from swarm_consensus.ground_station.preflight.readiness import Readiness
from swarm_consensus.ground_station.preflight.scan_meter import ScanMeter
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import LARGEST, Expect, Scenario, Security
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.identities import simulated_key, swarm_of, verifier_of
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.pedestrians import Crowd
from swarm_consensus.systems.operators.public import Operator, OperatorStation, desk
from swarm_consensus.systems.shared_log.public import Agreement, call
from swarm_consensus.systems.shared_map.public import MapListener, OverheardMap

STATUS_PER_S = 2  # as a robot's node publishes it
_WITHOUT_GOALS = ("patrol", "coverage")  # behaviours that an order restores completely
_MOST_CELLS = 1_000_000
PLAYER = "player"


@dataclass(frozen=True, slots=True)
class Playable:
    """An adapted world."""

    scenario: Scenario
    operator: str  # the user's name in the log; '' if the robots cannot take orders
    problem: str = ""  # why they cannot


def playable(scenario: Scenario) -> Playable:
    """Add an administrator and, if the world lacks them, a log and keys.

    The user is a new operator, so that scripted commands and revocations do not interfere. Frames stay unauthenticated
    if they were; orders are always signed. Only expectations that no order can break are kept.
    """
    endless = structs.replace(scenario, duration_s=LARGEST, expect=Expect(contacts=0, inside_fence=True))
    taken = {*roster_names(scenario), *(each.name for each in scenario.operators)}
    name = next(each for each in chain([PLAYER], (f"{PLAYER}_{number}" for number in count(2))) if each not in taken)
    commanded = structs.replace(
        endless,
        agreement=scenario.agreement or Agreement(),
        security=scenario.security or Security("none"),
        operators=[*scenario.operators, Operator(name, "administrator")],
    )
    problems = check(commanded)
    return Playable(endless, "", problems[0]) if problems else Playable(commanded, name)


class Session:
    """A world that runs without an end, and a `ConsoleStation` in radio range of every robot whose radio is not cut.

    The station's clock is the simulated time. One thread calls `step`; any other may use the station. Call `close` at
    the end.

    Parameters
    ----------
    options
        The world, seed, number of robots and physics.
    scenario
        The result of `resolve` for the options, if the caller has it.
    background
        Receives the map that the robots discover.

    Attributes
    ----------
    outputs : list of TickOutput or None
        Of the last tick; None for a robot that is off.
    watch_only : str
        Why the robots cannot take orders; '' if they can.
    pace_notice : str
        The caller's addition to the notice on the page.
    """

    def __init__(
        self, options: Options, scenario: Scenario | None = None, background: Background | None = None
    ) -> None:
        world = playable(scenario or resolve(options))
        self.watch_only = world.problem and f"Watch only: orders need a replicated log, but {world.problem}."
        self.pace_notice = ""
        self.engine = engine = make_engine(options, world.scenario)
        self.disks, self.background = Disks(), background or Background()
        self.loop = TickLoop(engine, disks=self.disks)
        self.outputs: list[TickOutput | None] = [None] * len(engine.robots)
        self._placed = placed = as_placed(engine.scenario, engine.robots)
        self._lock = threading.Lock()  # held during a tick
        self.interventions = Interventions(engine, self._lock)
        self.station = ConsoleStation(
            placed, engine.robots, _side(placed, world.operator), world.operator, lambda: engine.time
        )
        self.station.actions = self.interventions.actions()
        if world.operator and placed.mission.behaviour in _WITHOUT_GOALS:
            self.station.actions.append(Action("back_to_mission", "Back to mission", GROUP, self._back_to_mission))
        self.station.extras = self._scenery
        self._crowd = Crowd(placed.pedestrians) if placed.pedestrians else None
        self._preflights = [SimulatedPreflight(agent, 0.0) for agent in self.loop.agents]
        self._reader = JournalReader(self.station, lambda robot: call(robot, placed, "journal", "simulated"))
        if engine.scanners is not None:
            engine.devices = (*engine.devices, MapOnPage(engine, self.background))

    def step(self) -> None:
        """Advance one control period."""
        with self._lock:
            inputs = self.loop.begin()
            reached = {i: each for i, each in enumerate(inputs) if each is not None and i not in self.engine.radio_cut}
            for page in transmit(self.station.outgoing(), self.loop.agents, reached, self.engine.time):
                self.station.take_packet(page)
            ticking = zip(self.loop.agents, inputs, strict=True)
            self.outputs = [agent.tick(each) if each else None for agent, each in ticking]
            self._measure(inputs)
            self.loop.finish(self.outputs)
            self._receive(reached)
            self._answer(reached)
            self.interventions.update()
            notices = (self.watch_only, self.pace_notice, self.interventions.notice())
            self.station.notice = " ".join(filter(None, notices))

    def advance(self, seconds: float) -> None:
        """Advance a simulated time."""
        for _ in range(round(seconds * self._placed.control.rate_hz)):
            self.step()

    def close(self) -> None:
        """Release the physics engine."""
        self.engine.world.close()

    def _back_to_mission(self, _: ActionRequest) -> str:
        behaviour = self._placed.mission.behaviour
        if refusal := self.station.give(["behaviour", behaviour], []):
            raise SwarmError(refusal)
        return f"Ordered the behaviour {behaviour} for all robots."

    def _measure(self, inputs: tuple[TickInput | None, ...]) -> None:
        now = self.engine.time
        for robot, (agent, given) in enumerate(zip(self.loop.agents, inputs, strict=True)):
            if agent is not self._preflights[robot].agent:
                self._preflights[robot] = SimulatedPreflight(agent, now)
            if given is not None:
                self._preflights[robot].take(given, now)

    def _receive(self, reached: Container[int]) -> None:
        engine, station = self.engine, self.station
        reports = engine.tick % (self._placed.control.rate_hz // STATUS_PER_S) == 0
        for robot, preflight in enumerate(self._preflights):
            name, output = engine.robots[robot].name, self.outputs[robot]
            checks = preflight.results(engine.time) if reports else []  # also ends the meters' old windows
            if output is None or robot not in reached:
                continue
            if output.frame:
                station.take_packet(output.frame)
            if reports and output.status is not None:
                station.take_status(name, output.status)
                station.take_preflight(name, checks)

    def _answer(self, reached: Container[int]) -> None:
        """Exchange one page of a journal."""
        now = self.engine.time
        if (due := self._reader.due(now)) and (robot := due[0].names.index(due[0].robot)) in reached:
            self._reader.take_page(self.loop.agents[robot].answer(due[1], now) or b"", now)

    def _scenery(self) -> dict[str, Any]:
        """Return what the page draws from the ground truth."""
        now, people = self.engine.time, []
        if self._crowd is not None:
            discs = np.column_stack((self._crowd.at(now), self._crowd.radius))
            people = discs[np.isfinite(discs[:, 0])].round(2).tolist()
        return {"time": round(now, 2), "people": people, "obstacles": self.interventions.obstacles()}


def _side(scenario: Scenario, operator: str) -> OperatorStation:
    if operator:
        return desk(scenario, operator, (), "simulated")
    swarm = swarm_of(scenario)
    return OperatorStation(simulated_key(swarm, "stranger", "console"), swarm, verifier_of(scenario), None)


class MapOnPage(Device):
    """Merges the tiles in the robots' frames, and shows the result once per second. It must be the last device."""

    def __init__(self, engine: Engine, background: Background) -> None:
        scenario = engine.scenario
        self._engine, self._background, self._rate = engine, background, scenario.control.rate_hz
        self._listener = next(each for each in engine.devices if isinstance(each, MapListener))
        self._map = OverheardMap(scenario, len(engine.robots))

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        notes = self._listener.seen()["observations"]
        self._map.take(each for each in notes if each.robot not in self._engine.radio_cut)
        if now.tick % self._rate == 0 and (grid := self._map.changed_grid(_MOST_CELLS)):
            self._background.show(grid)


class SimulatedPreflight:
    """Measures the sensors of one robot, from its start at the time `now`, s.

    The checks of keys, clock, topics, radio and disk concern a real computer and are left out.
    """

    def __init__(self, agent: Agent, now: float) -> None:
        config = agent.config
        self.agent = agent
        self._ready = now + WINDOW_S
        self._odometry = OdometryMeter(config.roster[config.index].speed)
        body = config.vehicle.radius, config.vehicle.footprint
        self._scanners = [ScanMeter(model, *body) for model in config.vehicle.scanners]
        self._last = TickInput(0, None, ())

    def take(self, given: TickInput, now: float) -> None:
        self._last, config = given, self.agent.config
        if given.odometry is not None:
            self._odometry.take(now, now, given.odometry.position.tolist())
        for scan in given.scans:
            meter = self._scanners[scan.scanner]
            meter.arrived(now, scan.time)
            meter.take(now, scan, config.vehicle.scanners[scan.scanner].position)

    def results(self, now: float) -> list[tuple[bool, str]]:
        """Return whether each check passes, and its name or problem; none until enough has been measured."""
        last, config = self._last, self.agent.config
        measured = Readiness(
            robot="",
            version="",
            text="",
            world="",
            odometer=self._odometry.measured(now),
            blind=self.agent.blind,
            charge=last.charge,
            vehicle=last.away,
            scanners=tuple([meter.measured(now) for meter in self._scanners]),
        )
        applies = {"odometry": True, "scanner": self._scanners, "vehicle": last.vehicle, "battery": last.charge}
        results = []
        for name in [name for name, given in applies.items() if given and now >= self._ready]:
            problems = [(not each.red, f"{name}: {each.text}") for each in CHECKS[name](measured, config)]
            results += problems or [(True, name)]
        return results
