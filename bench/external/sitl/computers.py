"""A drone's computer with a clock of its own, which is wrong at each boot until the real chrony has corrected it.

``SWARM_CHRONYD`` names that program. It runs without the right to set the machine's clock.
"""

from __future__ import annotations

import os
import signal
import struct
import subprocess
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from sitl.arducopter import ArduCopter
from sitl.observer import Observer
from sitl.programs import Sitl, named

_CLOCK = struct.Struct("@6dl")  # the file of own_clock.c
_DEFAULTS = "makestep 1 3\nmaxupdateskew 100.0\n"  # of Debian's chrony.conf
_STEP_S = 0.01


class OwnClock:
    """The system clock of the processes that have its `environment`."""

    def __init__(self, file: Path) -> None:
        self._file, library = file, file.with_name("own_clock.so")
        if not library.exists():
            source = Path(__file__).with_name("own_clock.c")
            subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, source, "-lm"], check=True)
        self.environment = {"LD_PRELOAD": str(library), "OWN_CLOCK": str(file)}

    def set(self, offset: float) -> None:
        """Put it ahead of the machine's clock, s, while none of those processes runs."""
        self._file.write_bytes(_CLOCK.pack(offset, 0.0, 0.0, 0.0, 0.0, 0.0, 0))

    @property
    def offset(self) -> float:
        *settings, valid = _CLOCK.unpack(self._file.read_bytes())
        offset, rate, since = settings[3 * valid : 3 * valid + 3]
        return float(offset + rate * (time.time() - since))


class Computer:
    """`mission` is its copy of the fleet's folder, and `refclock` the line for chrony with the path `socket`."""

    def __init__(self, observer: Observer, mission: Path, program: Sitl, refclock: str, socket: str) -> None:
        self._observer, self._mission, own = observer, mission, mission / "chrony.sock"
        self._processes: list[subprocess.Popen[bytes]] = []
        self.clock = OwnClock(mission.with_suffix(".clock"))
        private = f"cmdport 0\nbindcmdaddress /\npidfile {mission / 'chrony.pid'}\n"
        (mission / "chrony.conf").write_text(_DEFAULTS + private + refclock.replace(socket, str(own)))
        (mission / "local").write_text(f"set -- connection:={program.connection} time_socket:={own}\n")

    def switch_on(self, offset: float) -> None:
        """Boot with a clock that is so far ahead, s."""
        self.clock.set(offset)
        (self._mission / "chrony.pid").unlink(missing_ok=True)
        chrony = f"setpriv --bounding-set=-sys_time --inh-caps=-sys_time {named('SWARM_CHRONYD')} -d -u root -f"
        self._processes = [
            self._observer.start(command, f"{self._mission.name}.log", self._mission, self.clock.environment)
            for command in (f"{chrony} {self._mission / 'chrony.conf'}", "sh start")
        ]

    def cut_power(self) -> None:
        for process in self._processes:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


class Pacer(threading.Thread):
    """Keeps the clocks of stepped ArduCopters at the machine's time, so that their GNSS times agree as real ones do."""

    def __init__(self, programs: Sequence[ArduCopter]) -> None:
        super().__init__(daemon=True)
        self._programs = programs
        self._ends = threading.Event()
        self.start()

    def run(self) -> None:
        while not self._ends.wait(_STEP_S):
            for program in self._programs:
                program.reached()
                program.allow(time.time() - program.started)

    def close(self) -> None:
        self._ends.set()
        self.join()
