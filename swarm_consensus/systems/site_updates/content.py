"""The site of a world, as robots store and exchange it."""

from __future__ import annotations

import zlib
from functools import cache
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.manifest import BundleFault
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.basics import Point
from swarm_consensus.scenario.world import USUAL_HEIGHT, IncludedMap, NamedPlace, Obstacle, ZoneSpec
from swarm_consensus.systems.charging.schema import Dock

LARGEST: Final = 500_000  # bytes of a packed site
_LARGEST_EXPANDED: Final = 8_000_000
_FIELDS: Final = cache(msgspec.structs.fields)


class SiteContent(msgspec.Struct, frozen=True):
    """The keys of a world file that an update changes. A map is included in `bounds_m` and `obstacles`."""

    version: Literal[1, 2]  # of this format; in 1 every obstacle has a height, which is left out if it is the usual one
    bounds_m: list[Point]
    obstacles: list[Obstacle] = []  # only the known ones
    parking_m: list[list[Point]] = []
    places: list[NamedPlace] = []
    zones: list[ZoneSpec] = []
    docks: list[Dock] = []
    map_digest: str = ""


def site_of(scenario: Scenario) -> SiteContent:
    known = [each for each in scenario.obstacles if each.known]
    digest = "" if scenario.included_map is None else scenario.included_map.digest
    parts = scenario.parking_m, scenario.places, scenario.zones, scenario.docks
    version: Literal[1, 2] = 2 if any(each.height_m is None for each in known) else 1
    return SiteContent(version, scenario.bounds_m, known, *parts, digest)


def with_site(scenario: Scenario, site: SiteContent) -> Scenario:
    """Return a world with the fleet's settings of a scenario, and another site."""
    included = IncludedMap("", site.map_digest, (0, 0)) if site.map_digest else None
    keys = {name: getattr(site, name) for name in ("bounds_m", "obstacles", "parking_m", "places", "zones", "docks")}
    return replace(scenario, included_map=included, **keys)


def pack_site(site: SiteContent) -> bytes:
    """Equal sites give the same bytes, however their values were made."""
    if site.version == 1:
        site = _with_height(site, USUAL_HEIGHT, None)
    return zlib.compress(msgspec.json.encode(_without_defaults(site)), 9)


def _with_height(site: SiteContent, old: float | None, new: float | None) -> SiteContent:
    obstacles = [replace(each, height_m=new) if each.height_m == old else each for each in site.obstacles]
    return replace(site, obstacles=obstacles)


def _without_defaults(value: object) -> object:
    if isinstance(value, msgspec.Struct):
        given = [(field, getattr(value, field.name)) for field in _FIELDS(type(value))]
        return {field.encode_name: _without_defaults(each) for field, each in given if each != field.default}
    if isinstance(value, list | tuple):
        return [_without_defaults(each) for each in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value


def read_site(data: bytes) -> SiteContent:
    """Return the site in arbitrary bytes, or raise `BundleFault`."""
    try:
        site = msgspec.json.decode(zlib.decompressobj().decompress(data, _LARGEST_EXPANDED), type=SiteContent)
    except (zlib.error, *UNREADABLE) as error:
        raise BundleFault(f"its content is no site that this release can read: {error}") from None
    return _with_height(site, None, USUAL_HEIGHT) if site.version == 1 else site
