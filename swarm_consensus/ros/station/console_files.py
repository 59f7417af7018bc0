"""The console's options, and what it reads from the world file and the keys that they name."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.preflight.checks import digest, settings_digest
from swarm_consensus.ground_station.preflight.live import LocalWorld
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import PlacedRobot, placed_roster
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.public import OperatorStation, Order, Seal, desk, listener


@dataclass(frozen=True, slots=True)
class ConsoleOptions:
    """The console's address and operator."""

    scenario: Path  # world file with placed robots, the same as on the robots
    operator: str = ""  # operator whose private key signs orders; '': read-only
    seal: Seal = "identity"  # frame authentication; ``simulated`` for a local real-time simulation
    keys: Path | None = None  # key directory
    swarm: str = ""  # swarm name that signatures are bound to
    address: str = "127.0.0.1"  # address on which the server listens
    port: int = 8765
    sim_time: bool = False  # the robots run in simulated time
    link: LinkSettings | None = None  # to real robots; None: only the topic /swarm/air


@dataclass(frozen=True, slots=True)
class ConsoleFiles:
    """One version of the world file, with the keys of its robots."""

    scenario: Scenario
    robots: Sequence[PlacedRobot]
    names: tuple[str, ...]
    side: OperatorStation
    preflight: LocalWorld | None  # None: the robots are simulated, and make no measurements


def read_files(options: ConsoleOptions) -> ConsoleFiles:
    """Read the world file and the keys. Raises `SwarmError` if one is missing or invalid."""
    path, where = options.scenario, (options.seal, options.keys, options.swarm)
    scenario = load(path)
    robots = placed_roster(scenario)
    names = tuple(robot.name for robot in robots)
    if options.operator:
        side = desk(scenario, options.operator, (), *where)
    else:
        unused = PrivateKey(secrets.token_bytes(32))  # a read-only console sends nothing
        side = OperatorStation(unused, b"", listener(scenario, names, *where), None, lambda *_: Order("look"))
    if options.seal == "simulated":
        return ConsoleFiles(scenario, robots, names, side, None)
    texts = digest(path.read_bytes()), settings_digest(load(path, judged=False, moves=False))
    return ConsoleFiles(scenario, robots, names, side, LocalWorld(agent_configs(scenario, robots), *texts))


class Additions:
    """Watches the world file for robots that are appended to the roster `names`.

    A thread reads the files, because for a large fleet that would delay a halt.
    """

    def __init__(self, options: ConsoleOptions, names: tuple[str, ...]) -> None:
        self._options, self._names = options, names
        self._changed = 0  # ns, modification time of the version last read
        self._thread = ThreadPoolExecutor(1)
        self._reading: Future[ConsoleFiles | None] = self._thread.submit(self._read)

    def poll(self) -> ConsoleFiles | None:
        """Return the files if the roster has grown since the last call."""
        if not self._reading.done():
            return None
        files, self._reading = self._reading.result(), self._thread.submit(self._read)
        return files

    def _read(self) -> ConsoleFiles | None:
        with suppress(OSError, SwarmError):  # the file is being edited, or a key has not been written yet
            changed = self._options.scenario.stat().st_mtime_ns
            if changed != self._changed:
                files, self._changed = read_files(self._options), changed
                if files.names != self._names == files.names[: len(self._names)]:
                    self._names = files.names
                    return files
        return None
