"""From a scenario to each robot's `AgentConfig`."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

import numpy as np

from swarm_consensus.motion.behaviour import Peak, Shape, Task
from swarm_consensus.network.walls import wall_ranges
from swarm_consensus.robot.admission.notices import Addition, roster_digest
from swarm_consensus.robot.config import AgentConfig, BatteryModel
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.obstacles import Prism, fence_corners
from swarm_consensus.scenario import Mission, Scenario
from swarm_consensus.scenario.basics import Point
from swarm_consensus.scenario.extensions import extensions_of
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.graphs import schedule_of
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.identities import simulated_notice, trust_of
from swarm_consensus.scenario.placement import (
    PlacedRobot,
    blocking,
    hidden_wall_cause,
    prisms,
    solids,
    start_links,
    unlocated,
    with_computers,
)
from swarm_consensus.scenario.roster import goal_named, is_external, is_listed, led_by, names_of
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.utilities.arrays import Array


def agent_configs(
    scenario: Scenario, robots: Sequence[PlacedRobot], *, rejoin: bool = False, equipped: bool = True
) -> tuple[AgentConfig, ...]:
    """Return the configurations of all robots of a validated scenario, in roster order.

    They include those of the computers only if `robots` do (`with_computers`).

    With `rejoin`, robots restart anywhere and have no initial links. Without `equipped`, no system's code is loaded,
    which suits callers that need only positions and sizes.
    """
    control = scenario.control
    anywhere = control.starts == "anywhere"
    if anywhere:  # the starts are the simulation's ground truth, which no task or system may pass on
        robots = [unlocated(robot) for robot in robots]
    is_whole = any(robot.is_computer for robot in robots)
    members, robots = with_computers(scenario, robots), [robot for robot in robots if not robot.is_computer]
    computers = tuple([index for index, each in enumerate(members) if each.is_computer])
    links = start_links(scenario, () if anywhere else members)
    placed = not (rejoin or anywhere)
    roster = tuple(peer_of(robot, anywhere) for robot in members)
    obstacles = tuple(prisms(scenario))
    walls = tuple(solids(scenario, known_only=True))
    for wall in walls:
        wall.polygon.flags.writeable = False  # systems can read it
    fence = fence_corners(scenario.bounds_m)
    trust, fingerprint = trust_of(scenario), fingerprint_of(scenario, robots)
    band = band_of(scenario)
    systems = systems_of(scenario) if equipped else ()
    graph = schedule_of(scenario)
    timeout = max(round(scenario.external.timeout_s * control.rate_hz), 1)
    configs: Sequence[AgentConfig] = tuple(
        AgentConfig(
            index=index,
            roster=roster,
            vehicle=robot.model,
            rate=control.rate_hz,
            radio_range=scenario.radio.range_m,
            margin=control.margin_m,
            gain=control.gain_1_s,
            max_age=round(control.max_age_s * control.rate_hz),
            lost_after=round(control.lost_after_s * control.rate_hz),
            absent_after=round(control.absent_after_s * control.rate_hz),
            armed=scenario.armed is not False,
            battery_reserve=None if scenario.docks else control.battery_reserve,
            land_after=round(control.land_after_s * control.rate_hz),
            drift=control.drift_m_s,
            redundancy=control.redundancy,
            start=np.array(robot.position) if placed else None,
            heading=robot.heading or None if placed else None,  # 0 is the default, and means any heading
            start_links=frozenset(np.flatnonzero(links[index]).tolist()) if placed else frozenset(),
            obstacles=obstacles,
            fence=fence,
            altitude=band,
            task=_own_task(scenario, robot, members),
            trust=trust,
            blocking=tuple(blocking(scenario, known_only=True)),
            walls_block=scenario.radio.walls == "block",
            walls_show=not hidden_wall_cause(scenario),
            wall_ranges=wall_ranges(scenario.radio.attenuation),
            walls=walls,
            battery=battery_of(scenario),
            systems=_equipment(scenario, systems, robot, robots),
            anywhere=anywhere,
            fingerprint=fingerprint,
            begins=anywhere and not rejoin,
            parking=tuple(Prism(_points(corners), math.inf) for corners in scenario.parking_m),
            takeover=timeout if is_listed(robot.name, scenario.external.takeover) else 0,
            graph=graph,
            assist=scenario.mission.assist,
            computers=computers,
        )
        for index, robot in enumerate(members)
    )
    for extension in extensions_of(scenario):
        configs = extension.configured(scenario, members, configs)
    founders = count_founders(scenario, members)
    if founders != len(members):
        configs = _with_additions(scenario, configs, founders)
    return tuple([config for config in configs if is_whole or not config.is_computer])


def count_founders(scenario: Scenario, members: Sequence[PlacedRobot]) -> int:
    """Return how many robots and computers are in the fleet from its start. They come first in the roster."""
    robots = sum(len(names_of(entry)) for entry in scenario.robots if not entry.added)
    return robots + sum(member.is_computer for member in members)


def _equipment(
    scenario: Scenario, systems: Sequence[System], robot: PlacedRobot, robots: Sequence[PlacedRobot]
) -> tuple[Equipment, ...]:
    """A computer runs only the systems that may have a state machine in the log."""
    running = [each for each in systems if not robot.is_computer or each.uses_log()]
    return tuple(filter(None, [system.equipment(scenario, robot, robots) for system in running]))


def _with_additions(scenario: Scenario, configs: Sequence[AgentConfig], founders: int) -> tuple[AgentConfig, ...]:
    """Cut each robot's roster after the founders or after itself, and give it the notices that add the rest."""
    roster, trust = configs[0].roster, configs[0].trust
    keys = [b""] * len(roster) if trust is None else [identity.key.raw for identity in trust.roster]
    notices = tuple(
        simulated_notice(scenario, Addition(index, peer, keys[index], roster_digest(configs[0].names[:index])))
        for index, peer in enumerate(roster)
        if index >= founders
    )
    counts = [max(founders, config.index + 1) for config in configs]
    return tuple(
        replace(
            config,
            roster=roster[:count],
            trust=None if trust is None else replace(trust, roster=trust.roster[:count]),
            additions=notices[: count - founders],
        )
        for config, count in zip(configs, counts, strict=True)
    )


def slots_of(places: Sequence[Point]) -> Array:
    """Return the slots of a formation, (s, 3) m. A slot without an altitude is level with the centre."""
    return np.array([[*place, 0.0][:3] for place in places]).reshape(-1, 3)


def _points(places: Sequence[Sequence[float]]) -> Array:
    return np.array([place[:2] for place in places], dtype=float).reshape(-1, 2)


def battery_of(scenario: Scenario) -> BatteryModel | None:
    battery = scenario.battery
    if battery is None:
        return None
    return BatteryModel(battery.capacity_j, battery.idle_w, battery.motion_j_m, battery.charge_w)


def peer_of(robot: PlacedRobot, anywhere: bool = True) -> Peer:
    """Return a robot's entry in the roster; with its start position unless robots start `anywhere`."""
    vehicle = robot.model
    if robot.is_computer:
        return Peer(robot.name, radius=0.0, reach=0.0, speed=robot.speed)
    return Peer(
        name=robot.name,
        radius=vehicle.radius,
        reach=vehicle.reach,
        speed=robot.speed,
        trails=vehicle.trails,
        silence=vehicle.silence,
        home=None if anywhere else tuple(robot.position.tolist()),
        flies=vehicle.dims == 3,
        height=vehicle.height,
        localisation=vehicle.localisation if vehicle.dims == 3 else (vehicle.localisation[0], 0.0),
        sees=bool(vehicle.scanners),
        creep_reach=vehicle.creep_reach,
    )


def goal_of(mission: Mission, robot: PlacedRobot) -> Array | None:
    """Return a robot's goal, (3,) m: its own, its group's or the common one; at its own altitude if none is named."""
    goal = goal_named(mission, robot.name)
    return None if goal is None else place_for(robot, goal)


def place_for(robot: PlacedRobot, place: Point) -> Array:
    """Return a point of the file as (3,) m, at the robot's own altitude if it has none."""
    altitude = place[2] if len(place) == 3 and robot.model.dims == 3 else float(robot.position[2])
    return np.array([place[0], place[1], altitude])


def knows_goal(mission: Mission, robot: PlacedRobot) -> bool:
    """Return whether a robot knows its goal. The verdict also evaluates robots that do not."""
    if mission.behaviour == "seek":
        return False
    if mission.leader is not None:
        return robot.name == mission.leader
    return not mission.informed or is_listed(robot.name, mission.informed)


def _own_task(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Task:
    task = task_of(scenario.mission, robot, robots)
    return replace(task, behaviour="external") if is_external(scenario, robot.name) else task


def task_of(mission: Mission, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Task:
    """Return one robot's task, with names replaced by robot indices."""
    index = {other.name: place for place, other in enumerate(robots)}
    return Task(
        behaviour=mission.behaviour,
        goal=goal_of(mission, robot) if knows_goal(mission, robot) else None,
        altitude=float(robot.position[2]) if robot.model.dims == 3 else 0.0,
        grounded=bool(mission.leader or mission.informed) and any(each.model.dims == 2 for each in robots),
        slots=slots_of(mission.slots_m),
        spacing=mission.spacing_m,
        sight=mission.sight_m,
        cruise=mission.cruise_m_s or min(other.speed for other in robots),
        density=tuple(Peak(np.array(peak.at_m), peak.width_m, peak.weight) for peak in mission.density),
        leader=None if mission.leader is None else index[mission.leader],
        agreed_goal=mission.agreed_goal,
        agreed_speed=mission.agreed_speed,
        spread=mission.spread_s,
        base=None if mission.base is None else index[mission.base],
        points=_points(mission.points_m),
        options=mission.options,
        centre=None if led_by(mission) is None else index[str(mission.leader)],
        shapes=tuple(Shape(shape.at_s, slots_of(shape.slots_m)) for shape in mission.shapes),
        relays=tuple([place for name, place in index.items() if is_listed(name, mission.relays)]),
        informed=sum(is_listed(name, mission.informed) for name in index),
        computers=tuple([place for place, other in enumerate(robots) if other.is_computer]),
        dimensions=mission.dimensions or 2,
    )
