"""Zones. Each lies along the north-south axis of a divided site, so the robots cross it on their way to work."""

import math

from campaign.draft import CALM_S, between, interval, rectangle
from campaign.feature import feature
from campaign.features.systems import give_order

_PASSAGE_S = 25.0  # the longest that a rectangle needs for a door
_PASSAGES = 4  # one before each stop of the tasks


def _has_zone(*keys):
    return lambda case: any(getattr(zone, key) for zone in case.scenario.zones for key in keys)


def _strip(draft, width):
    """Return a polygon from the south to the north of the site. `width` is in units of the site."""
    return rectangle(0.0, 0.0, 0.5 * width * draft.site.unit, draft.site.half_y)


@feature(_has_zone("speed_m_s", "speed_share"), divides=True)
def speed_zone(draft, rng):
    limit = rng.choice([{"speed_m_s": between(rng, 0.2, 0.28)}, {"speed_share": between(rng, 0.4, 0.8)}])
    draft.append("zones", name="slow", polygon_m=_strip(draft, 0.6), **limit)


@feature(_has_zone("capacity"), needs="log", divides=True)
def zone_capacity(draft, rng):
    draft.append("zones", name="narrows", polygon_m=_strip(draft, 0.4), capacity=rng.choice([1, 1, 2]))
    draft.world["duration_s"] += _PASSAGE_S


@feature(lambda case: any(zone.direction_rad is not None for zone in case.scenario.zones), divides=True)
def one_way_lanes(draft, rng):
    """Rovers drive east in one half of the site, and west in the other."""
    draft.require_working_rover()
    site = draft.site
    for side, direction in zip((-1, 1), rng.sample([0.0, round(math.pi, 4)], 2), strict=True):
        lane = rectangle(0.0, 0.5 * side * site.half_y, 0.9 * site.unit, 0.5 * site.half_y)
        draft.append("zones", name=f"lane_{side}", polygon_m=lane, direction_rad=direction)


@feature(_has_zone("door"), needs="log", divides=True)
def doors(draft, rng):
    """A wall divides the site. It has a door in each half, which may jam."""
    site = draft.site
    middle, half = 0.5 * site.half_y, rng.uniform(0.6, 0.8) * site.unit
    for side in (-1, 1):
        name = f"door_{side}"
        jams = [dict(zip(("from_s", "until_s"), interval(rng), strict=True))] if rng.random() < 0.3 else []
        draft.append("zones", name=name, polygon_m=rectangle(0.0, side * middle, 0.15, half), door=True)
        draft.append("doors", zone=name, opens_s=rng.choice([0.5, 3.0]), jams=jams)
    edge = site.half_y + 0.5
    for south, north in ((-edge, -middle - half), (half - middle, middle - half), (middle + half, edge)):
        draft.append("obstacles", polygon_m=rectangle(0.0, 0.5 * (south + north), 0.15, 0.5 * (north - south)))
    draft.world["duration_s"] += _PASSAGES * _PASSAGE_S


@feature(lambda case: any(each.order == "close" for each in case.scenario.commands), needs="operators", divides=True)
def closed_zone(draft, rng):
    """It is closed while the robots are on their first way across."""
    draft.append("zones", name="works", polygon_m=_strip(draft, 0.3))
    give_order(draft, between(rng, 0.5, 3.5), "close", zone="works")
    give_order(draft, between(rng, 12.0, CALM_S), "reopen", zone="works")
