"""A commander's geofence and disarm orders, evaluated on ground truth, and mutants that violate them."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import numpy as np
import pytest
import shapely

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.life.arming import Arming
from swarm_consensus.robot.messages import Odometry, Status
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.operators.device import StationReply
from swarm_consensus.utilities.arrays import Array

TEXT = (Path(__file__).parents[2] / "worlds" / "commanded.yaml").read_text(encoding="utf-8")
NOTCHED = shapely.Polygon([(0, -5), (8, -5), (8, 5), (4, 5), (4, 1), (0, 1)])
DRONES, ROVERS = [3, 4, 5], [0, 1, 2]
REST = 20 * 43, 20 * 55  # ticks between which all robots are disarmed


@dataclass
class Witness:
    """Records true positions, commands, robot statuses and replies to ground stations."""

    place: list[Array] = field(default_factory=list)  # by tick, (n, 3) m
    command: list[Array] = field(default_factory=list)  # by tick, (n, 4)
    status: list[tuple[Status | None, ...]] = field(default_factory=list)
    told: list[StationReply] = field(default_factory=list)

    def observe(self, path: Array) -> None: ...

    def record(self, record: TickRecord) -> None:
        self.place.append(record.truth.position.copy())
        self.command.append(record.command.copy())
        self.status.append(record.status)
        self.told += record.observed(StationReply)


def watched(scenario: Scenario, make_agent: Callable[..., Agent] = Agent, seed: int = 0) -> tuple[Verdict, Witness]:
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(scenario, place_rng)
    world = KinematicWorld(scenario, robots)
    simulation = Engine(scenario, robots, world, run_rng)
    monitor, witness = Monitor(scenario, robots, world.substeps), Witness()
    simulation.observers += [monitor, witness]
    run_in_memory(simulation, disks=Disks(), make_agent=make_agent)
    return judge(monitor, world.contacts, seed, {}), witness


def changed(*changes: tuple[str, str]) -> Scenario:
    text = TEXT
    for before, after in changes:
        assert before in text
        text = text.replace(before, after)
    return parse(text, "commanded.yaml")


def failed(verdict: Verdict) -> set[str]:
    return {each.name for each in verdict.expectations if not each.held}


@pytest.fixture(scope="module")
def honest() -> tuple[Verdict, Witness]:
    return watched(changed())


def out(places: Array) -> Array:
    """Return the distance of each position outside the notched geofence, in m."""
    return np.asarray(shapely.distance(NOTCHED, shapely.points(places[..., :2])))


def fence_of(witness: Witness, tick: int, robots: Sequence[int] = range(6)) -> list[str]:
    """Return the geofence status that each robot reports."""
    found = [witness.status[tick][robot] for robot in robots]
    return [status.orders.fence for status in found if status is not None and status.orders is not None]


@pytest.mark.release
def test_robots_enter_the_geofence_smoothly_and_stay_inside(honest: tuple[Verdict, Witness]) -> None:
    verdict, witness = honest
    assert verdict.held, failed(verdict)
    place = np.array(witness.place)
    assert out(place[: 20 * 10]).max() > 2.0  # the operator's geofence order at 4 s had no effect
    steps = np.linalg.norm(np.diff(place, axis=0), axis=-1) * 20.0
    assert steps.max() <= 1.3 * 1.0 + 1e-6  # m/s, the largest commanded speed
    late = place[20 * 26 : 20 * 45]
    assert out(late).max() == 0.0
    assert late[:, DRONES, 2].max() <= 1.6
    assert "outside" in fence_of(witness, 20 * 11)
    assert "returning to the geofence" in {status.errand for status in witness.status[20 * 11] if status is not None}
    assert fence_of(witness, 20 * 30) == ["inside"] * 6


@pytest.mark.release
def test_each_denied_order_has_a_reason(honest: tuple[Verdict, Witness]) -> None:
    final = {each.command: each.ruling for each in honest[1].told if each.ruling.index}
    assert {command: ruling.why for command, ruling in final.items() if not ruling.allowed} == {
        0: "bob is operator, 'fence' takes commander",
        2: "the fence leaves the bounds of the scenario",
        3: "bob is operator, 'disarm' takes commander",
    }


@pytest.mark.release
def test_disarmed_robots_are_down_and_get_zero_commands(honest: tuple[Verdict, Witness]) -> None:
    _, witness = honest
    place, command = (np.array(each[slice(*REST)]) for each in (witness.place, witness.command))
    assert np.ptp(place, axis=0).max() < 0.02
    assert not command.any()
    assert place[:, DRONES, 2].max() < 0.3 + 0.2 + 0.1  # minimum altitude plus the tracking error bound
    assert place[:, DRONES, 2].min() >= 0.3
    told = {(status.mode, status.orders.armed) for status in witness.status[REST[0]] if status and status.orders}
    assert told == {("disarmed by carol", "disarmed")}
    assert np.linalg.norm(witness.place[-1] - witness.place[REST[1]], axis=1).min() > 1.0  # they move again once armed


class Hasty(Arming):
    """A mutant that treats a drone as landed at any altitude."""

    def look(self, disarmed: str, reference: Array, odometry: Odometry | None, low: float) -> None:
        super().look(disarmed, reference, odometry, low=1e6)


def hasty(config: AgentConfig, **parts: object) -> Agent:
    agent = Agent(config, **parts)  # type: ignore[arg-type]
    agent.parts.life._arming = Hasty(config)
    return agent


@pytest.mark.release
def test_mutant_that_disarms_in_the_air_is_detected() -> None:
    _, witness = watched(changed(("duration_s: 90", "duration_s: 56")), hasty)
    assert np.array(witness.place[slice(*REST)])[:, DRONES, 2].max() > 0.6


# offsets from the goal; the first four lie outside the geofence
SLOTS = "[[-7, 0], [-6, 2], [-6, -2], [-5, 0], [0, 1], [0, -1]]"
GOTO = "  - {at_s: 24, operator: bob, order: goto, goal_m: [6, -2], heard_by: [rover_2]}"
LURE = (
    "  - {at_s: 30, operator: carol, order: fence, polygon_m: [[0, -5], [12, -5], [12, 5]], heard_by: [drone_1]}",
    GOTO + f"\n  - {{at_s: 25, operator: bob, order: formation, slots_m: {SLOTS}, heard_by: [rover_2]}}",
)
SHORT = (("duration_s: 90", "duration_s: 45"), *((f"at_s: {each}", "at_s: 44") for each in (45, 55, 35)))


def unwalled(config: AgentConfig, **parts: object) -> Agent:
    """Make a mutant that enters the geofence but has no constraint to keep it inside, and does not turn back."""
    agent = Agent(config, **parts)  # type: ignore[arg-type]
    agent.parts.shield.filter.confine = lambda *_: None  # type: ignore[method-assign]
    geofence, look = agent.parts.geofence, agent.parts.geofence.look
    geofence.look = lambda *ends: look(*ends) if geofence.outside else None  # type: ignore[method-assign]
    return agent


@pytest.mark.release
@pytest.mark.source
def test_geofence_constraint_overrides_a_behaviour_that_leads_outside() -> None:
    scenario = changed(LURE, *SHORT)
    _, witness = watched(scenario)
    assert out(np.array(witness.place[20 * 24 : 20 * 43])).max() == 0.0
    _, witness = watched(scenario, unwalled)
    assert out(np.array(witness.place[20 * 24 : 20 * 43])).max() > 1.0


DISMISS = "  - {at_s: 16, operator: alice, order: revoke, who: carol, heard_by: [drone_1]}"
CUT = (
    ("delay_s: 0.05}", "delay_s: 0.05, partitions: [{from_s: 8, until_s: 30, groups: [[rover]]}]}"),
    ("voters: [rover, drone_1, drone_2]", "voters: [rover_1, drone]"),
    ("heard_by: [rover_1]}\n  - {at_s: 30", "heard_by: [drone_1]}\n" + DISMISS + "\n  - {at_s: 40"),
)


@pytest.mark.release
def test_geofence_applies_to_all_robots_despite_revocation_and_partition() -> None:
    _, witness = watched(changed(*CUT, ("duration_s: 90", "duration_s: 60")))
    assert "" not in fence_of(witness, 20 * 36, DRONES)
    assert "" not in fence_of(witness, 20 * 36, ROVERS)


@pytest.mark.release
def test_robot_that_restarts_in_a_disarmed_swarm_does_not_move() -> None:
    faults = "faults: [{robot: rover_3, crash_s: 40, restart_s: 44}]\nduration_s: 60"
    _, witness = watched(changed(("duration_s: 90", faults)))
    place = np.array(witness.place)[20 * 44 : 20 * 55, 2]
    assert np.ptp(place, axis=0).max() == 0.0
    said = [status[2] for status in witness.status[20 * 44 : 20 * 54]]
    modes = [status.mode for status in said if status is not None]
    assert modes[-1] == "disarmed by carol"
    assert "moving" not in modes
