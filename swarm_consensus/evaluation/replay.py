"""The data for replaying a run in the browser: paths, links, network partitions, orders and events."""

from __future__ import annotations

import base64
import html
import re
import zlib
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec
import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.ground_map import MovingScenery, map_of, page_file
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place

STEP_S = 0.25  # s, minimum interval between position samples; the page interpolates
SCRIPTS = ("map.js", "player.js", "report.js")
MOST = 60_000  # position samples of all robots together
_MOMENT = re.compile(r"\bat (\d+(?:\.\d+)?) s\b")  # a time in an evaluator's text
_STRIPPED = re.compile(r"^//.*|^import .*|^export |(?<=[;{},]) // .*")  # dropped when the scripts are joined into one


def replay(scenario: Scenario, verdict: Verdict, series: Mapping[str, Any]) -> dict[str, Any]:
    """Return the replay data of a run; `scenario` has the robots placed as they were run.

    Series written by version 0.1.0 have no links and components, so the replay shows none.

    Returns
    -------
    dict
        ``map``; ``end`` and ``step``, s; ``x`` and ``y``: each robot's first position and then its increments, cm;
        ``off``: robot, begin and end of each period without power; ``carried``, ``links``, ``parts``,
        ``sent`` and ``events``: a time and what changes or happens then; ``verdict``: each expectation's name,
        measured value, result, detail, and the first time in that detail. Times are in s.
    """
    time, path = series["time"], series["path"][..., :2]
    tick = 1.0 / scenario.control.rate_hz
    every = max(1, round(STEP_S / tick), -(-path.shape[0] * path.shape[1] // MOST))
    rows = np.minimum(np.arange(0, len(time) - 1 + every, every), len(time) - 1)
    places = np.rint(100.0 * path[rows]).astype(int)
    steps = np.diff(places, axis=0, prepend=0)
    sent = series.get("sent", np.zeros((0, 4)))
    return {
        "map": map_of(scenario, place(scenario, np.random.default_rng(0))),
        "end": round(float(time[-1]), 3),
        "step": round(every * tick, 6),
        "x": steps[..., 0].T.tolist(),
        "y": steps[..., 1].T.tolist(),
        "off": list(_off(time, np.isnan(series["goal"]))),
        "carried": [[at * tick, *rest] for at, *rest in series.get("carried", np.zeros((0, 3), int)).tolist()],
        "links": [[round(at * tick, 2), *ends] for at, *ends in series.get("held", np.zeros((0, 3), int)).tolist()],
        "parts": [
            [round(at * tick, 2), each] for at, *each in series.get("heard_part", np.zeros((0, 1), int)).tolist()
        ],
        "sent": [
            [round(at * tick, 2), int(robot), *(None if np.isnan(x) else x for x in place)]
            for at, robot, *place in sent.tolist()
        ],
        "verdict": [
            [each.name, each.value, each.mark(verdict.complete), each.detail, moment_in(each.detail)]
            for each in verdict.expectations
        ],
        "events": [[round(event.time, 2), event.what] for event in verdict.events],
        **_sensed(scenario, series, np.asarray(time)[rows], tick),
    }


def _sensed(scenario: Scenario, series: Mapping[str, Any], times: Array, tick: float) -> dict[str, Any]:
    """Return the ``discovered`` map, and ``people``: each one's radius, first sample and later positions, m."""
    found: dict[str, Any] = {}
    if "map_tiles" in series:
        from swarm_consensus.evaluation.discovered import for_replay  # noqa: PLC0415 - only with scanners

        found["discovered"] = for_replay(series, tick)
    if (crowd := MovingScenery(scenario).crowd) is not None:
        found["people"] = []
        for radius, track in zip(crowd.radius.tolist(), crowd.at(times).swapaxes(0, 1), strict=True):
            present = ~np.isnan(track[:, 0])
            found["people"].append([radius, int(present.argmax()), track[present].round(2).tolist()])
    return found


def linked(words: str) -> str:
    """Return a text as HTML in which each time links to that moment of the replay."""
    return _MOMENT.sub(r'at <a href="#replay" data-at="\1">\1 s</a>', html.escape(words))


def moment_in(words: str) -> float | None:
    """Return the first time in an evaluator's text, s."""
    found = _MOMENT.search(words)
    return None if found is None else float(found[1])


def _off(time: Array, dead: Array) -> Iterator[list[float]]:
    """Yield robot, begin and end, s, of each time without power."""
    for robot, column in enumerate(dead.T):
        edges = np.flatnonzero(np.diff(np.concatenate([[False], column, [False]])))
        for begin, end in edges.reshape(-1, 2).tolist():
            yield [robot, round(float(time[begin]), 2), round(float(time[min(end, len(time) - 1)]), 2)]


def packed_run(run: Mapping[str, Any]) -> str:
    """Return a run as text for an HTML page: JSON, deflated, in base64."""
    return base64.b64encode(zlib.compress(msgspec.json.encode(run))).decode()


def one_script() -> str:
    """Return the map and player scripts joined into one without imports, for a single-file page."""
    lines = [_STRIPPED.sub("", line.strip()) for name in SCRIPTS for line in page_file(name).splitlines()]
    return "\n".join(filter(None, lines))
