"""The ground, what stands and walks on it, and the rovers' shapes and scanners."""

import math

from campaign.draft import CALM_S, PATIENCE_S, between, rectangle
from campaign.feature import feature
from swarm_consensus.scenario.models import models_of


def _obstacle(draft, rng, **keys):
    """Add a wall or a block."""
    unit = draft.site.unit
    wall, block = (0.15, rng.uniform(0.5, 1.5) * unit), (rng.uniform(0.3, 0.8) * unit,) * 2
    half_x, half_y = rng.choice([wall, block])
    x, y = draft.site.free_area(rng, half_x, half_y)
    if "terrain" in draft.features and keys.get("height_m", math.inf) > draft.site.ceiling:
        keys["fly_over"] = False
    draft.append("obstacles", polygon_m=rectangle(x, y, half_x, half_y), **keys)


@feature(lambda case: case.scenario.terrain, needs="sortie", divides=True)
def terrain(draft, rng):
    """The site slopes down to the north or south. Its ridge reaches the lowest drone, which must climb to cross it."""
    site, slope = draft.site, rng.choice([-1, 1]) * rng.uniform(0.03, 0.15)
    cell = round(0.6 * site.strip, 2)
    crest = min(robot["position_m"][2] for robot in draft.robots.values())
    columns, rows = math.ceil(site.half_x / cell), math.ceil(site.half_y / cell)
    sides = [round(cell * (slope * row - abs(slope) * rows), 2) for row in range(-rows, rows + 1)]
    heights = [[side] * columns + [crest] + [side] * columns for side in sides]
    draft.set("terrain", south_west_m=[-columns * cell, -rows * cell], cell_m=cell, heights_m=heights)
    draft.world["altitude_m"][1] = round(site.ceiling + crest - min(sides), 2)  # its ceiling counts from the ground


@feature(lambda case: any(model.footprint for model in models_of(case.scenario)), cost=1)
def rectangles(draft, rng):
    """Each rover gets a footprint whose corners lie on the circle of its preset."""
    draft.require_working_rover()
    for name, model in draft.models.items():
        if model.dims == 2:
            angle = rng.uniform(0.5, 0.75)
            sides = [round(2.0 * model.radius * share, 2) for share in (math.cos(angle), math.sin(angle))]
            draft.world["vehicles"][draft.robots[name]["vehicle"]]["footprint_m"] = sides


@feature(lambda case: any(each.known and not each.keep_out for each in case.scenario.obstacles))
def obstacles(draft, rng):
    for _ in range(rng.randint(1, 3)):
        _obstacle(draft, rng, height_m=rng.choice([1.0, draft.site.ceiling + 1]))


@feature(lambda case: any(each.keep_out for each in case.scenario.obstacles))
def keep_out(draft, rng):
    _obstacle(draft, rng, keep_out=True)


@feature(lambda case: all(model.scanners for model in models_of(case.scenario)), cost=3)
def scanners(draft, rng):
    scanner = {"range_m": 6, "beams": 180, "rate_hz": 5, "thinnest_m": 0.25, "loss": rng.choice([0, 0.1])}
    for vehicle in draft.world["vehicles"].values():
        vehicle["scanner"] = dict(scanner)


@feature(lambda case: case.scenario.control.separation == "scanner", needs="scanners", cost=4)
def scanner_separation(draft, rng):
    draft.set("control", separation="scanner")


@feature(lambda case: any(not each.known for each in case.scenario.obstacles), needs="scanners")
def unmapped_obstacles(draft, rng):
    """Only rovers keep links past an unmapped wall. An obstacle with `until_s` blocks no radio."""
    passes_radio = {"until_s": CALM_S + PATIENCE_S} if draft.drones else {}
    for _ in range(rng.randint(1, 2)):
        _obstacle(draft, rng, known=False, height_m=draft.site.ceiling + 1, **passes_radio)


@feature(lambda case: "shared_map" in case.world, needs="scanners", cost=1)
def shared_map(draft, rng):
    draft.set("shared_map", budget_bytes_s=rng.choice([500, 2000]))


@feature(lambda case: case.scenario.people is not None and case.scenario.pedestrians, needs="scanners", cost=1)
def people(draft, rng):
    """A person crosses the site, and is tall enough for every scanner."""
    site = draft.site
    path = [[between(rng, -site.half_x, site.half_x), round(side * (site.half_y + 3), 2)] for side in (-1, 1)]
    draft.set("people")
    draft.append("pedestrians", path_m=path, from_s=between(rng, 0, 6), speed_m_s=1.5, height_m=site.ceiling + 1)
