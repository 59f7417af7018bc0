"""The days of a fleet of real nodes, driven by the commands of docs/fleet.md and judged by the bases' true tracks.

The goal is always far away, so a robot that may move does move. Every wait is for a condition, not for a time.
"""

from __future__ import annotations

import math
import re
import signal
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from dds.lab import SIDES, Lab
from dds.machines import DESK, END_S, ON_BOARD, ROOT, Site, nearest

from swarm_consensus.robot.presets import presets

PAGE = (ROOT / "docs" / "fleet.md").read_text(encoding="utf-8")
WORLD = """\
file_version: 1
name: site
bounds_m: [[-200, -200], [200, 200]]
radio: {{range_m: 60}}
control: {{starts: anywhere, rate_hz: 10, lost_after_s: 3}}
robots:
{robots}
operators: [{{name: ada, role: administrator}}, {{name: bob, role: commander}}]
security: {{seal: identity}}
agreement: {{}}
mission: {{behaviour: go_to, goal_m: [190, 0]}}
duration_s: 60
"""
MOVED_M = 0.3  # a robot that has gone this far is under way
STILL_M = 0.1  # a robot that stands goes less far; it may still be closing in on its setpoint
SPACING_M = 2.5
PATIENCE_S = 120.0  # for one step, enough for a busy computer
POLL_S = 0.1


def documented(start: str, robot: str = "") -> str:
    """Return the manual's first command that starts with a prefix, for another robot."""
    line, *_ = re.findall(rf"^({re.escape(start)}.*?) *(?:#.*)?$", PAGE, re.M)
    return re.sub(r"rover_\d", robot, line)


class Days:
    """A fleet's `founders` and one robot to add, with the steps of their story. Each step asserts its outcome."""

    def __init__(self, site: Site, founders: Sequence[str], newcomer: str) -> None:
        self.site, self.founders, self.newcomer = site, list(founders), newcomer
        self.running: list[str] = []
        self.entries: list[int] = []  # log index of each order
        self._on_site = list(founders)

    def desk(self, command: str, status: int = 0) -> str:
        """Run a command at the desk, and return its output."""
        self.site.log(DESK).unlink(missing_ok=True)
        assert self.site.do(DESK, command, DESK) == status, f"{command}\n{self.site.told()}"
        return self.site.log(DESK).read_text()

    def until(self, what: str, holds: Callable[[], bool]) -> None:
        end = time.monotonic() + PATIENCE_S
        while not holds():
            assert time.monotonic() < end, f"{what}\n{self.site.told()}"
            time.sleep(POLL_S)

    def place(self, robot: str) -> tuple[float, float]:
        self.until(f"no track of {robot}", lambda: bool(self.site.track(robot)))
        track = self.site.track(robot)
        return track[max(track)]

    def says(self, robot: str) -> str:
        """Return the last status in a robot's log."""
        lines = re.findall(r"\[INFO\] \[[\d.]+\] \[\w+\.robot\]: (.*)", self.site.log(robot).read_text())
        return str(lines[-1]) if lines else ""

    def move(self, robots: Sequence[str], still: Sequence[str] = ()) -> None:
        """Wait until each of `robots` has moved, and check that the robots in `still` have not."""
        before = {robot: self.place(robot) for robot in (*robots, *still)}

        def gone(robot: str) -> float:
            return math.dist(self.place(robot), before[robot])

        self.until(f"{robots} do not all move", lambda: all(gone(robot) > MOVED_M for robot in robots))
        assert all(gone(robot) < STILL_M for robot in still), self.site.told()

    def power(self, robot: str, x: float, y: float) -> None:
        """Switch a robot's base on."""
        self.site.start(
            robot, f"exec {ON_BOARD} python3 {ROOT}/test/dds/base.py {robot} {x} {y} track", f"{robot}_base"
        )

    def start(self, robots: Sequence[str]) -> None:
        for robot in robots:
            self.site.log(robot).unlink(missing_ok=True)
            self.site.start(robot, f"exec {documented('sh mission')}", robot)
            self.running.append(robot)

    def stop(self, robot: str) -> None:
        """Shut a robot down as systemd does, by one SIGINT to the main process."""
        process = self.site.processes[robot]
        process.send_signal(signal.SIGINT)
        assert process.wait(END_S) == 0, self.site.told()
        self.running.remove(robot)

    def order(self, x: float, y: float) -> None:
        """Give an order, which must be committed later in the log than all before it."""
        output = self.desk(f"{documented('swarm command halt').replace('halt', f'goto {x} {y}')} --wait {PATIENCE_S}")
        self.entries.append(int(re.findall(r"allowed, entry (\d+)", output)[-1]))
        assert self.entries == sorted(set(self.entries))

    def arm(self, robots: Sequence[str]) -> None:
        """Arm the fleet once these robots have started, since an earlier order does not count for them."""
        self.until(f"{robots} do not all start", lambda: all(map(self.says, robots)))
        self.desk(f"{documented('swarm command arm')} --wait {PATIENCE_S}")

    def word(self, start: str, robot: str, options: str = "", status: int = 0) -> str:
        return self.desk(f"{documented(start, robot)} {options} --wait {PATIENCE_S}", status)

    def deploy(self, arguments: str = "") -> None:
        """Make the folders from a world file without positions, and copy them to the founders."""
        entries = "\n".join(f"  - {{name: {name}, vehicle: turtlebot}}" for name in self.founders)
        (self.site.folder / DESK / "site.yaml").write_text(WORLD.format(robots=entries))
        copies = [documented("rsync", robot) for robot in self.founders]
        self.desk(" && ".join([f"{documented('swarm fleet make')} {arguments}", *copies]))

    def first_day(self) -> None:
        """All robots start and move."""
        self.deploy()
        for number, robot in enumerate(self.founders):
            self.power(robot, 0.0, SPACING_M * number)
        self.start(self.founders)
        self.arm(self.founders)
        self.move(self.founders)

    def evening(self) -> None:
        """All but two shut down one by one. The two still commit an order and move; then they shut down too."""
        for robot in self.running[:-2]:
            self.stop(robot)
        self.order(190.0, 40.0)
        self.move(self.running, still=[robot for robot in self._on_site if robot not in self.running])
        for robot in self.running[:]:
            self.stop(robot)

    def night(self, x: float) -> None:
        """All robots are carried to a column at `x`, in reverse order."""
        assert self.separation() > self.contact, self.site.told()
        files = [self.site.folder / robot / "track.carry" for robot in reversed(self._on_site)]
        for number, file in enumerate(files):
            file.with_suffix(".new").write_text(f"{x} {-SPACING_M * number}")
            file.with_suffix(".new").replace(file)
        self.until("the bases are not carried", lambda: not any(file.exists() for file in files))
        self._on_site.reverse()

    def morning_without(self, absent: str) -> None:
        """The others say that they wait for a robot in repair, and stand until they are told that it is away."""
        self.remove(absent)
        before = {robot: self.place(robot) for robot in self._on_site}
        self.start(self._on_site)
        self.arm(self.running)
        waits = re.compile(rf"waiting for {absent}\b(?!,| and)")
        self.until(f"not all wait for {absent}", lambda: all(waits.match(self.says(each)) for each in self.running))
        assert all(math.dist(self.place(robot), at) < STILL_M for robot, at in before.items())
        assert f"{absent} is away" in self.word("swarm fleet away", absent)
        self.move(self.running)

    def morning(self) -> None:
        """All robots on the site start from their old folders, and move."""
        self.start(self._on_site)
        self.arm(self.running)
        self.move(self.running)

    def remove(self, robot: str) -> None:
        """Take a robot off the site."""
        self.site.stop(f"{robot}_base")
        self._on_site.remove(robot)

    def arrive(self, robot: str) -> None:
        """Put a robot down beside the others and start it. They keep their processes and folders."""
        others = {each: self.site.processes[each] for each in self.running}
        x, y = max((self.place(each) for each in self._on_site), key=lambda place: place[1])
        self.power(robot, x - 2.0 * SPACING_M, y + 2.0 * SPACING_M)
        self._on_site.append(robot)
        self.start([robot])
        self.arm([robot])
        self.move([robot])
        self.move(self.running)
        assert all(process.poll() is None for process in others.values()), self.site.told()

    def add(self) -> None:
        """A new robot joins, which the others' world files do not list."""
        self.desk(f"{documented('swarm fleet add', self.newcomer)} && {documented('rsync', self.newcomer)}")
        self.arrive(self.newcomer)
        assert all(
            self.newcomer not in (self.site.folder / each / "mission/world.yaml").read_text() for each in self.founders
        )

    def retire(self, robot: str) -> None:
        """A running robot is retired: its node says so and exits with status 0, and the others go on."""
        assert f"{robot} is retired" in self.word("swarm fleet retire", robot)
        self._exits_retired(robot)

    def restart_retired(self, robot: str) -> None:
        """A retired robot that is started again exits again."""
        self.start([robot])
        self._exits_retired(robot)

    def _exits_retired(self, robot: str) -> None:
        self.until(f"{robot} does not exit", lambda: self.site.processes[robot].poll() is not None)
        assert self.site.processes[robot].returncode == 0, self.site.told()
        assert f"{robot} is retired and exits" in self.site.log(robot).read_text()
        self.running.remove(robot)
        self.move(self.running, still=[robot])

    def partition(self, cut: Sequence[str]) -> None:
        """A minority is cut off: it stands while the majority moves, and all move once it is back."""
        self.site.lab.plug(cut, SIDES[1])
        self.until(
            f"{cut} do not stop", lambda: all(self.says(robot).startswith(("no quorum", "alone")) for robot in cut)
        )
        self.move([robot for robot in self.running if robot not in cut], still=cut)
        self.site.lab.plug(cut, SIDES[0])

    @property
    def contact(self) -> float:
        """The distance between two centres at which the bodies touch, m."""
        return 2.0 * presets()["turtlebot"].radius

    def separation(self) -> float:
        """Return the smallest distance between two robots so far, m."""
        return nearest([self.site.track(robot) for robot in (*self.founders, self.newcomer)])


@contextmanager
def fleet_of(count: int, folder: Path) -> Iterator[Days]:
    """Set up the machines for `count` founders and a newcomer. Raises `LabError` without network namespaces."""
    names = [f"rover_{number}" for number in range(1, count + 2)]
    lab = Lab([DESK, *names])
    try:
        site = Site(lab, folder, names)
        try:
            yield Days(site, names[:-1], names[-1])
        finally:
            site.close()
    finally:
        lab.close()
