"""The list of a run's pictures, as ``pictures.csv`` and as OpenDroneMap's ``geo.txt``."""

from __future__ import annotations

import csv
import io
from collections import Counter
from collections.abc import Mapping
from typing import Any

import numpy as np

from swarm_consensus.scenario import Scenario
from swarm_consensus.utilities.geodesy import GeoPlace, to_degrees

TABLE, POSITIONS = "pictures.csv", "geo.txt"
COLUMNS = ("task", "robot", "number", "time_s", "x", "y", "z", "latitude", "longitude", "altitude", "heading")
_FORMULA = ("=", "+", "-", "@")  # a spreadsheet would evaluate a cell that begins with one of these


def image_name(robot: str, index: int) -> str:
    """Return the file name in ``geo.txt`` of a robot's picture. `index` counts its rows in the table, from 0."""
    return f"{robot}_{index + 1:05d}.jpg"


def picture_files(scenario: Scenario, series: Mapping[str, Any]) -> dict[str, str]:
    """Return the text of each file by its name. A world without an ``origin`` has no ``geo.txt``."""
    if "picture_rows" not in series:
        return {}
    rows, origin = np.asarray(series["picture_rows"]).reshape(-1, 8), scenario.origin
    zero = None if origin is None else GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m)
    tasks = [f"'{name}" if name.startswith(_FORMULA) else name for name in series["picture_tasks"].tolist()]
    robots, counts = series["names"].tolist(), Counter[str]()
    table, positions = io.StringIO(), ["EPSG:4326"]
    writer = csv.writer(table, lineterminator="\n")
    writer.writerow(COLUMNS)
    for task, index, number, time, x, y, z, heading in rows[rows[:, 3].argsort(kind="stable")].tolist():
        robot, place = robots[int(index)], ("", "", "")
        if zero is not None:
            latitude, longitude = to_degrees(zero, x, y)
            place = (f"{latitude:.8f}", f"{longitude:.8f}", f"{zero.altitude + z:.3f}")
            positions.append(f"{image_name(robot, counts[robot])} {place[1]} {place[0]} {place[2]}")
        counts[robot] += 1
        writer.writerow((tasks[int(task)], robot, int(number), f"{time:.3f}", x, y, z, *place, heading))
    return {TABLE: table.getvalue()} | ({} if zero is None else {POSITIONS: "\n".join(positions) + "\n"})
