"""Random sorties from power-on to landing, with their referee and mutants.

See ``bench/campaigns/sorties.py``.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Callable
from itertools import combinations
from typing import Any

import numpy as np
import yaml

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import LifeState, TickInput, TickOutput
from swarm_consensus.robot.presets import presets
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord

DEADLINE_S = 180.0  # after the last order; covers the longest fault, land_after_s, the landing fallback and the descent
SIGNED = 0.1  # fraction of flights whose orders go through the Raft log, which triples the simulation time
IN_TRANSIT_S = 1.0  # latency from an order to the autopilot
GIVE_WAY_S = 5.0  # time that a drone needs to leave a landing column
FAULTS = ("low_battery", "gnss_glitch", "gnss_loss", "pilot_takeover", "driver_restart", "autopilot_restart")
_CANNOT_MOVE = {Reason.HALTED, Reason.ORDERS_UNKNOWN, Reason.NO_QUORUM, Reason.STALE_NEIGHBOUR}
Orders = list[tuple[float, str, list[str]]]  # time, order, robots


def draw(seed: int) -> tuple[dict[str, Any], Orders]:
    """Return a world file's content, and the orders that are given in it."""
    rng = np.random.default_rng([43, seed])
    count, plain = int(rng.choice([2, 3, 3, 4])), rng.random() < 0.3
    names = [f"c_{i + 1}" for i in range(count)]
    autopilot = str(rng.choice(["ardupilot", "px4"]))
    preset = "copter_450" if autopilot == "ardupilot" else "px4_quad"
    model = presets()[preset]
    spacing = 2.0 * (model.radius + model.reach) + rng.uniform(0.0, 3.0) + (12.0 if plain else 4.5)
    pads = [[spacing * (i % 2), spacing * (i // 2)] for i in range(count)]
    goals = [[*rng.uniform(-6.0, spacing + 6.0, 2), rng.uniform(4.0, 10.0)] for _ in names]
    if rng.random() < 0.4:  # above another drone, or above its take-off point
        goals[0][:2] = (goals if rng.random() < 0.7 else pads)[1][:2]
    vehicle = {"kind": "multirotor", "like": preset}
    sortie: dict[str, Any] = {"autopilot": autopilot, "boot_s": rng.uniform(1.0, 6.0), "faults": []}
    sortie["wind_m_s"] = rng.uniform(-3.0, 3.0, 2).tolist()
    if plain:
        vehicle["localisation_m"] = [2.5, max(0.7, model.localisation[1])]
        sortie |= {"gnss_error_m": [1.0, 2.5], "barometer_drift_m": 0.5, "placement_error_m": 2.0}
    elif rng.random() < 0.1:  # some are too far from their start
        sortie["placement_error_m"] = 1.2
    end = rng.uniform(8.0, 40.0)
    orders: Orders = [(rng.uniform(0.5, 5.0), "arm", names)] if rng.random() < 0.95 else []
    # an `arm` during the boot is cancelled, so the operator repeats it
    orders += [(sortie["boot_s"] + 2.5, "arm", names) for time, _, _ in orders if time < sortie["boot_s"] + 2.5]
    for order in rng.choice(["halt", "resume", "land", "home", "home", "arm"], rng.integers(3)).tolist():
        some = names if rng.random() < 0.6 else [str(rng.choice(names))]
        orders.append((rng.uniform(5.0, end), order, some))
    if rng.random() < 0.15:  # a second sortie
        orders += [(end, "home", names), (end + 30.0, "arm", names)]
        end += rng.uniform(32.0, 50.0)
    orders = [*sorted(orders), (end + 1.0, "disarm", names)]
    world = {
        "file_version": 1,
        "name": f"sortie_{seed}",
        "bounds_m": [[-60, -60], [70, 70]],
        "altitude_m": [1.5, 14.0],
        "radio": {"range_m": 150, "loss": rng.choice([0.0, 0.1, 0.3]), "partitions": []},
        "control": {"margin_m": 0.2, "land_after_s": 20},
        "vehicles": {"copter": vehicle},
        "robots": [
            {"name": name, "vehicle": "copter", "position_m": [*pad, rng.uniform(4.0, 6.0)]}
            for name, pad in zip(names, pads, strict=True)
        ],
        "mission": {"behaviour": "go_to", "goals_m": dict(zip(names, goals, strict=True))},
        "armed": False,
        "sortie": sortie,
        "faults": [],
        "duration_s": end + 1.0 + DEADLINE_S,
    }
    least = 2.0 * (model.radius + model.reach + vehicle.get("localisation_m", model.localisation)[0])
    if any(
        math.dist(one[:2], other[:2]) < least and abs(one[2] - other[2]) > 0.05 for one, other in combinations(goals, 2)
    ):
        world["control"]["stacked_flight"] = True
    for name in rng.choice(names, rng.choice([1, 1, 2]), replace=False).tolist():
        _add_fault(world, name, rng.uniform(0.5, end + 12.0), rng)
    if rng.random() < SIGNED:
        world |= {
            "operators": [{"name": "ada", "role": "administrator"}],
            "security": {"seal": "none"},
            "agreement": {},
        }
        world["commands"] = [
            {"at_s": time, "operator": "ada", "order": order, "heard_by": names, "to": robots}
            for time, order, robots in orders
        ]
    return world, orders


def _add_fault(world: dict[str, Any], name: str, time: float, rng: np.random.Generator) -> None:
    kind, until = str(rng.choice([*FAULTS, "node_restart", "radio"])), time + rng.uniform(1.0, 15.0)
    fault: dict[str, Any] = {"robot": name, "kind": kind, "at_s": time, "until_s": until}
    if kind == "node_restart":
        world["faults"].append({"robot": name, "crash_s": time, "restart_s": until})
        return
    if kind == "radio":
        until = until if rng.random() < 0.5 else world["duration_s"]
        world["radio"]["partitions"].append({"from_s": time, "until_s": until, "groups": [[name]]})
        return
    if kind == "low_battery":
        fault |= {"charge": rng.uniform(0.15, 0.3), "failsafe": rng.random() < 0.5}
        del fault["until_s"]
    elif kind == "gnss_glitch":
        turn, size = rng.uniform(0.0, 2.0 * math.pi), rng.uniform(5.0, 10.0)  # a smaller one may go undetected
        fault["offset_m"] = [size * math.cos(turn), size * math.sin(turn)]
    elif kind == "pilot_takeover":
        fault |= {"velocity_m_s": [*rng.uniform(-0.7, 0.7, 2), 0.0], "lands": rng.random() < 0.4}
    world["sortie"]["faults"].append(fault)


class Referee:
    """A simulation observer that issues local orders and evaluates one flight."""

    def __init__(self, simulation: Engine, orders: Orders, agents: dict[str, Agent], log: bool) -> None:
        self._simulation, self._orders, self._agents, self._log = simulation, orders, agents, log
        self._names = [robot.name for robot in simulation.robots]
        self._given = dict.fromkeys(self._names, 0)  # orders that each node has received
        self._running = dict.fromkeys(self._names, False)
        self._started = dict.fromkeys(self._names, -math.inf)  # s, time of the last motor start
        self._immobile = dict.fromkeys(self._names, -math.inf)  # s, when it was last unable to give way
        self._free = dict.fromkeys(self._names, False)  # a pilot or a failsafe has control
        self._said: dict[str, str] = {}
        self._contacts = 0
        self._quiet = 0  # ticks for which all motors have been off since the last order
        self.failures: set[str] = set()
        self.starts = 0
        self._path: list[np.ndarray] = []

    @property
    def positions(self) -> np.ndarray:
        """The true positions at each tick, (ticks, drones, 3) m."""
        return np.array(self._path)

    def observe(self, path: np.ndarray) -> None:
        """Classify new contacts."""
        contacts = self._simulation.world.contacts
        for contact in contacts[self._contacts :]:
            pair = (contact.first, contact.second)
            excused = any(
                self._free.get(one) and self._immobile.get(other, math.inf) > contact.time - GIVE_WAY_S
                for one, other in (pair, pair[::-1])
            )
            self.failures.add("excused" if excused else "contact")
            if self._log:
                print(contact, "(excused)" * excused)
        self._contacts = len(contacts)

    def record(self, record: TickRecord) -> None:
        self._path.append(record.truth.position)
        for row, name in enumerate(self._names):
            autopilot, status = record.autopilots[row], record.status[row]
            if autopilot.armed and not self._running[name]:
                self._judge_start(name, record.time)
            self._running[name] = autopilot.armed
            state = None if status is None else status.state
            ordered = state is LifeState.LANDING and not autopilot.failsafe
            ours = autopilot.mode in ("GUIDED", "OFFBOARD") and not autopilot.failsafe
            self._free[name] = autopilot.armed and not ours and not ordered
            if (
                not ours
                or not autopilot.airborne
                or state in (None, LifeState.FAILSAFE)
                or status.reason in _CANNOT_MOVE
            ):
                self._immobile[name] = record.time
            if status is not None and not self._simulation.scenario.operators:
                self._give(name, record.time)
            if self._log and status is not None:
                self._print(name, record, row)
        at, last, _ = self._orders[-1]
        is_over = record.time > at and last != "arm" and not any(self._running.values())
        self._quiet = self._quiet + 1 if is_over else 0
        if self._quiet > 4 * self._simulation.scenario.control.rate_hz:
            self._simulation.last_tick = record.tick

    def _give(self, name: str, time: float) -> None:
        """Deliver due orders as service calls. Orders for a node that is down wait until it restarts."""
        for at, order, robots in self._orders[self._given[name] :]:
            if at > time:
                return
            self._given[name] += 1
            if name in robots:
                self._agents[name].order(order)

    def _judge_start(self, name: str, time: float) -> None:
        arming = [
            (at, order)
            for at, order, robots in self._orders
            if name in robots and ((order == "arm" and at <= time) or (order == "disarm" and at <= time - IN_TRANSIT_S))
        ]
        # The log may deliver any order late, including a `disarm`.
        signed = bool(self._simulation.scenario.operators)
        arming = [each for each in arming if each[1] == "arm"] if signed else arming
        if not arming or arming[-1][1] != "arm" or arming[-1][0] < self._started[name]:
            self.failures.add("unordered")
        self._started[name] = time
        self.starts += 1

    def _print(self, name: str, record: TickRecord, row: int) -> None:
        status = record.status[row]
        said = f"{status.state.value} [{status.armed}] {status.errand or status.mode} ({record.autopilots[row].mode})"
        if self._said.get(name) != re.sub(r"[\d.]+ m", "", said):
            self._said[name] = re.sub(r"[\d.]+ m", "", said)
            print(f"{record.time:6.2f} {name} {said} at {record.truth.position[row].round(1)} {status.active}")

    def finish(self) -> set[str]:
        """Return the names of the failed checks."""
        return self.failures | ({"airborne"} if any(self._running.values()) else set())


class ArmsAtBoot(Agent):
    """Reports ``armed`` until it has passed its start check, as version 0.2.0 does."""

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        output = super().tick(tick_input, report=report)
        if not self.parts.admission.started:
            output.status.armed = "armed"
        return output


class StaysAlone(Agent):
    """Neither descends nor hands over to the autopilot without a link or a quorum, as in version 0.2.0."""

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        """Keep the driver from landing."""
        output = super().tick(tick_input, report=report)
        if (
            output.status.state is LifeState.LANDING
            and self._is_alone()
            and tick_input.vehicle.state is LifeState.IN_SWARM
        ):
            output.status.armed = "disarming"
        return output

    def _is_alone(self) -> bool:
        return self.parts.shield.cut_off is not None or not self.parts.neighbours.links.maintained


class IgnoresColumns(Agent):
    """Lands in place and never leaves another drone's landing column, as in version 0.2.0."""

    def act(self, *, report: bool = True) -> TickOutput:
        self.parts.intents.urgent = None
        return super().act(report=report)


class Released(ArmsAtBoot, StaysAlone, IgnoresColumns):
    """All three defects of version 0.2.0."""


MUTANTS: dict[str, Callable[..., Agent]] = {
    "arms_at_boot": ArmsAtBoot,
    "stays_alone": StaysAlone,
    "ignores_columns": IgnoresColumns,
    "released": Released,
}


def fly(world: dict[str, Any], orders: Orders, seed: int = 0, mutant: str = "", log: bool = False) -> Referee:
    """Fly one world, and return its referee."""
    scenario = parse(yaml.safe_dump(_plain(world)), world["name"])
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(scenario, place_rng)
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), run_rng)
    agents: dict[str, Agent] = {}
    disks: dict[int, MemoryDisk] = defaultdict(MemoryDisk)

    def make(config: AgentConfig, **parts: Any) -> Agent:
        agent = MUTANTS.get(mutant, Agent)(config, **({"disk": disks[config.index]} | parts))
        agents[config.names[config.index]] = agent
        return agent

    referee = Referee(simulation, orders, agents, log)
    simulation.observers.append(referee)
    run_in_memory(simulation, make_agent=make)
    return referee


def judge(seed: int, mutant: str = "") -> tuple[set[str], int]:
    """Return the failed checks of one seed's flight, and the number of motor starts."""
    referee = fly(*draw(seed), seed, mutant)
    return referee.finish(), referee.starts


def _plain(value: Any) -> Any:
    """Convert numpy scalars, which YAML cannot serialise."""
    if isinstance(value, dict):
        return {key: _plain(each) for key, each in value.items()}
    if isinstance(value, list):
        return [_plain(each) for each in value]
    return value.item() if isinstance(value, np.generic) else value
