"""The swarm's counters in Prometheus's text format. Those of tasks come from the log, so all gateways agree."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping

from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.gateway.forms import robot_states

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"


def metrics(client: SwarmClient) -> str:
    counts, robots = client.feed.counts, robot_states(client)
    heard, alarms = [each for each in robots if each.heard], list(client.watch.alarms.values())
    families: list[tuple[str, str, str, Mapping[str, float]]] = [
        ("log_up", "Whether a robot that knows the log's leader answers", "", {"": client.feed.is_current}),
        ("tasks_open", "Tasks that wait or are under way", "", {"": counts["open"]} if counts else {}),
        ("tasks_ended_total", "Tasks that have ended", "ending", {k: n for k, n in counts.items() if k != "open"}),
        ("events_total", "Events of tasks", "", {"": client.feed.archive.end} if counts else {}),
        ("robot_heard", "Whether its status arrives", "robot", {each.name: each.heard for each in robots}),
        ("robot_in_service", "Whether it takes tasks", "robot", {each.name: each.in_service for each in heard}),
        ("robot_working", "Whether it holds a task", "robot", {each.name: bool(each.task) for each in heard}),
        ("robot_alarm", "Whether it needs a person", "robot", {each.name: bool(each.alarm) for each in robots}),
        ("alarms", "Conditions that need a person", "", {"": len(alarms)}),
        ("alarms_by_cause", "The same by their cause", "cause", Counter(each.cause for each in alarms)),
        ("robot_charge_ratio", "State of charge", "robot", {e.name: e.charge for e in heard if e.charge is not None}),
    ]
    return "".join(f"{line}\n" for family in families for line in _lines(*family))


def _lines(name: str, meaning: str, label: str, values: Mapping[str, float]) -> Iterator[str]:
    yield f"# HELP swarm_{name} {meaning}."
    yield f"# TYPE swarm_{name} {'counter' if name.endswith('_total') else 'gauge'}"
    for key, value in values.items():
        text = key.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
        labels = f'{{{label}="{text}"}}' if label else ""
        yield f"swarm_{name}{labels} {float(value)!r}"
