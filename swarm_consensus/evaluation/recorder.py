"""Records a run as a rosbag2 recording (MCAP) for ``ros2 bag``, Foxglove and PlotJuggler.

Ticks are kept in memory and written at the end of the run, even if it was interrupted. ``recording.mcap`` and
``metadata.yaml`` are in the run folder itself, so the folder is the bag.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.ground_map import DISCOVERED, MOVING
from swarm_consensus.evaluation.marker_record import LinkChange, MarkerRecord
from swarm_consensus.robot.state import Status
from swarm_consensus.simulation.physics.rotation import rotate_back
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.grid import Grid

_STATUS_S = 1.0  # s, between two recorded statuses of a robot
_MARKERS_HZ = 10  # rate of transforms and markers
_NOTHING: Mapping[str, int] = {}


class Recorder:
    """An `Observer` of the engine that keeps a run and writes it.

    Each robot has the topics ``/<robot>/ground_truth``, ``odom``, ``cmd_vel`` and, once a second, ``status``. A world
    with quantities adds ``values`` (all components in world-file order, NaN if unknown) and ``/values_spread`` (the
    robots' disagreement on each quantity). Choices add ``choices`` in the same layout, and batteries add ``battery``,
    once a second. ``/tf`` has the poses of all robots and ``/diagnostics`` their statuses.

    Parameters
    ----------
    names
        Robot names in roster order.
    rate
        Ticks per second.
    markers
        Source of ``/swarm/map`` and ``/swarm/markers``; None omits both topics.
    """

    def __init__(self, names: Sequence[str], rate: int, markers: MarkerRecord | None = None) -> None:
        self._markers = markers
        self._names = tuple(names)
        self._rate = rate
        self._records: list[TickRecord] = []  # stripped of the odometry and of fields that are not written
        self._odometry: list[Array] = []  # (n, 13) position, orientation, velocities; one array is cheaper than many
        self._digest = hashlib.sha256()

    def observe(self, path: Array) -> None:
        """Physics steps are not recorded."""

    def record(self, record: TickRecord) -> None:
        """Keep one tick."""
        assert record.measured is not None, "the engine provides the measured odometry"
        self._odometry.append(record.measured)
        status = record.status if _is_status_tick(record.tick, self._rate) else ()
        unwritten = {"odometry": (), "measured": None, "passed": None, "held": (), "radio": _NOTHING, "readings": ()}
        self._records.append(replace(record, status=status, **unwritten))
        truth = record.truth
        for part in (truth.position, truth.orientation, truth.velocity, truth.angular_velocity):
            self._digest.update(part.tobytes())

    @property
    def digest(self) -> str:
        """SHA-256 of the ground truth so far: equal for two runs if and only if their trajectories are, to the bit."""
        return self._digest.hexdigest()

    def paths(self) -> Array:
        """Return the true positions tick by tick, shape (ticks, n, 3), m."""
        return np.array([record.truth.position for record in self._records]).reshape(-1, len(self._names), 3)

    def write(self, folder: Path, links: Sequence[LinkChange] = (), maps: Mapping[int, Grid] | None = None) -> None:
        """Write ``recording.mcap`` and ``metadata.yaml`` into a run folder.

        `links` lists the maintained links, and `maps` has the discovered map at some ticks.
        """
        from swarm_consensus.evaluation import bag  # noqa: PLC0415 - needs rosbags

        if self._markers is not None:
            self._markers.follow(links)
        with bag.create(folder) as out:
            for topic, kind in self._topics().items():
                out.add(topic, kind, latched=topic == "/swarm/map")
            if maps:
                out.add(DISCOVERED, "nav_msgs/msg/OccupancyGrid", latched=True)
            for record, measured in zip(self._records, self._odometry, strict=True):
                now = record.tick * 1_000_000_000 // self._rate
                for topic, message in self._messages(record, measured, now):
                    out.write(topic, now, message)
                if maps and record.tick in maps:
                    out.write(DISCOVERED, now, bag.occupancy_grid(now, maps[record.tick]))

    def _topics(self) -> dict[str, str]:
        """Return the message type of each topic."""
        numbers, diagnostics = "std_msgs/msg/Float64MultiArray", "diagnostic_msgs/msg/DiagnosticArray"
        shared = {"/clock": "rosgraph_msgs/msg/Clock", "/tf": "tf2_msgs/msg/TFMessage", "/diagnostics": diagnostics}
        own = dict.fromkeys(("ground_truth", "odom"), "nav_msgs/msg/Odometry")
        own |= {"cmd_vel": "geometry_msgs/msg/TwistStamped", "status": diagnostics}
        if any(record.values for record in self._records):
            shared["/values_spread"] = own["values"] = numbers
        if any(record.choices for record in self._records):
            own["choices"] = numbers
        if any(record.charge is not None for record in self._records):
            own["battery"] = "sensor_msgs/msg/BatteryState"
        if self._markers is not None:
            shared["/swarm/markers"] = shared["/swarm/map"] = "visualization_msgs/msg/MarkerArray"
            if self._markers.moving:
                shared[MOVING] = shared["/swarm/map"]
        return shared | {f"/{name}/{topic}": kind for topic, kind in own.items() for name in self._names}

    def _messages(self, record: TickRecord, measured: Array, now: int) -> Iterator[tuple[str, object]]:
        """Yield the topics and messages of one tick, at a time in ns."""
        from swarm_consensus.evaluation import bag  # noqa: PLC0415 - needs rosbags

        truth = _states(record.truth).tolist()
        yield "/clock", bag.clock(now)
        for i, name in enumerate(self._names):
            yield f"/{name}/ground_truth", bag.odometry(now, name, truth[i])
            yield f"/{name}/odom", bag.odometry(now, name, measured[i].tolist())
            if record.alive[i]:
                yield f"/{name}/cmd_vel", bag.command(now, name, record.command[i].tolist())
        if record.values:
            yield "/values_spread", bag.numbers(_spreads(record.values))
        for topic, rows in (("choices", record.choices), ("values", record.values)):
            for name, parts in zip(self._names, rows or (), strict=False):
                if parts is not None:
                    yield f"/{name}/{topic}", bag.numbers([each for part in parts for each in part])
        if record.tick % max(1, self._rate // _MARKERS_HZ) == 0:
            yield "/tf", bag.transforms(now, self._names, truth)
            if self._markers is not None:
                yield from _marker_messages(self._markers, record)
        if _is_status_tick(record.tick, self._rate):
            yield from self._status_messages(record, now)

    def _status_messages(self, record: TickRecord, now: int) -> Iterator[tuple[str, object]]:
        from swarm_consensus.evaluation import bag  # noqa: PLC0415 - needs rosbags

        statuses = []
        for i, (name, status) in enumerate(zip(self._names, record.status, strict=True)):
            if record.charge is not None:
                yield f"/{name}/battery", bag.battery(now, name, float(record.charge[i]))
            if status is not None:
                statuses.append(bag.diagnostic(name, int(status.is_stopped), status.text, _values(status)))
                yield f"/{name}/status", bag.diagnostics(now, statuses[-1:])
        if statuses:
            yield "/diagnostics", bag.diagnostics(now, statuses)


def _marker_messages(markers: MarkerRecord, record: TickRecord) -> Iterator[tuple[str, object]]:
    """Yield the markers of one tick. Each message is complete, so that a viewer can seek to any time."""
    from swarm_consensus.evaluation import bag  # noqa: PLC0415 - needs rosbags

    if record.tick == 0:
        yield "/swarm/map", bag.markers([bag.marker(shape) for shape in markers.ground])
    if markers.moving:
        yield MOVING, bag.markers([bag.marker(shape) for shape in markers.moving.at(record.time)])
    bodies = tuple(
        (shape, frame, not alive)
        for (frame, shapes), alive in zip(markers.bodies.items(), record.alive, strict=True)
        for shape in shapes
    )
    yield "/swarm/markers", bag.swarm_markers(bodies, markers.links(record.tick, record.truth.position))


def _states(truth: Truth) -> Array:
    """Return poses and body-frame velocities in the layout of the odometry, shape (n, 13)."""
    velocities = rotate_back(truth.orientation, np.array((truth.velocity, truth.angular_velocity)))
    return np.concatenate([truth.position, truth.orientation, *velocities], axis=1)


def _is_status_tick(tick: int, rate: int) -> bool:
    """Return whether statuses and batteries are recorded at a tick."""
    return tick % max(1, round(_STATUS_S * rate)) == 0


def _spreads(values: Sequence[tuple[tuple[float, ...], ...] | None]) -> list[float]:
    """Largest difference between two robots' values, in any coordinate, of each quantity; NaN if none has one."""
    found = []
    for each in zip(*[own for own in values if own is not None], strict=True):
        known = np.array([value for value in each if not np.isnan(value).any()])
        found.append(float(np.ptp(known, axis=0).max()) if len(known) else np.nan)
    return found


def _values(status: Status) -> dict[str, str]:
    return {
        "mode": status.mode,
        "state": status.state.value,
        "reason": status.reason.value,
        "held": " ".join(status.held),
        "lost": " ".join(status.lost),
        "active": ", ".join(status.active),
        "dropped": str(status.dropped),
        **{f"value {v.name}": " ".join(map(repr, v.value.tolist())) for v in status.values},
        **{f"spread {v.name}": repr(v.spread) for v in status.values},
        **{key: value for report in status.reports for key, value in report.recorded().items()},
        **({} if status.charge is None else {"charge": repr(status.charge)}),
        **({"errand": status.errand} if status.errand else {}),
        "lambda2": "unknown" if status.lambda2 is None else str(status.lambda2),
    }
