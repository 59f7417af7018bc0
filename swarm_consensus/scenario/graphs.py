"""The graph and the gain of a world's motion law."""

from __future__ import annotations

from swarm_consensus.graph.schedule import Edge, GraphSchedule, family_edges, sources_of
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.motion.behaviours.consensus import gains_of, is_gain
from swarm_consensus.scenario import FixedGraph, Graph, Mission, Scenario
from swarm_consensus.scenario.roster import names_of


def fixed_graphs(mission: Mission) -> dict[str, FixedGraph]:
    """Return the graphs that take turns, by their paths in the file; none if the mission has no graph."""
    graph = mission.graph
    if graph is None:
        return {}
    if isinstance(graph, str):
        return {"mission.graph": FixedGraph(edges=graph)}
    if graph.edges is not None or graph.matrix is not None:
        return {"mission.graph": FixedGraph(edges=graph.edges, directed=graph.directed, matrix=graph.matrix)}
    return {
        f"mission.graph.graphs[{index}]": each if isinstance(each, FixedGraph) else FixedGraph(edges=each)
        for index, each in enumerate(graph.graphs)
    }


def graph_nodes(scenario: Scenario) -> list[str]:
    """Return the robots that the graph joins. Added robots are not among them, since the others' files lack them."""
    return [name for entry in scenario.robots if not entry.added for name in names_of(entry)]


def schedule_of(scenario: Scenario) -> GraphSchedule | None:
    """Return the graph of a validated scenario; None if its robots listen to those that they hear directly."""
    given = scenario.mission.graph
    if given is None:
        return None
    index = {name: place for place, name in enumerate(graph_nodes(scenario))}
    graphs = fixed_graphs(scenario.mission).values()
    sources = [sources_of(_edges(each, index), len(index), each.directed or each.edges is None) for each in graphs]
    weights = tuple(tuple(map(tuple, each.matrix or ())) for each in graphs)
    switch = given.switch_s if isinstance(given, Graph) else None
    dwell = 1 if switch is None else round(switch * scenario.control.rate_hz)
    return GraphSchedule(tuple(sources), dwell, weights if any(weights) else ())


def _edges(graph: FixedGraph, index: dict[str, int]) -> list[Edge]:
    if isinstance(graph.edges, str):
        return family_edges(graph.edges, len(index))
    if graph.edges is not None:
        return [(index[sender], index[listener]) for sender, listener in graph.edges]
    rows = enumerate(graph.matrix or ())
    return [(sender, listener) for listener, row in rows for sender, weight in enumerate(row) if weight]


def is_consensus(scenario: Scenario) -> bool:
    """Return whether the mission runs the shipped consensus law, and not a user's behaviour of that name."""
    return scenario.mission.behaviour == "consensus" and "consensus" in SHIPPED


def gain_of(scenario: Scenario) -> float | None:
    """Return k of a law -k L x, 1/s. For a user's law this is the option ``gain``; None if it has none."""
    options = scenario.mission.options
    if is_consensus(scenario):
        return gains_of(options, len(graph_nodes(scenario))).gain
    return float(options["gain"]) if is_gain(options.get("gain")) else None
