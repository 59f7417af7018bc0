"""Records a run as a rosbag2 recording (MCAP) for ``ros2 bag``, Foxglove and PlotJuggler.

Each tick is written when it happens. ``recording.mcap`` and ``metadata.yaml`` are in the run folder itself, so the
folder is the bag. ``metadata.yaml`` is written last; a folder without it needs `recover`.
"""

from __future__ import annotations

import hashlib
import math
import shutil
import tempfile
import weakref
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import compress, islice
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO

import numpy as np

from swarm_consensus.evaluation.ground_map import DISCOVERED, MOVING, MovingScenery, ground_of
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.shapes import DrawnShape, body, links
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.rotation import rotate_back
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.grid import Grid

_STATUS_S = 1.0  # s, between two recorded statuses of a robot
_MARKERS_HZ = 10  # rate of transforms and markers
_RECORDING, _METADATA = "recording.mcap", "metadata.yaml"
_NUMBERS, _DIAGNOSTICS = "std_msgs/msg/Float64MultiArray", "diagnostic_msgs/msg/DiagnosticArray"
_ODOMETRY, _MARKERS = "nav_msgs/msg/Odometry", "visualization_msgs/msg/MarkerArray"


class MarkerRecord:
    """The shapes of a recording's markers. The live topics have the same ones, so one viewer layout shows both.

    The map, each robot's body in its own frame, and the maintained links at each tick.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.ground = ground_of(scenario)
        self.moving = MovingScenery(scenario)
        self.bodies = {f"{robot.name}/base_link": _body(robot) for robot in robots}
        self._links = MaintainedLinks(len(robots))

    def look(self, record: TickRecord) -> None:
        """Follow the maintained links. Call it for every tick."""
        self._links.look(record)
        self._links.changes.clear()

    def links(self, record: TickRecord) -> DrawnShape:
        """Return the maintained links at the latest tick."""
        points = record.truth.position.tolist()
        return links("swarm", [(points[a], points[b]) for a, b in self._links.ends.T.tolist()])


class TrajectoryDigest:
    """An `Observer` of the engine that hashes the ground truth."""

    def __init__(self) -> None:
        self._hash = hashlib.sha256()

    def observe(self, path: Array) -> None:
        """Physics steps are ignored."""

    def record(self, record: TickRecord) -> None:
        """Take one tick."""
        truth = record.truth
        for part in (truth.position, truth.orientation, truth.velocity, truth.angular_velocity):
            self._hash.update(part.tobytes())

    @property
    def digest(self) -> str:
        """SHA-256 of the ground truth so far: equal for two runs if and only if their trajectories are, to the bit."""
        return self._hash.hexdigest()


class Recorder(TrajectoryDigest):
    """An `Observer` of the engine that writes a run to a file, in constant memory.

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
    folder
        The run folder. With None, the messages go to a temporary file until `write` names a folder.
    estimates_from
        For a real sortie, the Unix time of tick 0, ns. The poses are then the robots' own estimates, and there is no
        topic ``ground_truth``. NaN in a record means that the robot has no such message.
    """

    def __init__(
        self,
        names: Sequence[str],
        rate: int,
        markers: MarkerRecord | None = None,
        folder: Path | None = None,
        *,
        estimates_from: int | None = None,
    ) -> None:
        from swarm_consensus.evaluation import bag  # noqa: PLC0415 - needs rosbags

        super().__init__()
        self._serialise = bag
        self._markers = markers
        self._names = tuple(names)
        self._topics = [bag.RobotTopics(name) for name in names]
        self._rate = rate
        self._folder = folder
        self._simulated, self._start = estimates_from is None, estimates_from or 0
        self._file: BinaryIO = tempfile.TemporaryFile() if folder is None else (folder / _RECORDING).open("w+b")  # noqa: SIM115
        self._close = weakref.finalize(self, _release, self._file)
        self._bag = bag.Bag(self._file)
        shared = {"/clock": "rosgraph_msgs/msg/Clock", "/tf": "tf2_msgs/msg/TFMessage", "/diagnostics": _DIAGNOSTICS}
        if markers is not None:
            shared |= dict.fromkeys(["/swarm/markers", "/swarm/map"], _MARKERS)
            if markers.moving:
                shared[MOVING] = _MARKERS
        own = dict.fromkeys(("ground_truth", "odom") if self._simulated else ("odom",), _ODOMETRY)
        self._declare(shared, own | {"cmd_vel": "geometry_msgs/msg/TwistStamped", "status": _DIAGNOSTICS})
        if markers is not None:
            self._bag.publish("/swarm/map", self._start, bag.markers([bag.marker(shape) for shape in markers.ground]))

    def record(self, record: TickRecord) -> None:
        """Write one tick."""
        super().record(record)
        self._declare_optional(record)
        if self._markers is not None:
            self._markers.look(record)
        now, truth = self._time(record.tick), _states(record.truth).tolist()
        self._write_motion(record, truth, now)
        for topic, message in self._messages(record, truth, now):
            self._bag.publish(topic, now, message)

    def write(self, folder: Path, maps: Iterable[tuple[int, Grid]] | None = None) -> None:
        """Finish ``recording.mcap`` and write ``metadata.yaml``. `maps` has the discovered map at some ticks.

        In the recorder's own folder, this ends the recording. Any other folder gets a copy, and the recording goes on.
        """
        self._bag.flush()
        if folder == self._folder:
            self.close()
        else:
            self._file.seek(0)
            with (folder / _RECORDING).open("wb") as copy:
                shutil.copyfileobj(self._file, copy)
        _finish(folder, ((self._time(tick), grid) for tick, grid in maps or ()))

    def flush(self) -> None:
        """Write the ticks so far, so that `recover` finds them."""
        self._bag.flush()

    def close(self) -> None:
        """Release the file without finishing it."""
        self._close()

    def _time(self, tick: int) -> int:
        return self._start + tick * 1_000_000_000 // self._rate

    def _declare(self, shared: Mapping[str, str], own: Mapping[str, str]) -> None:
        """Declare topics with their message types: those of the swarm, and those that each robot has."""
        topics = {**shared, **{f"/{name}/{topic}": kind for topic, kind in own.items() for name in self._names}}
        for topic, kind in topics.items():
            self._bag.declare(topic, kind, latched=topic == "/swarm/map")

    def _declare_optional(self, record: TickRecord) -> None:
        """Declare the topics of values, choices and batteries at the first tick that has any."""
        first, declared = f"/{self._names[0]}", self._bag.channels
        if record.values and "/values_spread" not in declared:
            self._declare({"/values_spread": _NUMBERS}, {"values": _NUMBERS})
        if record.choices and f"{first}/choices" not in declared:
            self._declare({}, {"choices": _NUMBERS})
        if record.charge is not None and f"{first}/battery" not in declared:
            self._declare({}, {"battery": "sensor_msgs/msg/BatteryState"})

    def _write_motion(self, record: TickRecord, truth: list[list[float]], now: int) -> None:
        """Write the clock, and the states and commands of all robots, at a time in ns."""
        assert record.measured is not None, "the engine provides the measured odometry"
        write, stamp = self._bag.write, self._serialise.clock(now)
        write("/clock", now, stamp)
        rows = truth, record.measured.tolist(), record.command.tolist(), record.alive.tolist()
        for own, true, measured, command, alive in zip(self._topics, *rows, strict=True):
            if self._simulated:
                write(own.ground_truth, now, own.odometry(stamp, true))
            if self._simulated or not math.isnan(measured[0]):
                write(own.odom, now, own.odometry(stamp, measured))
            if alive if self._simulated else not math.isnan(command[0]):
                write(own.cmd_vel, now, own.command(stamp, command))

    def _messages(self, record: TickRecord, truth: list[list[float]], now: int) -> Iterator[tuple[str, object]]:
        """Yield the other topics and messages of one tick."""
        bag = self._serialise
        if record.values:
            yield "/values_spread", bag.numbers(_spreads(record.values))
        for topic, table in (("choices", record.choices), ("values", record.values)):
            for name, parts in zip(self._names, table or (), strict=False):
                if parts is not None:
                    yield f"/{name}/{topic}", bag.numbers([each for part in parts for each in part])
        if record.tick % max(1, self._rate // _MARKERS_HZ) == 0:
            known = [True] * len(truth) if self._simulated else record.alive.tolist()
            yield "/tf", bag.transforms(now, [*compress(self._names, known)], [*compress(truth, known)])
            if self._markers is not None:
                yield from self._marker_messages(self._markers, record)
        if _is_status_tick(record.tick, self._rate):
            yield from self._status_messages(record, now)

    def _status_messages(self, record: TickRecord, now: int) -> Iterator[tuple[str, object]]:
        bag = self._serialise
        statuses = []
        for i, (name, status) in enumerate(zip(self._names, record.status, strict=True)):
            if record.charge is not None and not math.isnan(record.charge[i]):
                yield f"/{name}/battery", bag.battery(now, name, float(record.charge[i]))
            if status is not None:
                statuses.append(bag.diagnostic(name, int(status.is_stopped), status.text, _values(status)))
                yield f"/{name}/status", bag.diagnostics(now, statuses[-1:])
        if statuses:
            yield "/diagnostics", bag.diagnostics(now, statuses)

    def _marker_messages(self, markers: MarkerRecord, record: TickRecord) -> Iterator[tuple[str, object]]:
        """Yield the markers of one tick. Each message is complete, so that a viewer can seek to any time."""
        bag = self._serialise
        if markers.moving:
            yield MOVING, bag.markers([bag.marker(shape) for shape in markers.moving.at(record.time)])
        bodies = tuple(
            (shape, frame, not alive)
            for (frame, shapes), alive in zip(markers.bodies.items(), record.alive.tolist(), strict=True)
            for shape in shapes
        )
        yield "/swarm/markers", bag.swarm_markers(bodies, markers.links(record))


def recover(folder: Path, rate: int, maps: Iterable[tuple[int, Grid]] | None = None) -> None:
    """Finish the recording of a run that was killed, without its last two seconds at most.

    `rate` is in ticks per second, and `maps` has the discovered map at some ticks. A finished recording stays as it is.
    """
    if not (folder / _METADATA).exists():
        (folder / _RECORDING).touch()
        _finish(folder, ((tick * 1_000_000_000 // rate, grid) for tick, grid in maps or ()))


def _finish(folder: Path, maps: Iterable[tuple[int, Grid]]) -> None:
    """Append the discovered map at some times, ns, and the index."""
    from swarm_consensus.evaluation import bag  # noqa: PLC0415 - needs rosbags

    with (folder / _RECORDING).open("r+b") as file:
        out = bag.Bag(file)
        written = out.counts[out.channels[DISCOVERED].number] if DISCOVERED in out.channels else 0  # before a kill
        for now, grid in islice(maps, written, None):
            if DISCOVERED not in out.channels:
                out.declare(DISCOVERED, "nav_msgs/msg/OccupancyGrid", latched=True)
            out.publish(DISCOVERED, now, bag.occupancy_grid(now, grid))
        out.complete(folder / _RECORDING, folder / _METADATA)


def _release(file: BinaryIO) -> None:
    with suppress(OSError):  # a full disk was reported by the write that failed
        file.close()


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


def _body(robot: PlacedRobot) -> tuple[DrawnShape, DrawnShape]:
    """Return a robot's body and name in its own frame."""
    model = robot.model
    shape, name = body(robot.name, model.radius, flies=model.dims == 3)
    return shape if model.footprint is None else replace(shape, size=(*model.footprint, shape.size[2])), name
