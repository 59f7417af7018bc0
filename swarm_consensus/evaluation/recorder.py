"""The recorder: a run as a rosbag2 recording (MCAP) that ``ros2 bag``, Foxglove and PlotJuggler open.

What is written of ticks is kept in memory as they come, which costs next to no time, and is written at the end, also
of a run that was interrupted. ``recording.mcap`` and ``metadata.yaml`` lie in the run folder itself, so that the folder
is the bag.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from itertools import groupby
from pathlib import Path
from typing import Any

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.encoding import (
    LATCHED,
    TYPES,
    Stencil,
    clock,
    command,
    diagnostic,
    diagnostics,
    encoded,
    header,
    numbers,
    odometry,
    transforms,
)
from swarm_consensus.evaluation.marker_record import LinkChange, MarkerRecord
from swarm_consensus.evaluation.mcap import McapWriter, joined
from swarm_consensus.robot.state import Status
from swarm_consensus.simulation.physics.rotation import rotate_back
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

_STATUS_S = 1.0  # s, between two recorded statuses of a robot
MOVES_HZ = 10  # transforms and markers a second
_BLOCK = 10  # ticks whose messages are made at once: more of them would not stay in the processor's cache
_NOTHING: Mapping[str, int] = {}


class Recorder:
    """Keeps a run and writes it; an `Observer` of the engine.

    Parameters
    ----------
    names
        The roster's names: topics are ``/<robot>/ground_truth``, ``odom``, ``cmd_vel`` and ``status``,
        and where there are quantities ``values``: all their numbers in the order of the scenario, NaN for none. How
        far robots differ about each quantity is in ``/values_spread``. Where there are choices ``choices``, likewise.
        Where there are batteries ``battery``, once a second. ``/tf`` has all bodies, ``/diagnostics`` all statuses.
    rate
        Ticks a second.
    markers
        Makes ``/swarm/map`` and ``/swarm/markers``; None: they are left out.
    """

    def __init__(self, names: Sequence[str], rate: int, markers: MarkerRecord | None = None) -> None:
        self._markers = markers
        self._names = tuple(names)
        self._rate = rate
        self._records: list[TickRecord] = []  # without what is not written, and without odometry
        self._odometry: list[Array] = []  # (n, 13) position, orientation, velocities: one array for many small ones
        self._digest = hashlib.sha256()

    def observe(self, path: Array) -> None:
        """Physics steps are not recorded."""

    def record(self, record: TickRecord) -> None:
        """Keep one tick."""
        assert record.measured is not None, "the engine says what it measured"
        self._odometry.append(record.measured)
        status = record.status if _is_seldom(record.tick, self._rate) else ()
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

    def write(self, folder: Path, links: Sequence[LinkChange] = ()) -> None:
        """Write ``recording.mcap`` and ``metadata.yaml`` into a run folder, with the links that were held."""
        writer = McapWriter(folder)
        told = any(record.values for record in self._records)
        charged = any(record.charge is not None for record in self._records)
        chosen = any(record.choices for record in self._records)
        if self._markers is not None:
            self._markers.follow(links)
        topics = _Topics(writer, self._names, told, charged, chosen, self._markers)
        for _, block in groupby(zip(self._records, self._odometry, strict=True), _alike):
            records, measured = zip(*block, strict=True)
            topics.write(records, measured, self._rate)
        writer.close()


class _Topics:
    """The topics of one recording."""

    def __init__(
        self,
        writer: McapWriter,
        names: Sequence[str],
        told: bool,
        charged: bool,
        chosen: bool,
        markers: MarkerRecord | None,
    ) -> None:
        self._markers = markers
        self._writer = writer
        self._names = names

        topic = writer.topic
        self._clock = topic("/clock", "rosgraph_msgs/msg/Clock")
        self._truth = [topic(f"/{name}/ground_truth", "nav_msgs/msg/Odometry") for name in names]
        self._odometry = [topic(f"/{name}/odom", "nav_msgs/msg/Odometry") for name in names]
        self._command = [topic(f"/{name}/cmd_vel", "geometry_msgs/msg/TwistStamped") for name in names]
        self._spread = topic("/values_spread", "std_msgs/msg/Float64MultiArray") if told else None
        self._values = [topic(f"/{name}/values", "std_msgs/msg/Float64MultiArray") for name in names if told]
        self._choices = [topic(f"/{name}/choices", "std_msgs/msg/Float64MultiArray") for name in names if chosen]
        self._battery = [topic(f"/{name}/battery", "sensor_msgs/msg/BatteryState") for name in names if charged]
        self._tf = topic("/tf", "tf2_msgs/msg/TFMessage")
        self._diagnostics = topic("/diagnostics", "diagnostic_msgs/msg/DiagnosticArray")
        if markers is not None:
            self._shown = topic("/swarm/markers", "visualization_msgs/msg/MarkerArray")
            self._ground = topic("/swarm/map", "visualization_msgs/msg/MarkerArray", [LATCHED])
        self._status = [topic(f"/{name}/status", "diagnostic_msgs/msg/DiagnosticArray") for name in names]
        self._frames = Stencil(transforms(names))
        self._bodies = [(self._clock, clock())]
        for name, *topics in zip(names, self._truth, self._odometry, strict=True):
            message = odometry(name)
            self._bodies += [(topic, message) for topic in topics]
        self._commands = [(topic, command(name)) for topic, name in zip(self._command, names, strict=True)]
        self._alive = np.arange(len(names))  # whose commands are in `_regular`
        self._regular, self._entries = self._make()

    def _make(self) -> tuple[Stencil, NDArray[np.uint64]]:
        """Return the messages of every tick while the same robots live, and what the writer is to know of them."""
        records, entries = joined([*self._bodies, *(self._commands[robot] for robot in self._alive.tolist())])
        return Stencil(records), entries

    def write(self, records: Sequence[TickRecord], measured: Sequence[Array], rate: int) -> None:
        """Write some ticks in which the same robots live, with what was measured in each."""
        alive = np.flatnonzero(records[0].alive)
        if not np.array_equal(alive, self._alive):
            self._alive = alive
            self._regular, self._entries = self._make()
        times = np.array([record.tick for record in records]) * 1_000_000_000 // rate
        truth = _moved([record.truth for record in records])
        commands = np.array([record.command for record in records])[:, alive]
        regular = self._regular.filled(times, np.concatenate((truth, measured), axis=2), commands)
        frames = self._frames.filled(times, truth[:, :, :7])
        for tick, (record, now) in enumerate(zip(records, times.tolist(), strict=True)):
            self._writer.put(now, regular[tick].data, self._entries)
            if self._spread is not None and record.values:
                self._writer.write(self._spread, now, numbers(_spreads(record.values)))
            if record.tick % max(1, rate // MOVES_HZ) == 0:
                self._write_moves(record, now, frames[tick].data)
            for topics, said in ((self._choices, record.choices), (self._values, record.values)):
                for number, parts in enumerate(said or ()):
                    if parts is not None:
                        self._writer.write(topics[number], now, numbers([each for part in parts for each in part]))
            if _is_seldom(record.tick, rate):
                self._write_seldom(record, now)

    def _write_moves(self, record: TickRecord, now: int, frames: memoryview) -> None:
        self._writer.write(self._tf, now, frames)
        if self._markers is None:
            return
        if record.tick == 0:
            self._writer.write(self._ground, now, self._markers.ground)
        self._writer.write(self._shown, now, *self._markers.at(record.tick, record.truth.position, record.alive))

    def _write_seldom(self, record: TickRecord, now: int) -> None:
        told = []
        for i, name in enumerate(self._names):
            status = record.status[i]
            if record.charge is not None:
                self._put(self._battery[i], now, _charge(float(record.charge[i]), now, name))
            if status is not None:
                told.append(diagnostic(name, 0 if status.mode == "moving" else 1, status.mode, _values(status)))
                self._writer.write(self._status[i], now, diagnostics(now, told[-1:]))
        if told:
            self._writer.write(self._diagnostics, now, diagnostics(now, told))

    def _put(self, topic: int, now: int, message: Any) -> None:
        self._writer.write(topic, now, encoded(message))


def _moved(truth: Sequence[Truth]) -> Array:
    """Return where bodies are and how they move in their own frames, as odometry has it, (t, n, 13)."""
    position, orientation, velocity, spin = (
        np.array([getattr(each, name) for each in truth])
        for name in ("position", "orientation", "velocity", "angular_velocity")
    )
    moves = rotate_back(orientation.reshape(-1, 4), np.array((velocity.reshape(-1, 3), spin.reshape(-1, 3))))
    return np.concatenate([position, orientation, *moves.reshape(2, *velocity.shape)], axis=2)


def _alike(tick: tuple[TickRecord, Array]) -> tuple[int, bytes]:
    """Return what ticks have in common that are written at once."""
    record, _ = tick
    return record.tick // _BLOCK, record.alive.tobytes()


def _is_seldom(tick: int, rate: int) -> bool:
    """Tell whether statuses and batteries are recorded at a tick."""
    return tick % max(1, round(_STATUS_S * rate)) == 0


def _spreads(values: Sequence[tuple[tuple[float, ...], ...] | None]) -> list[float]:
    """Largest difference between two robots' values, in any coordinate, of each quantity; NaN if nobody tells one."""
    found = []
    for each in zip(*[told for told in values if told is not None], strict=True):
        known = np.array([value for value in each if not np.isnan(value).any()])
        found.append(float(np.ptp(known, axis=0).max()) if len(known) else np.nan)
    return found


def _charge(share: float, now: int, name: str) -> Any:
    unknown = dict.fromkeys(("voltage", "temperature", "current", "charge", "capacity", "design_capacity"), np.nan)
    kinds = dict.fromkeys(("power_supply_status", "power_supply_health", "power_supply_technology"), 0)
    cells = dict.fromkeys(("cell_voltage", "cell_temperature"), np.zeros(0, dtype=np.float32))
    words = {"location": "", "serial_number": name}
    return TYPES["sensor_msgs/msg/BatteryState"](
        header=header(now, ""), percentage=share, present=True, **unknown, **kinds, **cells, **words
    )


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
        **({f"log {k}": str(v) for k, v in asdict(status.facts).items()} if status.facts else {}),
        **({} if status.charge is None else {"charge": repr(status.charge)}),
        **({"errand": status.errand} if status.errand else {}),
        **{f"permit {p.queue}": f"{p.token} {p.slot} {p.left}" for p in status.permits},
        "lambda2": "unknown" if status.lambda2 is None else str(status.lambda2),
    }
