"""A simulation and the ground station that receives it, advanced tick by tick without a clock."""

from __future__ import annotations

import threading
from collections.abc import Container
from typing import Any

import numpy as np

from swarm_consensus.console.actions import Action, ActionRequest
from swarm_consensus.console.background import Background
from swarm_consensus.console.journal import journal_for_page
from swarm_consensus.console.station import ConsoleStation
from swarm_consensus.errors import SwarmError
from swarm_consensus.play.interventions import GROUP, Interventions
from swarm_consensus.play.map_on_page import MapOnPage
from swarm_consensus.play.playable import playable
from swarm_consensus.play.preflight import SimulatedPreflight
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.run.disks import Disks
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of, verifier_of
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.simulation.pedestrians import Crowd
from swarm_consensus.systems.operators.station import OperatorStation, desk
from swarm_consensus.systems.shared_log import live

STATUS_PER_S = 2  # as a robot's node publishes it
_WITHOUT_GOALS = ("patrol", "coverage")  # behaviours that an order restores completely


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
        self._query: live.Call | None = None  # of a journal
        if engine.scanners is not None:
            engine.devices = (*engine.devices, MapOnPage(engine, self.background))

    def step(self) -> None:
        """Advance one control period."""
        with self._lock:
            inputs, request = self.loop.begin(), self.station.outgoing()
            reached = {i: each for i, each in enumerate(inputs) if each is not None and i not in self.engine.radio_cut}
            if request is not None:
                for each in reached.values():
                    each.frames += (request,)
            ticking = zip(self.loop.agents, inputs, strict=True)
            self.outputs = [agent.tick(each) if each else None for agent, each in ticking]
            self._measure(inputs)
            self.loop.finish(self.outputs)
            self._receive(reached)
            self._read_journal(reached)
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

    def _read_journal(self, reached: Container[int]) -> None:
        """Exchange one page of the journal that the user has asked for."""
        name, now = self.station.journal_wanted() or (self._query and self._query.robot), self.engine.time
        if not name:
            return
        try:
            if self._query is None or self._query.robot != name:
                self._query = live.call(name, self._placed, "journal", "simulated")
            query, robot = self._query, self._query.names.index(name)
            if query.asker.fault or robot not in reached:
                raise SwarmError(query.asker.fault or "no answer: it is switched off, or its radio is cut")
            question = query.asker.due(now)
            if question is not None and (page := self.loop.agents[robot].answer(question, now)) is not None:
                query.asker.take_page(page, now)
            if query.asker.done:
                self._query, self.station.journal = None, journal_for_page(query)
        except SwarmError as error:
            self._query, self.station.journal = None, {"robot": name, "wrong": str(error), "lines": []}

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
