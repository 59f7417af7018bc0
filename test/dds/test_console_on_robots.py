"""The console with real nodes, keys and fleet folders, in network namespaces."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

pytest.importorskip("aiohttp")

from dds.days import WORLD, Days, fleet_of
from dds.desk_console import DeskConsole
from dds.lab import LabError

FENCE = [[-50.0, -50.0], [195.0, -50.0], [195.0, 50.0], [-50.0, 50.0]]


@pytest.fixture
def days(tmp_path: Path) -> Iterator[Days]:
    with ExitStack() as stack:
        try:
            made = stack.enter_context(fleet_of(2, tmp_path))
        except LabError as error:
            pytest.skip(f"no network namespaces here: {error}")
        yield made


def failures(console: DeskConsole, robot: str) -> list[str] | None:
    """Return the checks that a robot fails; None until its measurements have arrived."""
    checks = {each["text"].partition(":")[0]: each["passed"] for each in console.row(robot)["preflight"] or ()}
    return [name for name, passed in checks.items() if not passed] if "disk" in checks else None


def has_fence(console: DeskConsole) -> bool:
    shown = [(each["author"], each["points"], each["all"]) for each in console.seen["in_force"]]
    return shown == [("bob", FENCE, True)]


@pytest.mark.release
def test_console_shows_preflight_and_anothers_fence_and_changes_the_fleet(days: Days) -> None:
    first, second = days.founders
    days.deploy()
    days.power(first, 0.0, 0.0)
    days.start(days.founders)
    console = DeskConsole(days)
    days.until(
        "the missing driver is not shown", lambda: {"odometry", "commands"} <= {*(failures(console, second) or ())}
    )
    days.power(second, 0.0, 2.5)
    corners = " ".join(f"{x},{y}" for x, y in FENCE)
    days.desk(f"swarm command --operator bob --wait 120 -- fence {corners}")
    days.until("the repair is not shown", lambda: failures(console, second) == [])
    days.until("no link quality", lambda: console.row(second)["link"]["neighbours"])
    console.close()

    console = DeskConsole(days)
    days.until("the fence is not shown after a restart", lambda: has_fence(console))
    added = console.act("add", values={"name": days.newcomer, "vehicle": "turtlebot"})
    assert f"fleet/{days.newcomer}/ robot@{days.newcomer}:mission" in added["text"]
    days.until("the new robot has no row", lambda: bool(console.row(days.newcomer)))
    refused = console.act("away", robots=[second])
    assert not refused["ok"]
    assert f"{second} is running" in refused["text"]
    assert console.act("retire", robots=[second])["ok"]
    days.until("the retirement is not shown", lambda: console.row(second)["gone"] == "retired")
    assert f"{second}: retired" in days.desk("swarm fleet check")
    console.close()


@pytest.mark.release
def test_console_arms_and_halts_a_fleet_without_a_log(days: Days, monkeypatch: pytest.MonkeyPatch) -> None:
    def give(order: str) -> None:
        console.send(order=[order])
        days.until(f"{order} is not confirmed", lambda: (f"{order} for all robots", days.founders) in obeyed())

    def obeyed() -> list[tuple[str, list[str]]]:
        return [(each["words"], each["obeyed"]) for each in console.seen.get("orders", ())]

    without_log = WORLD.replace("agreement: {{}}\n", "").replace(", {{name: bob, role: commander}}", "")
    monkeypatch.setattr("dds.days.WORLD", without_log)
    days.deploy()
    for number, robot in enumerate(days.founders):
        days.power(robot, 0.0, 2.5 * number)
    days.start(days.founders)
    console = DeskConsole(days)
    days.until("the robots are not ready", lambda: all(failures(console, each) == [] for each in days.founders))
    give("arm")
    days.move(days.founders)
    give("halt")
    assert all("halted by ada" in days.says(robot) for robot in days.founders)
    console.close()
    assert "Traceback" not in days.site.told()
