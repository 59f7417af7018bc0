"""Checks of what is not on the robots' map, unknown obstacles and pedestrians, and of the means to sense it."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import pairwise

from swarm_consensus.scenario import Obstacle, Pedestrian, Robot, Scenario
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.scenario.world import ScanOutage, is_temporary

_WALK = ("speed_m_s", "from_s", "repeat")  # fields that `times_s` replaces
_ROUNDED = 1e-6  # m/s


def unmapped_problems(scenario: Scenario) -> Iterator[str]:
    for index, obstacle in enumerate(sure(lambda: scenario.obstacles)):
        yield from sure(_obstacle_problems, f"obstacles[{index}]", obstacle)
    for index, pedestrian in enumerate(sure(lambda: scenario.pedestrians)):
        yield from sure(_pedestrian_problems, f"pedestrians[{index}]", pedestrian)
    for index, entry in enumerate(sure(lambda: scenario.robots)):
        yield from sure(_outage_problems, scenario, f"robots[{index}].sensors.scan_outages", entry)
    for find in (_people_problems, _sight_problems, _expect_problems, _scanner_problems):
        yield from sure(find, scenario)


def _obstacle_problems(path: str, obstacle: Obstacle) -> Iterator[str]:
    if obstacle.known and is_temporary(obstacle):
        field = "from_s" if obstacle.from_s else "until_s"
        yield f"{path}.{field} is given, but the robots' map does not change; add known: false"
    if not obstacle.known and obstacle.keep_out:
        yield f"{path}.known is false, but no scanner can sense a keep_out zone; remove one of the two"
    yield from _order_problems(path, obstacle)


def _order_problems(path: str, part: Obstacle | ScanOutage) -> Iterator[str]:
    if part.until_s is not None and part.until_s <= part.from_s:
        yield f"{path}.until_s is {part.until_s:g}, must be after from_s, which is {part.from_s:g}"


def _pedestrian_problems(path: str, pedestrian: Pedestrian) -> Iterator[str]:
    points, times = pedestrian.path_m, pedestrian.times_s
    if not points:
        yield f"{path}.path_m is empty, must have at least one point [x, y]"
    for index in [index for index, point in enumerate(points) if len(point) != 2][:1]:
        yield f"{path}.path_m[{index}] has {len(points[index])} numbers, must be [x, y]"
    if not times:
        return
    if len(times) != len(points):
        yield f"{path}.times_s has {len(times)} times, must have one for each of the {len(points)} points of path_m"
    for index in [index for index in range(1, len(times)) if times[index] <= times[index - 1]][:1]:
        yield f"{path}.times_s[{index}] is {times[index]:g}, must be after the time before it, {times[index - 1]:g}"
    for field in _WALK:
        if getattr(pedestrian, field) != getattr(Pedestrian(path_m=[]), field):
            yield f"{path}.{field} is given, but times_s sets the pace; remove one of the two"


def _outage_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    for index, outage in enumerate(entry.sensors.scan_outages):
        yield from _order_problems(f"{path}[{index}]", outage)
        count = len(model_of(scenario, entry.vehicle).scanners)
        if not count:
            yield f"{path}[{index}] is given, but a {entry.vehicle} has no scanner; remove it"
        elif outage.scanner is not None and outage.scanner >= count:
            yield f"{path}[{index}].scanner is {outage.scanner}, must be below {count}: the first scanner is 0"


def _people_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.people is not None and not any(model.scanners for model in models_of(scenario)):
        yield "people is given, but no robot has a scanner to see them; give a vehicle a scanner, or remove people"


def _sight_problems(scenario: Scenario) -> Iterator[str]:
    """Report unknown walls that could cut a maintained link, because a robot cannot keep its line of sight."""
    count = sum(len(names_of(entry)) for entry in scenario.robots)
    if scenario.radio.walls != "block" or not scenario.control.redundancy or count < 2:
        return
    walls = [index for index, each in enumerate(scenario.obstacles) if not (each.known or is_temporary(each))]
    models = {entry.name or entry.group: model_of(scenario, entry.vehicle) for entry in scenario.robots}
    unfit = [name for name, model in models.items() if model.dims == 3 or not model.scanners]
    if walls and unfit:
        yield (
            f"obstacles[{walls[0]}].known is false and radio.walls is block, but '{unfit[0]}' is not a rover with a "
            "scanner, so its links cannot be kept clear of that obstacle; use such a rover, or set known to true, "
            "radio.walls to pass or control.redundancy to 0"
        )


def _expect_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.expect.pedestrian_contacts is not None and not scenario.pedestrians:
        yield "expect.pedestrian_contacts is given, but there are no pedestrians; add some, or remove it"


def _scanner_problems(scenario: Scenario) -> Iterator[str]:
    if any(vehicle.scanner is not None for vehicle in scenario.vehicles.values()):
        from swarm_consensus.scenario.checks.scanners import scanner_problems  # noqa: PLC0415 - most worlds have none

        yield from scanner_problems(scenario)


def unmapped_notes(scenario: Scenario) -> list[str]:
    """Return why the robots of a valid world may hit what is not on their map."""
    notes, people = [], scenario.people
    blind = sorted({entry.vehicle for entry in scenario.robots if not model_of(scenario, entry.vehicle).scanners})
    hazards = ["unknown obstacles"] * any(not each.known for each in scenario.obstacles)
    hazards += ["people"] * bool(scenario.pedestrians or people)
    if blind and hazards:
        notes.append(f"robots without a scanner ({', '.join(blind)}) do not avoid {' or '.join(hazards)}")
    if not any(model.scanners for model in models_of(scenario)):
        return notes
    if scenario.pedestrians and people is None:
        notes.append("there are pedestrians but no section people: robots may touch a moving person at full speed")
    speeds = [top_speed(each) for each in scenario.pedestrians]
    if people is not None and (count := sum(speed > people.walking_speed_m_s + _ROUNDED for speed in speeds)):
        notes.append(
            f"people.walking_speed_m_s is {people.walking_speed_m_s:g}, but {count} of the pedestrians are faster, up "
            f"to {max(speeds):.2f} m/s: the contact speed is not guaranteed for them"
        )
    from swarm_consensus.scenario.checks.scanners import scanner_notes  # noqa: PLC0415 - most worlds have none

    by_field = {note.partition(",")[0]: note for note in scanner_notes(scenario)}  # one for all robots of a vehicle
    return [*notes, *by_field.values()]


def top_speed(pedestrian: Pedestrian) -> float:
    """Return the speed of a pedestrian's fastest leg, m/s."""
    if not pedestrian.times_s:
        return pedestrian.speed_m_s if len(pedestrian.path_m) > 1 else 0.0
    legs = zip(pairwise(pedestrian.path_m), pairwise(pedestrian.times_s), strict=True)
    return max((math.dist(*ends) / (after - before) for ends, (before, after) in legs), default=0.0)
