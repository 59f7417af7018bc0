"""The data for replaying a run in the browser: paths, links, network partitions, orders and events."""

from __future__ import annotations

import base64
import html
import math
import re
import zlib
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.ground_map import MODULES, MovingScenery, map_of, page_file
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.utilities.arrays import Array

STEP_S = 0.25  # s, minimum interval between position samples; the page interpolates
MOST = 60_000  # position samples of all robots together
_CHANGES = 5000  # of territories, and of tasks; a longer run shows the last ones
_MOMENT = re.compile(r"\bat (\d+(?:\.\d+)?) s\b")  # a time in an evaluator's text
_MODULE_SYNTAX = re.compile(r"^@?import .*|^export ", re.MULTILINE)  # dropped when the files are joined into one


def replay(scenario: Scenario, verdict: Verdict, series: Mapping[str, Any]) -> dict[str, Any]:
    """Return the replay data of a run; `scenario` has the robots placed as they were run.

    Series written by version 0.1.0 have no links and components, so the replay shows none.

    Returns
    -------
    dict
        ``map``; ``label``; ``end`` and ``step``, s; ``x``, ``y`` and ``z``: each robot's first position and then its
        increments, cm; ``unknown``: robot, first sample and end of each period without a position;
        ``off``: robot, begin and end of each period without power; ``carried``, ``links``, ``parts``, ``in_force``,
        ``territories``, ``tasks``, ``sent`` and ``events``: a time and what changes or happens then; ``verdict``:
        each expectation's name, measured value, result, detail, and the first time in that detail. Times are in s.
        With rectangular robots, ``headings`` has each robot's at each sample, rad.
    """
    time, path = series["time"], series["path"]
    tick, stride = 1.0 / scenario.control.rate_hz, int(series.get("stride", 1))  # a row has `stride` ticks
    every = max(1, round(STEP_S / (stride * tick)), math.ceil(path.shape[0] * path.shape[1] / MOST))
    rows = np.minimum(np.arange(0, len(time) - 1 + every, every), len(time) - 1)
    places = path[rows]
    unknown = np.isnan(places).any(axis=2)
    steps = np.diff(np.rint(100.0 * _filled(places, unknown)).astype(int), axis=0, prepend=0)
    sent = series.get("sent", np.zeros((0, 4)))
    held, parts = series.get("held", np.zeros((0, 3), int)), series.get("heard_part", np.zeros((0, 1), int))
    return {
        "map": map_of(scenario, place(scenario, np.random.default_rng(0))),
        "label": str(series.get("label", "")),
        "end": round(float(time[-1]), 3),
        "step": round(every * stride * tick, 6),
        **{name: steps[..., axis].T.tolist() for axis, name in enumerate("xyz")},
        **({"headings": series["body_heading"][rows].round(2).T.tolist()} if "body_heading" in series else {}),
        "unknown": list(_periods(unknown)),
        "off": [[int(robot), round(float(begin), 2), round(float(end), 2)] for robot, begin, end in _off(series)],
        "in_force": [[change["time"], change["orders"]] for change in _lines(series, "in_force")],
        "territories": _lines(series, "territories")[-_CHANGES:],
        "tasks": _lines(series, "task_changes")[-_CHANGES:],
        "carried": [[at * tick, *rest] for at, *rest in series.get("carried", np.zeros((0, 3), int)).tolist()],
        "links": [[round(at * tick, 2), *ends] for at, *ends in held.tolist()],
        "parts": [[round(at * tick, 2), each] for at, *each in parts.tolist()],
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


def _lines(series: Mapping[str, Any], name: str) -> list[Any]:
    return [msgspec.json.decode(line) for line in series[name].tobytes().splitlines()] if name in series else []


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


def linked(text: str) -> str:
    """Return a text as HTML in which each time links to that moment of the replay."""
    return _MOMENT.sub(r'at <a href="#replay" data-at="\1">\1 s</a>', html.escape(text))


def moment_in(text: str) -> float | None:
    """Return the first time in an evaluator's text, s."""
    found = _MOMENT.search(text)
    return None if found is None else float(found[1])


def _periods(flags: NDArray[np.bool_]) -> Iterator[list[int]]:
    """Yield robot, first row and the row after the last, of each period in which a robot's column is true."""
    for robot, column in enumerate(flags.T):
        edges = np.flatnonzero(np.diff(np.concatenate([[False], column, [False]])))
        yield from ([robot, *period] for period in edges.reshape(-1, 2).tolist())


def _off(series: Mapping[str, Any]) -> Any:
    """Return robot, begin and end, s, of each period without power."""
    if "off" in series:
        return series["off"]
    time, periods = series["time"], _periods(np.isnan(series["goal"]))
    return [(robot, time[begin], time[min(end, len(time) - 1)]) for robot, begin, end in periods]


def _filled(places: Array, unknown: NDArray[np.bool_]) -> Array:
    """Return positions, (samples, robots, 3), with each unknown one replaced by the last known, or else the first."""
    known = np.where(unknown, unknown.argmin(axis=0), np.arange(len(places))[:, None])
    return np.nan_to_num(np.take_along_axis(places, np.maximum.accumulate(known)[..., None], axis=0))


def replay_section(run: Mapping[str, Any]) -> str:
    """Return the replay as HTML that needs no other file. It stays hidden in a browser without JavaScript."""
    script = "\n".join([page_file("leaflet.js"), *map(own_part, (*MODULES, "report.js"))])
    content = {"style": page_file("leaflet.css"), "script": script, "run": run}
    packed = base64.b64encode(zlib.compress(msgspec.json.encode(content))).decode()
    return (
        '<section id="replay" hidden><h2>Replay</h2><div class="map" aria-label="Map of the run"></div>'
        f'<div class="player"></div></section><script type="text/plain" id="run">{packed}</script>'
        f'<script type="module">{page_file("unpack.js")}</script>'
        f"<!-- This file contains Leaflet.\n{page_file('leaflet.LICENSE')}-->"
    )


def own_part(name: str) -> str:
    """Return a script or style sheet of ``page/`` without its imports and exports, for a single-file page."""
    return _MODULE_SYNTAX.sub("", page_file(name))
