"""A desk that hears only the first of two real nodes, in network namespaces."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

pytest.importorskip("aiohttp")

from dds.days import PATIENCE_S, Days, documented, fleet_of
from dds.desk_console import DeskConsole
from dds.lab import LabError
from dds.machines import DESK


@pytest.fixture
def days(tmp_path: Path) -> Iterator[Days]:
    with ExitStack() as stack:
        try:
            made = stack.enter_context(fleet_of(2, tmp_path))
            made.site.lab.isolate([DESK, made.founders[1]])
        except LabError as error:
            pytest.skip(f"no network namespaces here: {error}")
        yield made


@pytest.mark.release
@pytest.mark.parametrize("link", ["dds", "udp"])
def test_robot_beyond_one_hop_passes_preflight_is_shown_and_takes_an_order(days: Days, link: str) -> None:
    near, far = days.founders
    days.deploy(f"link:={link}")
    days.power(near, 0.0, 0.0)
    days.power(far, 0.0, 2.5)
    days.start(days.founders)
    days.arm(days.founders)
    days.move(days.founders)
    page = days.desk(f"{documented('swarm preflight')} --wait {PATIENCE_S}")
    assert "2 of 2 directed links up" in page
    assert "not verified" not in page
    if link == "udp":  # no topic tells it about the near robot either
        assert "invalid signature" in days.desk(f"{documented('swarm preflight')} --swarm other --wait 4", status=1)
        keyless = f"cp fleet/ground-station/world.yaml . && swarm preflight world.yaml --link udp --wait {PATIENCE_S}"
        assert "not verified" in days.desk(keyless)

    console = DeskConsole(days)
    days.until("the far robot is not shown", lambda: console.row(far)["via"] == near and not console.row(far)["stale"])
    days.until("the near robot has no status", lambda: console.row(near)["state"] == "in_swarm")
    console.send(order=["halt"], to=[far])
    days.until("the halt is not confirmed", lambda: [each["obeyed"] for each in console.seen["orders"]] == [[far]])
    days.until("the position is wrong", lambda: abs(console.seen["moment"]["robots"][1][0] - days.place(far)[0]) < 0.2)
    days.until(
        "no preflight results", lambda: any("disk" in each["text"] for each in console.row(far)["preflight"] or ())
    )
    console.close()
