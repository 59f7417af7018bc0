"""An estimate of the bottleneck of a site for the tasks of its world file, as ``swarm check`` prints it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from itertools import pairwise

import numpy as np

from swarm_consensus.motion.planning.zone_costs import PASSAGE_S
from swarm_consensus.rovers.site.zones import zones_of
from swarm_consensus.systems.tasks.deliveries.queues import occupancy
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.texts import printable
from swarm_consensus.systems.zones.checks import LaneMap
from swarm_consensus.utilities.arrays import Array, length

_SAMPLE = 20  # tasks, spread over the file


def bottleneck(site: TaskSite) -> Iterator[str]:
    """Yield a sentence if rovers serve several tasks between named places. They take them in the order of the file."""
    scenario, places = site.scenario, {place.name: place for place in site.scenario.places}
    tasks = [task for task in scenario.tasks if task.stops and all(stop.place in places for stop in task.stops)]
    rovers = [each.model for each in site.workers.values() if each.model.dims == 2] if len(tasks) > 1 else []
    if not rovers:
        return
    model = max(rovers, key=rovers.count)
    sample = [tasks[index] for index in np.unique(np.linspace(0, len(tasks) - 1, _SAMPLE).astype(int))]
    stops = [stop for task in sample for stop in task.stops]
    zones = zones_of(scenario, model.speed)
    lanes, fleet = LaneMap(scenario, model), f"the fleet of {len(rovers)}"

    @cache
    def way(start: str, end: str) -> Array:
        return lanes.way(places[start].at_m, places[end].at_m)

    busy = defaultdict[str, float](float)  # s, by resource
    for before, stop in pairwise([stops[-1], *stops]):
        path, at_station = way(before.place, stop.place), occupancy(stop.stay_s, places[stop.place].approach_m or 0.0)
        busy[f"the station {printable(stop.place)}"] += at_station
        busy[fleet] += (at_station + float(length(np.diff(path, axis=0)).sum()) / model.speed) / len(rovers)
        for zone in lanes.traffic.limited_on(path) if zones else ():
            busy[f"the zone {printable(zones[zone].name)}"] += PASSAGE_S / zones[zone].capacity
    rates = sorted([(round(3600.0 * len(sample) / seconds), name) for name, seconds in busy.items() if seconds])
    then = "".join(f"; next is {name}, with {rate}" for rate, name in rates[1:2])
    for rate, name in rates[:1]:
        yield f"the estimated bottleneck is {name}: about {rate} of these tasks per hour, without their actions{then}"
