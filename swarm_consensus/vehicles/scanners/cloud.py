"""The beams of a sensor_msgs/PointCloud2, cut to the height of the robot's body."""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.safety.sensing.scan import Scan, ScanError
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.scanners.poses import RigidPose

MOST_POINTS = 320_000  # 640 x 480; the conversion delays the tick
SHORTEST_FREE = 1.0  # m; see `cloud_beams`
_TYPES = {7: "f4", 8: "f8"}  # FLOAT32 and FLOAT64 of sensor_msgs/PointField


def cloud_points(message: Any) -> Array:
    """Validate a message, and return its coordinates, (3, k) m, some of which may not be finite. Raises `ScanError`."""
    rows, columns, step = message.height, message.width, message.point_step
    if not 0 < rows * columns <= MOST_POINTS:
        raise ScanError(
            f"it has {rows * columns} points, must have 1 to {MOST_POINTS}: check the driver, or lower its resolution"
        )
    stride = message.row_step if rows > 1 else columns * step  # some publishers leave it 0 for a single row
    if stride < columns * step or len(message.data) != rows * stride:
        raise ScanError(
            f"it has {len(message.data)} bytes, which contradicts height {rows}, width {columns}, point_step {step}"
            f" and row_step {message.row_step}: check its driver"
        )
    fields, order = {field.name: field for field in message.fields}, ">" if message.is_bigendian else "<"
    points = np.empty((3, rows, columns))
    for axis, name in enumerate("xyz"):
        if name not in fields or fields[name].datatype not in _TYPES:
            raise ScanError(f"it has no field {name} of type FLOAT32 or FLOAT64: publish x, y and z in metres")
        kind, offset = np.dtype(order + _TYPES[fields[name].datatype]), fields[name].offset
        if offset + kind.itemsize > step:
            raise ScanError(f"field {name} at offset {offset} ends beyond point_step, {step}: check its driver")
        with np.errstate(invalid="ignore"):  # a signalling NaN
            points[axis] = np.ndarray((rows, columns), kind, message.data, offset, (stride, step))
    return points.reshape(3, -1)


def cloud_beams(points: Array, model: ScannerModel, pose: RigidPose, band: tuple[float, float]) -> Scan:
    """Reduce points to one range per direction. Raises `ScanError`.

    A direction's range is that of its nearest point within the band. Without such a point, a ray to the floor or the
    ceiling shows it free up to where the ray leaves the band. A scan has one `range_max`, which is therefore the least
    of those distances. A direction that would lower it below `SHORTEST_FREE` says nothing, like one without any point.

    Parameters
    ----------
    points
        (3, k) m, in the sensor's frame, whose origin is where the rays start.
    pose
        Of the sensor. Its heading 0 is the centre of the field of view.
    band
        Lowest and highest obstacle point relative to the sensor, m, below and above 0.

    Returns
    -------
    Scan
        Only its beams are set, with angles counted from the centre of the field of view.
    """
    with np.errstate(invalid="ignore", over="ignore"):
        x, y, z = pose.rotation @ points
        distances = np.sqrt(x * x + y * y)
        valid = np.isfinite(distances + z) & (distances > 0.0)  # drivers mark invalid points with NaN or 0, 0, 0
    step = model.field_of_view / model.beams
    sectors = ((np.arctan2(y[valid], x[valid]) + 0.5 * model.field_of_view) % math.tau / step).astype(int)
    distances, z = distances[valid], z[valid]
    sectors = np.minimum(sectors, model.beams)  # one more sector collects what is outside the field of view
    inside = (z >= band[0]) & (z <= band[1])
    nearest, free = np.full(model.beams + 1, math.inf), np.zeros(model.beams + 1)
    np.minimum.at(nearest, sectors[inside], distances[inside])
    z = z[~inside]
    np.maximum.at(free, sectors[~inside], distances[~inside] * (np.clip(z, *band) / z))
    nearest, free = nearest[:-1], free[:-1]
    clear = np.isinf(nearest) & (free >= min(SHORTEST_FREE, model.range))
    most = float(free[clear].min(initial=model.range))
    ranges = np.where(np.isfinite(nearest) | clear, np.where(nearest < most, nearest, math.inf), math.nan)
    if np.count_nonzero(~np.isnan(ranges)) < 2:
        raise ScanError(
            f"fewer than 2 directions have a usable point among its {points.shape[1]}:"
            " check that the sensor is not covered, and heading_rad and cloud_heights_m in the world file"
        )
    return Scan(0, 0.0, ranges, angle_min=0.5 * (step - model.field_of_view), angle_increment=step, range_max=most)
