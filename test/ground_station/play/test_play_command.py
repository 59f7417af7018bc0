"""The command `swarm play`, from its start to its end."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from small_world import small_world

aiohttp = pytest.importorskip("aiohttp")

from swarm_consensus.cli.program import main  # noqa: E402
from swarm_consensus.ground_station.play import serving  # noqa: E402
from swarm_consensus.ground_station.play.serving import REST_S, RealTimePace  # noqa: E402
from swarm_consensus.ground_station.play.session import Session  # noqa: E402
from swarm_consensus.run.options import Options  # noqa: E402
from swarm_consensus.run.run_record import load_run  # noqa: E402

PROGRAM = """
import sys, webbrowser
from swarm_consensus.cli.program import main
sys.modules["rclpy"] = None  # importing it would fail
webbrowser.open = lambda url: print("browser", url, flush=True)
sys.exit(main(sys.argv[1:]))
"""


async def visit(url: str) -> None:
    """Log in with the URL alone, drop an obstacle, and wait until a robot obeys an order."""
    origin, token = url.split("/#token=")
    async with aiohttp.ClientSession() as client, client.ws_connect(f"{origin}/air", origin=origin) as page:

        async def until(key: str) -> Any:
            while key not in (message := await page.receive_json()):
                pass
            return message[key]

        await page.send_json({"token": token})
        assert await until("known")
        await page.send_json({"action": "drop_obstacle", "point": [0, 3]})
        assert (await until("outcome"))["ok"]
        await page.send_json({"order": ["goto", "1", "1"], "to": []})
        while not any(order["under_way"] or order["obeyed"] for order in await until("orders")):
            pass


@pytest.mark.release
@pytest.mark.parametrize(("ending", "records"), [(signal.SIGTERM, True), (signal.SIGINT, False)])
def test_a_session_opens_logged_in_and_ends_cleanly(tmp_path: Path, ending: int, records: bool) -> None:
    arguments = ["play", "swap", "--port", "0", *(["--out", "run"] if records else [])]
    with subprocess.Popen(
        [sys.executable, "-c", PROGRAM, *arguments],
        cwd=tmp_path,
        env=os.environ | {"DISPLAY": ":0"},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # noqa: PLW1509 - a background job ignores it
    ) as process:
        try:
            url = next(line.split()[1] for line in process.stdout if line.startswith("browser"))
            assert url.startswith("http://127.0.0.1:")
            asyncio.run(asyncio.wait_for(visit(url), 60))
            process.send_signal(ending)
            output, errors = process.communicate(timeout=120)
        finally:
            process.kill()
    assert (process.returncode, errors) == (0, "")
    assert "Ended after" in output
    assert [path.name for path in tmp_path.iterdir()] == ["run"] * records
    if records:
        run = load_run(tmp_path / "run")
        assert run.verdict.held
        assert run.scenario.duration_s == run.verdict.metrics["ticks"] / run.scenario.control.rate_hz
        assert [each.known for each in run.scenario.obstacles] == [False]
        events = json.dumps(json.loads((run.folder / "verdict.json").read_text())["events"])
        assert "the user dropped an obstacle at [0.0, 3.0]" in events
        assert "player orders goto" in events


def test_a_port_in_use_is_avoided_unless_the_user_named_it(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        monkeypatch.setattr(serving, "PORT", port)
        with serving.serving(Session(Options(small_world())), "code", None) as url:
            assert f":{port}/" not in url
        assert main(["play", "alone", "--no-browser", "--port", str(port), "--out", str(tmp_path / "run")]) == 2
    assert f"port {port}: address already in use; choose another --port" in capsys.readouterr().err
    assert not (tmp_path / "run").exists()


def test_a_port_beyond_the_last_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["play", "--port", "70000"]) == 2
    assert capsys.readouterr().err == "swarm: --port is 70000, must be at most 65535\n"


def test_the_pace_holds_real_time_says_when_it_cannot_and_does_not_race_afterwards() -> None:
    pace, now = RealTimePace(0.1, 0.0), 0.0

    def run(ticks: int, cost: float) -> float:
        nonlocal now
        start = now
        for _ in range(ticks):
            now += cost
            now += pace.pause(now)
        return now - start

    assert run(100, 0.03) == pytest.approx(10.0)
    assert pace.notice == ""
    assert run(100, 0.2) == pytest.approx(100 * (0.2 + REST_S))
    assert "50% of real time" in pace.notice
    assert run(100, 0.03) > 9.7  # 10 s behind, of which 0.25 s are made up for
    assert pace.notice == ""
