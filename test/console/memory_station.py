"""A ground station with in-memory robots, so that tests know the exact tick of each click."""

from __future__ import annotations

import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.console.ordering import OrderBook
from swarm_consensus.console.picture import SwarmPicture
from swarm_consensus.errors import SwarmError
from swarm_consensus.network.frame import notes_of
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
from swarm_consensus.systems.operators.roles import sign
from swarm_consensus.systems.operators.station import desk


class MemoryStation(Device):
    """Stands in the simulated world, and behind the page; an `Observer` of the engine, too."""

    def __init__(self, world: Path, operator: str) -> None:
        scenario = load(world)
        self.robots = place(scenario, np.random.default_rng(0))
        self.simulation = Engine(scenario, self.robots, KinematicWorld(scenario, self.robots), np.random.default_rng(1))
        self.simulation.devices = (*self.simulation.devices, self)
        self.simulation.observers.append(self)
        self.side = desk(world, operator, (), "simulated")
        self.picture, self.book = SwarmPicture(scenario, self.robots), OrderBook(operator, len(self.robots))
        self.touched = self.moved = 0  # ticks: of the newest order, and in which any robot allowed itself to move last
        self._lock = threading.RLock()
        self._number, self._packet = 1000, b""  # above those of the world's own commands

    # in the world

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        with self._lock:
            body = self.book.due()
            if body is not None:
                self._number += 1
                self._packet = packet_of(sign(self.side.key, self._number, body, self.side.swarm))
            if self._packet and (body is not None or now.tick % 10 == 0):
                for frames in heard:
                    frames.append(self._packet)

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        with self._lock:
            for data in frames:
                frame = None if data is None else self.side.ears.frame(data)
                if frame is None:
                    continue
                self.picture.take_frame(frame, now.time)
                for answer in filter(None, map(read_answer, notes_of(frame, RULING))):
                    if (answer[0].author, answer[0].number) == (self.side.key.public.raw, self._number):
                        self.book.answer(answer[1])
                        self._packet = b"" if answer[1].index else self._packet

    def record(self, record: TickRecord) -> None:
        with self._lock:
            for robot, status in zip(self.robots, record.status, strict=True):
                if status is not None:
                    self.picture.take_status(robot.name, status, record.time)
            self.book.update(self.picture.status)
            if any(status is not None and status.velocity.any() for status in record.status):
                self.moved = record.tick

    def observe(self, path: Array) -> None: ...

    # behind the page

    def moment(self) -> dict[str, Any]:
        with self._lock:
            return self.picture.moment(self.simulation.time)

    def lists(self) -> dict[str, Any]:
        with self._lock:
            now = self.simulation.time
            orders = self.book.lines(self.picture.names, self.picture.status, now)
            return {"status": self.picture.statuses(now), "orders": orders, "proposal": None}

    def give(self, words: Sequence[str], to: Sequence[str]) -> str:
        try:
            body = self.side.asked(words, to)
        except SwarmError as error:
            return str(error)
        with self._lock:
            self.touched = self.simulation.tick
            return self.book.give(" ".join([*words, *to]), body, self.simulation.time)

    def dismiss(self, place: Sequence[float]) -> None: ...

    def read_journal(self, robot: str) -> None: ...


@contextmanager
def flying(world: Path, operator: str) -> Iterator[MemoryStation]:
    """Run a world in a thread, with a station of an operator."""
    station = MemoryStation(world, operator)
    thread = threading.Thread(target=run_in_memory, args=(station.simulation,), kwargs={"realtime": True})
    thread.start()
    try:
        yield station
    finally:
        station.simulation.last_tick = 0
        thread.join()
