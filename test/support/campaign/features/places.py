"""Named places: the stops of the tasks, parking places and docks."""

import math

from campaign.draft import UnsuitableDrawError, between, rectangle
from campaign.feature import feature
from campaign.features.systems import permits

_CONVEYOR_M = 0.45  # its depth from the geofence, which an order may move in by 0.3 m
_DOCKING_S = 20.0  # to line up, drive in and back out
_GAPS_M = {"scanners": 0.1, "rectangles": 0.15, "scanner_separation": 0.2}  # that each needs more before a wall


def _stations(case):
    used = {stop.place for task in case.scenario.tasks for stop in task.stops}
    return [place for place in case.scenario.places if place.name in used]


@feature(_stations, needs="tasks")
def stations(draft, rng):
    """The load is taken and put down at poses with a tolerance."""
    for stop in draft.world["tasks"][0]["stops"]:
        stop["place"] = f"{stop['action']}ing"
        pose = {"at_m": stop.pop("at_m"), "heading_rad": between(rng, -3.1, 3.1), "within_m": between(rng, 0.05, 0.15)}
        draft.append("places", name=stop["place"], **pose)


@feature(lambda case: any(place.approach_m for place in _stations(case)), needs="stations")
def approaches(draft, rng):
    """The first station moves to a conveyor at the edge of the site, which only a corridor lets a rover reach."""
    draft.require_working_rover()
    site, station, side = draft.site, draft.world["places"][0], rng.choice([-1, 1])
    radius = max(model.radius for model in draft.models.values() if model.dims == 2)
    gap = 0.05 + sum(more for name, more in _GAPS_M.items() if name in draft.features)
    x, y = station["at_m"][0], round(side * (site.half_y - _CONVEYOR_M - gap - radius), 2)
    length = round(rng.uniform(0.5, 0.8) * site.unit, 2)
    entrance = [x, y - side * length]
    if any(math.dist(entrance, draft.starts[name]) < 1.3 * site.unit for name in draft.names):
        raise UnsuitableDrawError
    station.update(at_m=[x, y], heading_rad=round(side * math.pi / 2, 4), approach_m=length)
    draft.append("obstacles", polygon_m=rectangle(x, side * site.half_y, 0.4 * site.unit, _CONVEYOR_M))
    site.keep_free([x, y])
    site.keep_free(entrance)
    draft.world["duration_s"] += _DOCKING_S


@feature(lambda case: any(place.parking for place in case.scenario.places), needs="tasks")
def parking_places(draft, rng):
    """There are two, so that a larger fleet competes for them. Only the second has a heading."""
    half = 0.2 * draft.site.unit
    for index, pose in enumerate([{}, {"heading_rad": between(rng, -3.1, 3.1)}]):
        at = draft.site.free_area(rng, half, half, inset=draft.site.unit)
        draft.site.keep_free(at)
        draft.append("places", name=f"bay_{index}", at_m=at, parking=True, **pose)


@feature(lambda case: any(dock.place for dock in case.scenario.docks), needs="log")
def dock_at_place(draft, rng):
    if "docks" not in draft.world:
        permits.add(draft, rng)
    (dock,) = draft.world["docks"]
    dock["place"] = "charger"
    pose = {"at_m": dock.pop("position_m"), "heading_rad": between(rng, -3.1, 3.1), "within_m": 0.1}
    draft.append("places", name="charger", approach_m=round(0.5 * draft.site.unit, 2), **pose)
    draft.world["duration_s"] += _DOCKING_S
