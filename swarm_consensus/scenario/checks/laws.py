"""Checks of a motion law's keys in the section ``mission``: its graph, its gains and its assistance."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

import numpy as np

from swarm_consensus.errors import nearest
from swarm_consensus.graph.rates import influence, predicted_rate, sampled_rate
from swarm_consensus.graph.schedule import GraphSchedule
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.motion.behaviours.consensus import LARGEST_GAIN, ConsensusGains, is_gain
from swarm_consensus.scenario import Graph, Mission, Scenario
from swarm_consensus.scenario.checks.fields import unknown_problems
from swarm_consensus.scenario.graphs import fixed_graphs, gain_of, graph_nodes, is_consensus, schedule_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import distances, place
from swarm_consensus.scenario.roster import is_located, robot_names
from swarm_consensus.utilities.arrays import Array

_PLANNED = ("coverage", "explore", "patrol", "seek", "tasks")  # behaviours that cannot do without paths
_SLOWED = 0.5  # share of the predicted rate below which sampling and delay deserve a warning
_WHOLE = 1e-6  # ticks, rounding tolerance


def law_problems(scenario: Scenario) -> Iterator[str]:
    """Report an invalid graph, invalid options of `consensus`, and a behaviour that needs assistance but has none."""
    mission = scenario.mission
    if not mission.assist and mission.behaviour in _PLANNED:
        yield f"mission.assist is false, but {mission.behaviour} needs the path planner; remove it"
    if is_consensus(scenario):
        yield from _consensus_problems(mission)
        yield from _dimension_problems(scenario)
    if isinstance(mission.graph, Graph):
        yield from _form_problems(mission.graph, scenario.control.rate_hz)
    for path, graph in fixed_graphs(mission).items():
        if (graph.edges is None) == (graph.matrix is None):
            given = "neither edges nor a matrix" if graph.edges is None else "both edges and a matrix"
            yield f"{path} has {given}; give one of them"
        elif graph.matrix is not None:
            yield from _matrix_problems(path, graph.matrix, graph.directed, len(graph_nodes(scenario)))
        elif isinstance(graph.edges, list):
            yield from _edge_problems(f"{path}.edges", graph.edges, scenario)


def _consensus_problems(mission: Mission) -> Iterator[str]:
    for key, value in mission.options.items():
        if key not in ConsensusGains._fields:
            known = f"{', '.join(ConsensusGains._fields)}{nearest(key, ConsensusGains._fields)}"
            yield f"mission.options.{key} is given, but consensus has only the options {known}"
        elif not is_gain(value):
            yield f"mission.options.{key} is {value!r}, must be a number from 0 to {LARGEST_GAIN}"
        elif key == "feedforward" and value > 1:
            yield f"mission.options.feedforward is {value!r}, must be a share from 0 to 1"
    if mission.informed and mission.goal_m is None:
        yield "mission.informed is given, but there is no goal to know; add mission.goal_m, or remove it"


def _dimension_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.mission.dimensions != 3:
        return
    for index, entry in enumerate(scenario.robots):
        if model_of(scenario, entry.vehicle).dims == 2:
            yield f"mission.dimensions is 3, but robots[{index}] cannot leave the ground; set it to 2, or use drones"
            return


def _matrix_problems(path: str, matrix: Sequence[Sequence[float]], directed: bool, count: int) -> Iterator[str]:
    if directed:
        yield f"{path}.directed is true, but the matrix gives each direction itself; remove it"
    if len(matrix) != count:
        yield f"{path}.matrix has {len(matrix)} rows, must have {count}: one for each robot, in the file's order"
        return
    for index, row in enumerate(matrix):
        if len(row) != count:
            yield f"{path}.matrix[{index}] has {len(row)} weights, must have {count}: one for each robot"
        elif row[index]:
            yield f"{path}.matrix[{index}][{index}] is {row[index]:g}, must be 0; give an adjacency matrix"


def _form_problems(graph: Graph, rate: int) -> Iterator[str]:
    is_fixed = graph.edges is not None or graph.matrix is not None
    if is_fixed == bool(graph.graphs):
        fixed = "a matrix" if graph.matrix is not None else "edges"
        given = f"both {fixed} and graphs" if is_fixed else "neither edges nor graphs"
        yield f"mission.graph has {given}; give edges or a matrix, or graphs and switch_s for a switching graph"
    elif is_fixed and graph.switch_s is not None:
        yield f"mission.graph.switch_s is {graph.switch_s:g}, but there is only one graph; remove it"
    elif graph.graphs and graph.directed:
        yield "mission.graph.directed is true, but applies only beside edges; move it into each of the graphs"
    elif graph.graphs and graph.switch_s is None:
        yield "mission.graph.switch_s is missing; give the time for which each of the graphs is in force"
    elif graph.switch_s is not None:
        ticks = max(round(graph.switch_s * rate), 1)
        if abs(graph.switch_s * rate - ticks) > _WHOLE:
            yield (
                f"mission.graph.switch_s is {graph.switch_s:g}, must be a whole number of ticks at control.rate_hz "
                f"{rate}; use {ticks / rate:.9g}"
            )


def _edge_problems(path: str, edges: Sequence[tuple[str, str]], scenario: Scenario) -> Iterator[str]:
    names, nodes = set(robot_names(scenario)), set(graph_nodes(scenario))
    for index, edge in enumerate(edges):
        if edge[0] == edge[1]:
            yield f"{path}[{index}] joins {edge[0]!r} to itself; name two different robots"
        for name in sorted(set(edge) - nodes):
            if name in names:
                yield f"{path}[{index}] has {name!r}, an added robot, which listens to those that it hears; remove it"
            else:
                yield from unknown_problems(f"{path}[{index}] has", name, sorted(nodes), "robot")


def law_warnings(scenario: Scenario) -> Iterator[str]:
    """Report why the law of a valid scenario will not converge as its equation suggests."""
    mission, schedule = scenario.mission, schedule_of(scenario)
    if schedule is not None:
        if mission.behaviour in SHIPPED and not is_consensus(scenario):
            yield (
                f"mission.graph is given, but {mission.behaviour} does not read it; only consensus, a behaviour of "
                "your own and a policy do"
            )
        yield from _tree_warnings(schedule.adjacencies(), graph_nodes(scenario))
        yield from _range_warnings(scenario, schedule)
    if (gain := gain_of(scenario)) and (is_consensus(scenario) or schedule is not None):
        yield from _gain_warnings(scenario, schedule, gain)


def _tree_warnings(adjacencies: Array, names: Sequence[str]) -> Iterator[str]:
    """Without a spanning tree, there are two robots that no one robot influences."""
    reach = influence(adjacencies)
    strangers = np.argwhere(reach @ reach.T == 0.0)
    if len(strangers):
        first, second = (names[index] for index in strangers[0].tolist())
        yield (
            f"mission.graph has no spanning tree: no robot's state reaches both {first} and {second}, so they need not "
            "agree; add an edge between them, unless that is intended, as with several leaders"
        )


def _start_distances(scenario: Scenario) -> Array | None:
    """Return the distances between the graph's robots at the start, with seed 0, (n, n) m; None if they are unknown."""
    if not all(map(is_located, scenario.robots)):
        return None
    robots = place(scenario, np.random.default_rng(0).spawn(2)[0])
    return distances(np.array([robot.position for robot in robots if not robot.added]))


def _range_warnings(scenario: Scenario, schedule: GraphSchedule) -> Iterator[str]:
    apart = None if scenario.radio.access_points_m else _start_distances(scenario)
    if apart is None:
        return
    lengths = apart * schedule.adjacencies().any(axis=0)
    if lengths.max() > scenario.radio.range_m:
        first, second = (graph_nodes(scenario)[index] for index in np.unravel_index(lengths.argmax(), lengths.shape))
        yield (
            f"mission.graph joins {first} and {second}, which start {lengths.max():.2f} m apart, beyond radio.range_m, "
            f"which is {scenario.radio.range_m:g}: their states are relayed, and older; start them closer together, or "
            f"set radio.range_m to {math.ceil(lengths.max())}"
        )


def _gain_warnings(scenario: Scenario, schedule: GraphSchedule | None, gain: float) -> Iterator[str]:
    """Without a graph, the robots end up hearing each other, which is the worst case."""
    rate, radio, count = scenario.control.rate_hz, scenario.radio, len(graph_nodes(scenario))
    adjacencies = (1.0 - np.eye(count))[None] if schedule is None else schedule.adjacencies()
    dwell, degree = 1 if schedule is None else schedule.dwell, float(adjacencies.sum(axis=-1).max(initial=0.0))
    delay = max(math.ceil(radio.delay_s * rate - _WHOLE) - 1, 0)  # a frame has the state of the next tick
    if gain * degree * (delay + 1) < _SLOWED * rate:
        return
    sampled = sampled_rate(adjacencies, gain, 1.0 / rate, dwell, delay)
    setting = f"with a degree of {degree:.0f}, control.rate_hz {rate} and radio.delay_s {radio.delay_s:g}"
    repair = f"use at most {_rounded_down(_SLOWED * rate / (degree * (delay + 1))):g}"
    if sampled <= 0.0 < gain * degree / rate - 1.0 + _WHOLE:
        yield f"mission.options.gain is {gain:g}, which is unstable {setting}; {repair}"
        return
    predicted = 0.0 if schedule is None else predicted_rate(adjacencies, gain, dwell / rate)
    if 0.0 < sampled < _SLOWED * predicted:
        yield (
            f"mission.options.gain is {gain:g}, which is nearly unstable {setting}: the robots converge at about "
            f"{sampled:.2g} 1/s instead of {predicted:.2g}; {repair}"
        )


def _rounded_down(value: float) -> float:
    """Round down to two significant digits."""
    unit = 10.0 ** (math.floor(math.log10(value)) - 1)
    return math.floor(value / unit) * unit
