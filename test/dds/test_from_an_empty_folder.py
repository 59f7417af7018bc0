"""Follows the tutorial "Your own robot" literally, from an empty folder to three robots that gather. About a minute.

`base.py` replaces the vehicle. The robots do not start at the positions of the world file.
"""

from __future__ import annotations

import math
import re
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from dds.lab import Lab, LabError
from dds.machines import DESK, ON_BOARD, PATIENCE_S, ROOT, Site, nearest

from swarm_consensus.ros.executor import INTERRUPTED

PAGE = (ROOT / "docs" / "tutorials" / "your-robot.md").read_text(encoding="utf-8")
STARTS = {"rover_1": (2.0, 4.5), "rover_2": (2.0, 1.5), "rover_3": (0.5, 2.5)}
GOAL, WITHIN_M, RADIUS_M = (6.0, 3.0), 1.0, 0.2  # as in the tutorial


def block(start: str) -> str:
    """Return the tutorial's commands that start with a prefix."""
    (found,) = (text for text in re.findall(r"^```\w*\n(.*?)^```$", PAGE, re.M | re.S) if text.startswith(start))
    return str(found)


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    try:
        lab = Lab([DESK, *STARTS])
    except LabError as error:
        pytest.skip(f"no network namespaces here: {error}")
    made = Site(lab, tmp_path, STARTS)
    try:
        yield made
    finally:
        made.close()
        lab.close()


@pytest.mark.release
def test_three_robots_start_by_the_tutorial_pass_preflight_gather_and_are_updated_one_at_a_time(site: Site) -> None:
    end = time.monotonic() + PATIENCE_S
    (site.folder / DESK / "site.yaml").write_text(block("# site.yaml"))
    shutil.copytree(ROOT / "examples" / "maps", site.folder / DESK / "examples" / "maps")  # the robots lack it
    for commands in (block("swarm fleet make"), *(copying(robot) for robot in STARTS)):
        assert site.do(DESK, commands, "made") == 0, site.told()
    for robot, (x, y) in STARTS.items():
        site.start(robot, f"exec {ON_BOARD} python3 {ROOT}/test/dds/base.py {robot} {x} {y} track", f"{robot}_base")
        site.start(robot, started(), robot)

    def ready() -> bool:
        """Repeat the tutorial's check, which takes a few seconds each time."""
        assert time.monotonic() < end, site.told()
        site.log("preflight").unlink(missing_ok=True)
        return site.do(DESK, block("swarm preflight"), "preflight") == 0

    def gathered() -> bool:
        tracks = [site.track(robot) for robot in STARTS]
        return all(math.dist(track[max(track)], GOAL) <= WITHIN_M for track in tracks)

    while not ready():
        pass
    assert not re.search("warning|differs", site.log("preflight").read_text()), site.told()
    assert all(math.dist(site.track(robot).popitem()[1], start) < 0.01 for robot, start in STARTS.items())
    assert site.do(DESK, block("swarm command arm"), "arm") == 0, site.told()
    while not gathered():
        assert ready(), site.told()
    for robot in STARTS:  # as `systemctl restart` after an update of the package
        assert site.stop(robot) in (0, INTERRUPTED)
        site.start(robot, started(), robot)
        while not ready():
            pass
        assert "rejoin:=true" in site.log(robot).read_text()
    assert gathered()
    assert nearest([site.track(robot) for robot in STARTS]) > 2.0 * RADIUS_M


def copying(robot: str) -> str:
    """Return the tutorial's copy command, adapted to another robot."""
    return block("rsync").replace("rover_1", robot)


def started() -> str:
    """Return the tutorial's start command as systemd calls it, with its output logged."""
    return (
        f"mkdir -p run; export RUNTIME_DIRECTORY=$PWD/run; exec {block('sh mission').strip().replace('sh ', 'sh -x ')}"
    )
