"""Read the nodes and edges of a Nav2 route graph (nav2_route)."""

from __future__ import annotations

from collections.abc import Mapping

import shapely

from swarm_consensus.scenario import NamedPlace
from swarm_consensus.scenario.map_limits import SHAPES, at_most
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.outlines import Place
from swarm_consensus.scenario.maps.traffic import LEAST_SHARE, SLOWEST, ExclusiveArea, MapLane, MapTraffic, UniqueNames
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.vehicles import FASTEST

_LIMITS = ("speed_limit", "abs_speed_limit")  # in the metadata of an edge
_DOOR = "open_door"


def add_route_graph(graph: MapEntry, into: MapTraffic, *, places: bool) -> None:
    """Add the edges of a graph, and its nodes if they become `places`; else raise `InputError`."""
    features = graph["features"].members()
    edges = [each for each in features if each["properties"]["startid"].value is not None]
    at_most(len(edges), SHAPES, "edges", graph.path)
    nodes: dict[str, Place] = {}
    names = UniqueNames()
    for feature in features:
        properties = feature["properties"]
        if feature["geometry"]["type"].value != "Point" or not (number := _identifier(properties["id"])):
            continue
        if number in nodes:
            properties["id"].refuse("which another node has; renumber one of them")
        x, y = nodes[number] = _point(feature["geometry"]["coordinates"])
        into.places += [NamedPlace(names.add(f"node_{number}"), [x, y])] * places
        if (frame := properties["frame"].text()) not in ("", "map"):
            into.counts[f"nodes in the frame {spell(frame)} are taken to be in the world frame"] += 1
        _count_unused(properties, (), into)
    for edge in edges:
        _add_edge(edge, nodes, into)


def _identifier(entry: MapEntry) -> str:
    return entry.text().removesuffix(".0")


def _point(entry: MapEntry) -> Place:
    return round(entry[0].number(), 3), round(entry[1].number(), 3)


def _end(edge: MapEntry, key: str, nodes: Mapping[str, Place]) -> Place:
    """Return the node at one end of an edge, as Nav2 does. Only a graph without numbered nodes uses the drawn line."""
    if (node := nodes.get(_identifier(edge["properties"][key]))) is not None:
        return node
    lines = edge["geometry"]["coordinates"]
    parts = lines.members() if edge["geometry"]["type"].value == "MultiLineString" else [lines]
    points = [point for part in parts for point in part.members()]
    if nodes or not points:
        edge["properties"][key].refuse("must be the id of a node")
    return _point(points[0 if key == "startid" else -1])


def _add_edge(edge: MapEntry, nodes: Mapping[str, Place], into: MapTraffic) -> None:
    properties = edge["properties"]
    start, end = _end(edge, "startid", nodes), _end(edge, "endid", nodes)
    into.labels |= {start: _identifier(properties["startid"]), end: _identifier(properties["endid"])}
    given = properties["metadata"]["speed_limit"].limit(LEAST_SHARE, 100.0) or 100.0
    into.counts["a speed_limit of at most 1 is read as a share, as in Nav2's sample, not as per cent"] += given <= 1.0
    share = given if given <= 1.0 else given / 100.0
    speed = properties["metadata"]["abs_speed_limit"].limit(SLOWEST, FASTEST)
    into.lanes.append(MapLane(start, end, speed, share if share < 1.0 else None))
    for operation in _operations(properties):
        if operation["type"].text() == _DOOR:
            name = _identifier(operation["metadata"]["door_id"])
            name = name or "_".join(["door", *sorted([into.labels[start], into.labels[end]])])
            into.exclusive.setdefault(ExclusiveArea(name, is_door=True), []).append(shapely.LineString([start, end]))
            into.counts[f"edges with {_DOOR} are doors along their whole length"] += 1
    into.counts["not imported: the costs of edges"] += properties["cost"].value is not None
    _count_unused(properties, (*_LIMITS, _DOOR), into)


def _operations(properties: MapEntry) -> list[MapEntry]:
    given = properties["operations"]
    return given.members() if isinstance(given.value, list) else [*given.by_name().values()]


def _count_unused(properties: MapEntry, used: tuple[str, ...], into: MapTraffic) -> None:
    kinds = [operation["type"].text() for operation in _operations(properties)]
    for what, keys in (("operation", kinds), ("metadata", [*properties["metadata"].by_name()])):
        into.counts.update(f"not imported: the {what} {spell(key)}" for key in keys if key not in used)
