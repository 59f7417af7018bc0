"""The gateway over HTTP, on loopback, in front of a simulated swarm."""

from __future__ import annotations

import json
import os
import select
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, closing
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from unittest.mock import patch
from urllib.parse import quote

import jsonschema
import pytest
from experiments.gateway import Depot, delivery, depot
from support.zoned_world import HOSTILE, zone

from swarm_consensus.cli import main
from swarm_consensus.ground_station.console.server import ServerThread
from swarm_consensus.ground_station.gateway import server
from swarm_consensus.ground_station.gateway.description import description
from swarm_consensus.ground_station.gateway.forms import BODY, BURST

TOKEN = "0123456789abcdef"
BEARER = {"Authorization": f"Bearer {TOKEN}"}
EXAMPLE = Path(__file__).parents[3] / "examples" / "gateway_client.py"


@pytest.fixture(scope="module")
def ports():
    """Gateway ports by operator. The rate limiter of `ada`'s gateway has a frozen clock."""
    with closing(Depot(depot(zones=[zone(HOSTILE, 4.5, 0, 6, 2, capacity=1)]))) as swarm, ExitStack() as stack:
        found, end = {}, threading.Event()
        for name, clock in {"wms": {}, "guest": {}, "ada": {"clock": lambda: 0.0}}.items():
            thread = ServerThread(server.GatewayServer(swarm.connect(name), TOKEN, **clock).app(), "127.0.0.1", 0)
            stack.callback(thread.stop)
            found[name] = thread.start()
        swarm.wait(8)

        def run():
            while not end.wait(0.002):
                swarm.step()

        (stepping := threading.Thread(target=run)).start()
        yield found
        end.set()
        stepping.join()


def call(port, method, path, body=None, headers=BEARER):
    """Return the status and the content, which must match the description."""
    with closing(HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
        response = connection.getresponse()
        text, kind = response.read().decode(), response.headers.get_content_type()
    content, whole, parts = json.loads(text) if kind == "application/json" else text, description(), path.split("/")
    parts[2:3] = ["{name}"] * (len(parts) > 2)
    described = whole["paths"]["/".join(parts).partition("?")[0]][method.lower()]["responses"][str(response.status)]
    schema = described["content"][kind]["schema"] | {"components": whole["components"]}
    jsonschema.validate({"data": content} if kind == "text/event-stream" else content, schema)
    return response.status, content


def events_in(lines):
    return (json.loads(line[6:]) for line in lines if line.startswith("data: "))


def test_an_order_with_an_awkward_name_goes_through(ports):
    name, port = 'a/b {c} "<é>"%2F?'.ljust(64, "x"), ports["wms"]
    path, body = f"/tasks/{quote(name, safe='')}", delivery(name, data={"note": "x\n\ndata: {}"})
    with closing(HTTPConnection("127.0.0.1", port, timeout=60)) as listener:
        listener.request("GET", "/events", headers=BEARER)
        stream = listener.getresponse()
        assert call(port, "PUT", path, body)[0] == 201
        done = next(e for e in events_in(map(bytes.decode, stream)) if (e["task"], e["kind"]) == (name, "done"))
    assert done["data"] == body["data"]
    assert call(port, "PUT", path, body) == call(port, "GET", path)
    assert call(port, "PUT", path, body | {"priority": 1})[1]["error"] == "conflict"
    assert call(port, "DELETE", path)[0] == 409
    assert name in [each["name"] for each in call(port, "GET", "/tasks")[1]]
    resumed = BEARER | {"Last-Event-ID": str(done["number"] - 1)}
    assert (
        next(events_in(call(ports["guest"], "GET", "/events?after=0&follow=false", None, resumed)[1].split("\n")))
        == done
    )
    assert 'swarm_tasks_ended_total{ending="done"} ' in call(port, "GET", "/metrics")[1]


def test_the_numbers_in_the_data_keep_their_digits(ports):
    data = '{"pallet":9400111222333444555666,"kg":1.50,"tiny":1e-400,"long":0.12345678901234567890123}'
    body = f'{{"stops": [{{"place": "shelf_1", "stay_s": 600}}], "robots": ["bot_1"], "data": {data}}}'
    with closing(HTTPConnection("127.0.0.1", ports["wms"], timeout=60)) as connection:
        for method, path in (("PUT", "/tasks/digits"), ("GET", "/tasks/digits"), ("GET", "/tasks")):
            connection.request(method, path, body if method == "PUT" else None, BEARER)
            assert f'"data":{data}' in connection.getresponse().read().decode()
    assert call(ports["wms"], "DELETE", "/tasks/digits")[0] == 200


def test_a_waiting_task_gets_another_priority_and_another_last_stop(ports):
    port, places = ports["wms"], {each["name"]: each["at_m"] for each in call(ports["guest"], "GET", "/places")[1]}
    body = {"stops": [{"place": "shelf_1", "stay_s": 600}], "robots": ["bot_1"], "due_s": 5000}
    assert call(port, "PUT", "/tasks/moved", body)[1]["due_s"] == 5000
    assert call(port, "POST", "/tasks/moved/prioritise", {"priority": -7})[1]["priority"] == -7
    [stop] = call(port, "POST", "/tasks/moved/redirect", {"place": "belt_1"})[1]["stops"]
    assert (stop["place"], stop["at_m"], stop["stay_s"]) == ("belt_1", places["belt_1"], 600)
    assert call(port, "PUT", "/tasks/moved", body)[0] == 200
    for wrong in ({"priority": 101}, {"priority": "1"}, {"priority": 1, "due_s": 1}, {}):
        assert "priority" in call(port, "POST", "/tasks/moved/prioritise", wrong)[1]["problems"][0]
    assert call(port, "POST", "/tasks/moved/redirect", {"place": "nowhere"})[0] == 400
    assert call(ports["guest"], "POST", "/tasks/moved/prioritise", {"priority": 1})[0] == 403
    assert call(port, "POST", "/tasks/unknown/prioritise", {"priority": 1})[0] == 404
    assert call(port, "DELETE", "/tasks/moved")[0] == 200
    assert call(port, "POST", "/tasks/moved/prioritise", {"priority": 1})[0] == 409


@pytest.mark.slow
def test_a_silent_robot_is_an_alarm_in_robots_events_and_metrics_until_it_is_back():
    with closing(Depot(depot())) as swarm, ExitStack() as stack:
        thread = ServerThread(server.GatewayServer(swarm.connect("guest"), TOKEN).app(), "127.0.0.1", 0)
        stack.callback(thread.stop)
        port = thread.start()
        swarm.wait(8)
        assert call(port, "GET", "/alarms")[1] == []
        swarm.engine.radio_cut = frozenset({2})
        swarm.wait(11)
        robot, metrics = call(port, "GET", "/robots")[1][2], call(port, "GET", "/metrics")[1]
        assert (robot["heard"], robot["position_m"], robot["alarm"][:13]) == (False, [1, 5], "not heard for")
        assert robot["age_s"] == pytest.approx(11, abs=0.6)
        assert 'swarm_robot_alarm{robot="bot_2"} 1.0' in metrics
        assert 'swarm_alarms_by_cause{cause="silent"} 1.0' in metrics

        def listen(query):
            listener = stack.enter_context(closing(HTTPConnection("127.0.0.1", port, timeout=60)))
            listener.request("GET", f"/events?after=0&{query}", headers=BEARER)
            while not select.select([listener.sock], [], [], 0.01)[0]:
                swarm.step()
            return events_in(map(bytes.decode, listener.getresponse()))

        assert list(listen("follow=false")) == []
        events = (each for each in listen("alarms=true") if each["robot"] == "bot_2")
        assert next(each for each in events if each["alarm"]["cause"] == "silent")["kind"] == "alarm"
        swarm.engine.radio_cut = frozenset()
        swarm.wait(4)
        assert next(each for each in events if each["alarm"]["cause"] == "silent")["kind"] == "alarm_ended"


@pytest.mark.slow
def test_a_failed_robot_is_declared_off_the_floor_while_another_reports_that_it_charges():
    battery = {"capacity_j": 2000, "idle_w": 1, "motion_j_m": 8, "charge_w": 20, "start": {"bot_0": 0.3}}
    docks = [{"name": "dock", "position_m": [4, 1], "power_w": 20}]
    with closing(Depot(depot(battery=battery, docks=docks, agreement={"permits": {}}))) as swarm, ExitStack() as stack:
        client = swarm.connect("wms")
        thread = ServerThread(server.GatewayServer(client, TOKEN).app(), "127.0.0.1", 0)
        stack.callback(thread.stop)
        port = thread.start()
        swarm.wait(20)
        swarm.engine.switch_off(2)
        swarm.until(lambda: "bot_2" in client.statuses()["bot_0"].lost)
        swarm.wait(1.0)
        charging, _, failed = call(port, "GET", "/robots")[1]
        assert charging["status"] == "charging at dock"
        order = stack.enter_context(ThreadPoolExecutor(1)).submit(
            call, port, "POST", f"/robots/bot_2/free?tick={failed['tick']}"
        )
        while not wait([order], 0.01).done:
            swarm.step()
        assert order.result()[0] == 200
        swarm.until(lambda: client.statuses()["bot_0"].taken_out == ("bot_2",), 5.0)


@pytest.mark.parametrize(
    ("operator", "rest", "status", "why"),
    [
        ("wms", "bot_1/free", 400, "tick is missing"),
        ("wms", "bot_1/free?tick=x", 400, "tick is 'x'"),
        ("wms", "bot1/free?tick=1", 404, "did you mean"),
        ("wms", "bot_1/free?tick=1", 409, "is being received"),
        ("guest", "bot_1/free?tick=1", 403, "guest"),
    ],
)
def test_the_order_that_a_robot_is_off_the_floor_is_refused(ports, operator, rest, status, why):
    found, content = call(ports[operator], "POST", f"/robots/{rest}")
    assert found == status
    assert why in content["problems"][0]


def test_a_robot_leaves_service_and_returns(ports):
    for order, is_in_service in (("suspend", False), ("reinstate", True)):
        assert call(ports["wms"], "POST", f"/robots/bot_2/{order}")[0] == 200
        assert any(call(ports["wms"], "GET", "/robots")[1][2]["in_service"] == is_in_service for _ in range(500))
    assert "did you mean" in call(ports["wms"], "POST", "/robots/bot2/suspend")[1]["problems"][0]
    assert call(ports["guest"], "POST", "/robots/bot_2/suspend")[0] == 403
    assert "add ?task=NAME" in call(ports["wms"], "POST", "/robots/bot_2/empty")[1]["problems"][0]
    assert [call(ports["wms"], "POST", f"/robots/bot_2/empty?task={'x' * n}")[0] for n in (64, 65)] == [200, 400]


ZONE = f"/zones/{quote(HOSTILE, safe='')}"


def test_a_repeated_reopen_does_not_undo_a_later_closure(ports):
    def order(words, closed):
        assert call(ports["wms"], "POST", f"{ZONE}/{words}")[0] == 200
        states = (call(ports["wms"], "GET", "/zones")[1][0] for _ in range(500))
        return next(each for each in states if each["closed"] == closed and not each["unconfirmed"])

    reopen = f"reopen?tick={order('close', True)['tick']}"
    order(reopen, False)
    order("close", True)
    assert call(ports["wms"], "POST", f"{ZONE}/{reopen}")[1]["problems"] == ["wms ordered 'close' since: give it anew"]
    assert call(ports["guest"], "POST", f"{ZONE}/close")[0] == 403


@pytest.mark.parametrize(
    ("rest", "status", "why"),
    [
        ("x/close", 404, "the nearest names are"),
        ("/reopen", 400, "tick is missing"),
        ("/reopen?tick=-1", 400, "tick is '-1'"),
        ("/free?tick=1", 400, "robot is missing"),
        ("/free?tick=1&robot=bot1", 404, "did you mean"),
        ("/free?tick=1&robot=bot_1", 409, "is being received"),
    ],
)
def test_an_order_about_a_zone_is_refused(ports, rest, status, why):
    found, content = call(ports["wms"], "POST", ZONE + rest)
    assert found == status
    assert why in content["problems"][0]


@pytest.mark.parametrize("given", ["", "Bearer", f"Bearer {TOKEN}0", f"Basic {TOKEN}", "Bearer \xe9"])
def test_nothing_is_read_or_changed_without_the_token(ports, given):
    for path, operations in description()["paths"].items():
        for method in operations.keys() - {"parameters"}:
            body = delivery("secret") if method == "put" else None
            assert (
                call(ports["wms"], method.upper(), path.format(name="secret"), body, {"Authorization": given})[0] == 401
            )
    assert call(ports["wms"], "GET", "/tasks/secret")[0] == 404


@pytest.mark.parametrize(
    ("body", "status", "problem"),
    [
        ({"stops": [{"place": "shelf"}]}, 400, "task.stops[0].place is 'shelf', there is no such place; the nearest"),
        ({"stop": []}, 400, "did you mean 'stops'"),
        (delivery("other"), 400, "differs from the name in the path"),
        (delivery("x", at_s=3), 400, "only for a world file"),
        ("[1]", 400, "one JSON object"),
        (b'{"data": {"a": "\xff"}}', 400, "one JSON object"),
        ('{"data": {"a": ' + "[" * 20 + "]" * 20 + "}}", 400, "nested more than 16"),
        ('{"data": ' + "[" * 30_000, 400, "one JSON object"),
        (" " * (BODY + 1), 413, "at most 32768 bytes"),
    ],
    ids=range(9),
)
def test_a_bad_task_gets_the_field_and_the_repair(ports, body, status, problem):
    found, content = call(ports["wms"], "PUT", "/tasks/x", body)
    assert (found, problem in content["problems"][0]) == (status, True), content


def test_listeners_that_never_read_delay_nobody_and_are_limited(ports):
    with patch.object(server, "LISTENERS", 3), ExitStack() as stack:
        for _ in range(3):
            idle = stack.enter_context(socket.create_connection(("127.0.0.1", ports["guest"])))
            idle.sendall(f"GET /events?after=0 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {TOKEN}\r\n\r\n".encode())
            assert idle.recv(12) == b"HTTP/1.1 200"
        assert call(ports["guest"], "GET", "/events?follow=false")[0] == 429
        assert call(ports["guest"], "GET", "/tasks")[0] == 200
    assert call(ports["wms"], "GET", "/events?after=-1")[0] == 400


def test_requests_beyond_the_rate_are_refused(ports):
    with closing(HTTPConnection("127.0.0.1", ports["ada"], timeout=60)) as connection:
        statuses = []
        for _ in range(BURST + 1):
            connection.request("GET", "/nowhere", headers=BEARER)
            statuses.append((response := connection.getresponse()).status)
            response.read()
    assert statuses == [404] * BURST + [429]


def test_the_example_client_completes_an_order(ports):
    command = [sys.executable, EXAMPLE, f"http://127.0.0.1:{ports['wms']}", "example", "shelf_1", "belt_1"]
    said = subprocess.check_output(command, env=os.environ | {"SWARM_GATEWAY_TOKEN": TOKEN}, text=True, timeout=100)
    assert said.splitlines()[-1] == "example is done"


def test_the_description_has_arrays_of_fixed_length_instead_of_tuples():
    pixels = description()["components"]["schemas"]["CameraSpec"]["properties"]["pixels"]
    assert '"items": false' not in json.dumps(description())  # openapi-python-client refuses the whole description
    assert (pixels["items"]["type"], pixels["minItems"], pixels["maxItems"]) == ("integer", 2, 2)


def tool(name):
    return shutil.which(name) or pytest.skip(f"{name} is not on the PATH; install it with pip")


GENERATED = """
import sys
from generated import AuthenticatedClient, models
from generated.api.default import get_task, list_robots, submit_task

client = AuthenticatedClient(*sys.argv[1:])
body = models.TaskSpec(stops=[models.StopSpec(place="belt_0", action="scan")])
task = submit_task.sync("made", client=client, body=body)
while task.state in ("waiting", "active"):
    task = get_task.sync("made", client=client)
print(task.state, len(list_robots.sync(client=client)))
"""


@pytest.mark.release
def test_a_client_that_an_outside_tool_has_generated_completes_an_order(ports, tmp_path):
    generator = Path(tool("openapi-python-client"))
    (tmp_path / "api.json").write_text(json.dumps(description()))
    words = ["generate", "--path", "api.json", "--output-path", "generated", "--meta", "none", "--fail-on-warning"]
    subprocess.run([generator, *words], cwd=tmp_path, check=True)
    command = [generator.with_name("python"), "-c", GENERATED, f"http://127.0.0.1:{ports['wms']}", TOKEN]
    assert subprocess.check_output(command, cwd=tmp_path, text=True, timeout=100) == "done 3\n"


@pytest.mark.release
def test_schemathesis_finds_no_server_error_and_no_breach_of_the_schema(ports, tmp_path):
    """A task that fits the schema may still be impossible in the world. Streams are made to end."""
    (tmp_path / "api.json").write_text(json.dumps(description()))
    command = [tool("schemathesis"), "run", "api.json", "--url", f"http://127.0.0.1:{ports['wms']}", "-n", "30"]
    command += ["-H", f"Authorization: Bearer {TOKEN}", "--exclude-checks", "positive_data_acceptance"]
    ending = server.GatewayServer._stream
    with patch.object(server.GatewayServer, "_stream", lambda *arguments: ending(*arguments[:-1], False)):
        assert (
            subprocess.run([*command, "--rate-limit", "50/s"], cwd=tmp_path, timeout=600, check=False).returncode == 0
        )


@pytest.mark.parametrize(
    ("token", "words", "problem"),
    [
        ("", "warehouse --simulate", "SWARM_GATEWAY_TOKEN is not set"),
        ("short", "warehouse --simulate", "at least 16"),
        (TOKEN, "warehouse", "give --operator NAME"),
        (TOKEN, "rendezvous --simulate", "takes no tasks"),
        (TOKEN, "warehouse --simulate --tls-certificate none.pem", "none.pem: no such file"),
    ],
)
def test_the_command_refuses_to_start(token, words, problem, monkeypatch, capsys):
    monkeypatch.setenv("SWARM_GATEWAY_TOKEN", token)
    assert main(["gateway", *words.split()]) == 2
    assert problem in capsys.readouterr().err


def test_fleet_make_writes_a_script_that_signs_with_the_lowest_sufficient_role(tmp_path):
    (tmp_path / "site.yaml").write_text(json.dumps(depot(security={"seal": "identity"})))
    assert main(["fleet", "make", str(tmp_path / "site.yaml"), "--out", str(tmp_path / "fleet")]) == 0
    script = tmp_path / "fleet" / "ground-station" / "gateway"
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    done = subprocess.run(
        ["sh", "-x", script], env=os.environ | {"PATH": path}, capture_output=True, text=True, check=False
    )
    assert "swarm gateway world.yaml --keys keys --operator wms" in done.stderr
    assert (done.returncode, "SWARM_GATEWAY_TOKEN is not set" in done.stderr) == (2, True)


@pytest.mark.slow
def test_the_command_simulates_a_world_and_serves_tls(tmp_path):
    subject = ["-subj", "/CN=gateway", "-addext", "subjectAltName=IP:127.0.0.1", "-nodes"]
    files = ["-keyout", tmp_path / "key.pem", "-out", tmp_path / "certificate.pem"]
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", *subject, *files], check=True, capture_output=True)
    command = [sys.executable, "-m", "swarm_consensus.cli", "gateway", "warehouse", "--simulate", "--port", "0"]
    command += ["--tls-key", files[1], "--tls-certificate", files[3]]
    with subprocess.Popen(command, env=os.environ | {"SWARM_GATEWAY_TOKEN": TOKEN}, stdout=subprocess.PIPE) as process:
        try:
            host, _, port = process.stdout.readline().decode().strip().rpartition(":")
            trusting = ssl.create_default_context(cafile=files[3])
            with closing(HTTPSConnection("127.0.0.1", int(port), context=trusting, timeout=60)) as connection:
                connection.request("GET", "/robots", headers=BEARER)
                assert (host, connection.getresponse().status) == ("https://127.0.0.1", 200)
        finally:
            process.send_signal(signal.SIGTERM)
    assert process.returncode == 0
