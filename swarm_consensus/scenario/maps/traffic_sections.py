"""The zones, places and docks that a map, its route graph and its speed mask give to a world."""

from __future__ import annotations

import re
from collections.abc import Mapping
from itertools import chain, islice
from pathlib import Path
from typing import Any

import msgspec
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile, ZoneSpec
from swarm_consensus.scenario.limits import MOST_CORNERS, MOST_PLACES, MOST_ZONES, PROBLEMS, shortened
from swarm_consensus.scenario.map_limits import at_most
from swarm_consensus.scenario.maps.formats import read_mask
from swarm_consensus.scenario.maps.geographic import own_fence
from swarm_consensus.scenario.maps.lanes import lane_zones
from swarm_consensus.scenario.maps.missions import listed, mapping
from swarm_consensus.scenario.maps.outlines import Outline
from swarm_consensus.scenario.maps.speed_masks import speed_zones
from swarm_consensus.scenario.maps.traffic import MapTraffic, UniqueNames
from swarm_consensus.scenario.syntax.form import spell

_LEAST = 1e-3  # m² of a zone within the geofence


def traffic_sections(
    site: Outline, traffic: MapTraffic, spec: MapFile, own: Mapping[str, Any], notes: list[str]
) -> dict[str, list[Any]]:
    """Return the sections that are not empty, as plain values; else raise `InputError`.

    `own` is the unvalidated content of the world file. Its places and zones replace those of the same name.
    """
    fence = own_fence(own["bounds_m"], site.origin) if "bounds_m" in own else site.fence
    fence = fence if fence.area else site.fence
    places = [place for place in traffic.places if shapely.contains_xy(fence, *place.at_m)]
    traffic.counts["not imported: places outside the geofence"] += len(traffic.places) - len(places)
    if traffic.lanes:
        notes.append("robots obey the rules of the graph's edges, but plan their own paths")
    chargers = [place.name for place in places if place.name in traffic.chargers]
    places = _unreplaced(places, own, "places", notes)
    room = max(MOST_PLACES - len(listed(own.get("places"))), 0)
    traffic.counts[f"not imported: places beyond the limit of {MOST_PLACES:,}"] += len(places[room:])
    has_zones = traffic.lanes or traffic.doors or traffic.exclusive or spec.speed_mask
    zones = _zones(site, fence, traffic, spec, own, notes) if has_zones else []
    sections = {"zones": zones, "places": places[:room], "docks": _docks(chargers, own, traffic)}
    counted = traffic.notes
    notes += map(shortened, counted[:PROBLEMS])
    if len(counted) > PROBLEMS:
        notes.append(f"{len(counted) - PROBLEMS:,} further notes are left out")
    return {key: msgspec.to_builtins(entries) for key, entries in sections.items() if entries}


def _unreplaced(entries: list[Any], own: Mapping[str, Any], key: str, notes: list[str]) -> list[Any]:
    names = {name for each in listed(own.get(key)) if isinstance(name := mapping(each).get("name"), str)}
    if replaced := [each.name for each in entries if each.name in names]:
        notes.append(f"the world's own {key} replace {spell(replaced)}")
    return [each for each in entries if each.name not in names]


def _zones(
    site: Outline, fence: shapely.Geometry, traffic: MapTraffic, spec: MapFile, own: Mapping[str, Any], notes: list[str]
) -> list[ZoneSpec]:
    walls = [each.shape for each in site.barriers if each.height is None and not each.keep_out]
    free, names = fence.difference(shapely.union_all(walls)), UniqueNames()
    if free.is_empty:
        raise InputError([f"{spec.file}: obstacles cover the whole geofence"])

    def is_on_site(zone: ZoneSpec) -> bool:
        is_outside = fence.intersection(shapely.make_valid(shapely.Polygon(zone.polygon_m))).area < _LEAST
        traffic.counts["not imported: doors and lanes outside the geofence"] += is_outside
        return not is_outside

    def named(zone: ZoneSpec) -> ZoneSpec:
        return msgspec.structs.replace(zone, name=names.add(zone.name))

    drawn = map(named, chain(traffic.doors, lane_zones(traffic, free, spec.lane_width_m)))
    zones = _unreplaced([*islice(filter(is_on_site, drawn), MOST_ZONES + 1)], own, "zones", notes)
    sizes = [len(listed(mapping(each).get("polygon_m"))) for each in listed(own.get("zones"))]
    sizes += [len(zone.polygon_m) for zone in zones]
    path, repair = Path(spec.route_graph or spec.file), "remove some doors or rules of lanes, or cut it to your site"
    at_most(len(sizes), MOST_ZONES, "zones, with the world's own", path, repair)
    at_most(sum(sizes), MOST_CORNERS, "corners of zones, with the world's own", path, repair)
    if spec.speed_mask:
        for each in listed(own.get("zones")):  # a name that happens to be the same must not lift a limit
            names.add(str(mapping(each).get("name")))
        room = MOST_ZONES - len(sizes), MOST_CORNERS - sum(sizes)
        zones += map(named, speed_zones(read_mask(Path(spec.speed_mask), "--speed-mask"), spec, free, room, notes))
    return zones


def _docks(chargers: list[str], own: Mapping[str, Any], traffic: MapTraffic) -> list[Any]:
    if own.get("battery") is None or "docks" in own:
        note = "chargers are places; the key map makes them docks in a world with a battery and no docks of its own"
        traffic.counts[note] += len(chargers)
        return []
    if chargers and own.get("claims") is None and mapping(own.get("agreement")).get("permits") is None:
        raise InputError(
            ["its chargers are docks, which need leases; add claims or agreement.permits, or `docks: []` to use none"]
        )
    names = UniqueNames()
    identifiers = [re.sub(r"^(?![A-Za-z])", "dock_", re.sub(r"[^A-Za-z0-9]+", "_", name)) for name in chargers]
    return [{"name": names.add(name), "place": place} for name, place in zip(identifiers, chargers, strict=True)]
