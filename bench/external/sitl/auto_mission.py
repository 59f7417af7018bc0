"""One ArduCopter flies lanes as a plain AUTO mission, which is what a survey is compared with."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from pathlib import Path

import numpy as np

from sitl.arducopter import ArduCopter
from sitl.programs import FIRST, PlanItem

WAYPOINT, RETURN, TAKE_OFF, CHANGE_SPEED = 16, 20, 22, 178  # MAV_CMD numbers
ARM, AUTO = 400, 3  # MAV_CMD_COMPONENT_ARM_DISARM; flight mode
TURNAROUND = 10.0  # m beyond each end of a lane
READY_S, LONGEST_S = 60.0, 900.0


def fly_auto(
    folder: Path,
    pad: Sequence[float],
    parameters: Mapping[str, float],
    size: Sequence[float],
    swath: float,
    height: float,
    speed: float,
) -> tuple[float, float]:
    """Return the time from arming to disarming, s, and the mean speed on lanes, m/s.

    The field has a `size` east and north of the origin, m, and the lanes run east and west.
    """
    count, items = math.ceil(size[1] / swath), [PlanItem(WAYPOINT), PlanItem(TAKE_OFF, up=height)]
    items.append(PlanItem(CHANGE_SPEED, (1.0, speed)))
    norths = (np.arange(count) + 0.5) * size[1] / count
    for lane, north in enumerate(norths.tolist()):
        ends = (-TURNAROUND, size[0] + TURNAROUND)[:: -1 if lane % 2 else 1]
        items += [PlanItem(WAYPOINT, east=east, north=north, up=height) for east in ends]
    with closing(ArduCopter(FIRST + 4, pad[:2], folder, {**parameters, "AUTO_OPTIONS": 3}, True)) as drone:
        now, track = drone.reached(), []

        def run(seconds: float, until: Callable[[], bool] = lambda: False) -> None:
            nonlocal now
            for _ in range(round(seconds / drone.step)):
                drone.allow(now + drone.step)
                now = drone.reached()
                drone.observe()
                track.append((now, *drone.position[:2].tolist()))
                if until():
                    return

        run(READY_S)
        drone.upload([*items, PlanItem(RETURN)])
        run(5.0)
        drone.select(AUTO)
        drone.command(ARM, 1.0)
        run(5.0, lambda: drone.armed)
        if not drone.armed:
            raise RuntimeError(f"ArduCopter has not armed in AUTO: {drone.texts[-3:]}")
        began = now
        run(LONGEST_S, lambda: not drone.armed)
    times, east, north = np.array(track[:: round(0.5 / drone.step)]).T
    is_on_lane = (east > 0.0) & (east < size[0]) & (np.abs(north[:, None] - norths).min(axis=1) < 2.0)
    speeds = np.hypot(np.diff(east), np.diff(north)) / np.diff(times)
    return now - began, float(speeds[is_on_lane[1:] & is_on_lane[:-1]].mean())
