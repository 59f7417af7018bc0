"""Pictures as SVG, written directly: text in the reader's font, in the page's colour, and no point that isn't seen."""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, pairwise
from typing import Any, TypeAlias

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.axis import Axis, LogAxis, axis_of, log_axis_of
from swarm_consensus.evaluation.diagram import (
    INK,
    Bars,
    Curve,
    Diagram,
    MapLabel,
    Patch,
    Period,
    Ribbon,
    Symbols,
    SystemComponent,
    Threshold,
)
from swarm_consensus.evaluation.strokes import DASHES, area, path_of, paths_of, runs, stroke, symbols
from swarm_consensus.evaluation.thinning import thinned

_LETTER = 6.2  # px, about the width of one
_LINE = 16.0  # px, height of a line of text
_EDGE = 8.0  # px, free at the right and at the top
_LEFT, _BELOW = 62.0, 38.0  # px, for the words of the axes
_BETWEEN = 58.0  # px, between two ticks at least; upwards half of it
_MARGIN = 0.04  # of the span of values, free beyond the highest and the lowest
_LAST = 0.005  # of the span of time, free at its end: a run of 60 s has its last tick before, and its axis goes to 60
_DECADES = 1e-6  # of the highest value: what lies farther below, mostly round-off, stands at the axis' end
_Named: TypeAlias = Curve | Symbols | Threshold | Ribbon


def diagram_svg(diagram: Diagram, width: float, height: float) -> str:
    """Return a picture with two axes; width and height in px, of which a map may use less."""
    x, y = _spans(diagram)
    left, right = _LEFT, width - _EDGE
    legend, rows = _legend([part for part in diagram.parts if isinstance(part, _Named) and part.label], left, right)
    top, bottom = _EDGE + rows * _LINE, height - _BELOW
    if diagram.plan:
        wide, high = x[1] - x[0], y[1] - y[0]
        scale = min((right - left) / wide, (bottom - top) / high)
        left += (right - left - scale * wide) / 2
        right, bottom = left + scale * wide, top + scale * high
    across = axis_of(*x, left, right)
    up = log_axis_of(*y, bottom, top) if diagram.logarithmic else axis_of(*y, bottom, top, whole=diagram.whole)
    lines = _lines([part for part in diagram.parts if isinstance(part, Curve)], across, up)
    data = "".join(chain.from_iterable(_part(part, across, up, lines) for part in diagram.parts))
    frame = _frame(across, up, diagram)
    return _page(width, bottom + _BELOW, [frame, f'<g transform="scale(.1)">{data}</g>', legend])


def bars_svg(bars: Bars, width: float) -> str:
    """Return a picture with a bar below the other; width in px, as high as it needs."""
    left = 16.0 + _LETTER * max(map(len, bars.names), default=0)
    room = _LETTER * max((len(f"{value:,.0f}") for value in bars.values), default=0) if bars.numbers else 0.0
    a_bar = 1.25 * _LINE
    bottom = _EDGE + a_bar * len(bars.names) + 4.0
    across = axis_of(min([0.0, *bars.values]), max([0.0, *bars.values]) or 1.0, left, width - _EDGE - room)
    drawn = [_ticks(across, bottom, _EDGE), _text((left + across.end) / 2, bottom + 32.0, bars.x, "middle")]
    zero = float(across.at(0.0))
    for place, (name, value, colour) in enumerate(zip(bars.names, bars.values, bars.colours, strict=True)):
        top, end = _EDGE + place * a_bar, float(across.at(value))
        box = f'x="{min(zero, end):.1f}" y="{top:.1f}" width="{abs(end - zero):.1f}" height="{_LINE:g}"'
        drawn += [_text(left - 6.0, top + 12.0, name, "end"), f'<rect {box} fill="{colour}"/>']
        if bars.numbers:
            drawn.append(_text(end + 4.0, top + 12.0, f"{value:,.0f}"))
    return _page(width, bottom + _BELOW, drawn)


def _page(width: float, height: float, content: Iterable[str]) -> str:
    size = f'viewBox="0 0 {width:g} {height:.0f}" width="{width:g}" height="{height:.0f}"'
    font = 'font-family="system-ui, sans-serif" font-size="11" fill="currentColor"'
    return f'<svg xmlns="http://www.w3.org/2000/svg" {size} {font}>{"".join(content)}</svg>'


def _spans(diagram: Diagram) -> tuple[tuple[float, float], tuple[float, float]]:
    """Return from where to where the axes go, so that all parts are seen."""
    across: list[Any] = []
    up: list[Any] = []
    for part in diagram.parts:
        if isinstance(part, Curve | Symbols):
            across.append(part.x)
            up.append(part.y)
        elif isinstance(part, Ribbon):
            up += [part.low, part.high]
        elif isinstance(part, Patch):
            across.append(part.corners[:, 0])
            up.append(part.corners[:, 1])
        elif isinstance(part, Threshold):
            up.append([part.value])
    x, y = _ends(across), _ends(up, positive=diagram.logarithmic)
    if diagram.plan:
        free = _MARGIN * max(x[1] - x[0], y[1] - y[0]) or 1.0
        return (x[0] - free, x[1] + free), (y[0] - free, y[1] + free)
    x = x[0], x[1] + _LAST * (x[1] - x[0])
    if diagram.logarithmic:
        bounds = [part.value for part in diagram.parts if isinstance(part, Threshold) and part.value > 0.0]
        return x, (max(y[0], min([_DECADES * y[1], *(0.1 * bound for bound in bounds)])), y[1])
    free = _MARGIN * ((y[1] - y[0]) or abs(y[1]))
    low, high = diagram.limits
    low, high = y[0] - free if low is None else low, y[1] + free if high is None else high
    return x, (low, high if low < high else low + 1.0)


def _ends(values: Iterable[Any], *, positive: bool = False) -> tuple[float, float]:
    """Return the lowest and the highest of all numbers that are there; something to draw if there is none."""
    array = np.concatenate([np.zeros(0), *values])
    there = array[np.isfinite(array) & (array > 0.0 if positive else True)]
    if len(there):
        return float(there.min()), float(there.max())
    return (1.0, 10.0) if positive else (0.0, 1.0)


# --- axes and words


def _frame(across: Axis, up: Axis | LogAxis, diagram: Diagram) -> str:
    """Draw both axes with their ticks, a grid, and what they show."""
    left, right, bottom, top = across.begin, across.end, up.begin, up.end
    marks = up.ticks(_BETWEEN if diagram.plan else _BETWEEN / 2)
    grid = "".join(f"M{left:.1f} {at:.1f}H{right:.1f}" for at, _ in marks)
    words = "".join(_text(left - 6.0, at + 4.0, text, "end") for at, text in marks)
    turned = f'text-anchor="middle" transform="translate({left - 50:.0f} {(top + bottom) / 2:.0f})rotate(-90)"'
    return (
        f'<path d="{grid}" stroke="{INK}" stroke-opacity=".12"/>{words}<text {turned}>{html.escape(diagram.y)}</text>'
        f"{_ticks(across, bottom, top)}{_text((left + right) / 2, bottom + 32.0, diagram.x, 'middle')}"
        f'<path d="M{left:.1f} {top:.1f}V{bottom:.1f}H{right:.1f}" fill="none" stroke="{INK}" stroke-opacity=".6"/>'
    )


def _ticks(across: Axis, bottom: float, top: float) -> str:
    """Draw the ticks of the horizontal axis, and their lines of the grid."""
    marks = across.ticks(_BETWEEN)
    grid = "".join(f"M{at:.1f} {bottom:.1f}V{top:.1f}" for at, _ in marks)
    words = "".join(_text(at, bottom + 16.0, text, "middle") for at, text in marks)
    return f'<path d="{grid}" stroke="{INK}" stroke-opacity=".12"/>{words}'


def _text(x: float, y: float, words: str, anchor: str = "start") -> str:
    where = "" if anchor == "start" else f' text-anchor="{anchor}"'
    return f'<text x="{x:.1f}" y="{y:.1f}"{where}>{html.escape(words, quote=False)}</text>'


def _legend(parts: Sequence[_Named], left: float, right: float) -> tuple[str, int]:
    """Return the legend, which stands above the picture and hides nothing, and how many lines it has."""
    drawn, at, row = [], left, 0
    for part in parts:
        width = 36.0 + _LETTER * len(part.label)
        if at + width > right and at > left:
            at, row = left, row + 1
        middle = _EDGE + row * _LINE + 2.0
        drawn.append(f'<g transform="scale(.1)">{_sample(part, at, middle)}</g>')
        drawn.append(_text(at + 23.0, middle + 4.0, part.label))
        at += width
    return "".join(drawn), row + 1 if parts else 0


def _sample(part: _Named, left: float, middle: float) -> str:
    """Show what a part looks like, in a place 18 px wide."""
    ends = np.array([[left, middle], [left + 18.0, middle]])
    if isinstance(part, Symbols):
        return symbols(ends.mean(axis=0, keepdims=True), part)
    if isinstance(part, Ribbon):
        corners = np.repeat(ends, 2, axis=0) + np.array([[0.0, 4.0], [0.0, -4.0], [0.0, -4.0], [0.0, 4.0]])
        return area(corners, part.colour, 0.3)
    return stroke(path_of(ends), part if isinstance(part, Curve) else _line_of(part))


# --- data


def _part(part: SystemComponent, across: Axis, up: Axis | LogAxis, lines: Iterator[str]) -> Iterator[str]:
    """Draw a part, in tenths of a pixel; the paths of all curves come in their order."""
    if isinstance(part, Curve):
        yield stroke(next(lines), part)
    elif isinstance(part, Symbols):
        yield symbols(np.stack([across.at(part.x), up.at(part.y)], axis=1), part) if len(part.x) else ""
    elif isinstance(part, Threshold):
        level = float(up.at(part.value))
        yield stroke(path_of(np.array([[across.begin, level], [across.end, level]])), _line_of(part))
    elif isinstance(part, Ribbon):
        for run in runs(np.isfinite(part.low) & np.isfinite(part.high)):
            x, y = np.tile(part.x[run], 2), np.concatenate([part.low[run], part.high[run]])
            points, sizes = thinned(np.stack([across.at(x), up.at(y)], axis=1), np.repeat(len(x) // 2, 2))
            there, back = np.split(points, sizes[:1])
            yield area(np.concatenate([there, back[::-1]]), part.colour, 0.3)
    elif isinstance(part, Period):
        yield from _period(part, across, up)
    elif isinstance(part, MapLabel):
        place = f'x="{10.0 * float(across.at(part.x)) + 70:.0f}" y="{10.0 * float(up.at(part.y)) - 50:.0f}"'
        yield f'<text {place} font-size="100">{html.escape(part.text, quote=False)}</text>'
    else:
        corners = np.stack([across.at(part.corners[:, 0]), up.at(part.corners[:, 1])], axis=1)
        look = f'fill="{part.fill}" stroke="{part.edge}" stroke-width="10"{DASHES[part.dash]}'
        yield f'<path d="{path_of(corners)}z" {look}/>'


def _line_of(threshold: Threshold) -> Curve:
    return Curve((), (), threshold.colour, threshold.dash, 1.2, label=threshold.label)


def _lines(curves: Sequence[Curve], across: Axis, up: Axis | LogAxis) -> Iterator[str]:
    """Yield the path of each curve. All are thinned together: a call of numpy costs more than its work for one."""
    if not curves:
        return
    corners = [_corners(curve) for curve in curves]
    x, y = np.concatenate(corners, axis=1)
    curve = np.repeat(np.arange(len(curves)), [each.shape[1] for each in corners])
    there = np.isfinite(x) & np.isfinite(y)
    if isinstance(up, LogAxis):
        there &= y > 0.0
    follows = np.append(False, there[:-1] & (curve[1:] == curve[:-1]))  # the point before it on its line
    begins = np.flatnonzero(~follows[there])
    points, sizes = np.stack([across.at(x[there]), up.at(y[there])], axis=1), np.diff(begins, append=there.sum())
    paths = paths_of(*thinned(points, sizes))
    ends = np.searchsorted(curve[there][begins], np.arange(len(curves) + 1)).tolist()
    yield from ("".join(paths[begin:end]) for begin, end in pairwise(ends))


def _corners(curve: Curve) -> Array:
    """Return the points that a curve goes through, (2, n)."""
    points = np.array([curve.x, curve.y], dtype=float)
    return np.stack([points[0].repeat(2)[1:], points[1].repeat(2)[:-1]]) if curve.steps else points


def _period(period: Period, across: Axis, up: Axis | LogAxis) -> Iterator[str]:
    begin, end = (10.0 * float(across.at(value)) for value in (period.begin, period.end))
    top, bottom = 10.0 * up.end, 10.0 * up.begin
    box = f'x="{begin:.0f}" y="{top:.0f}" width="{end - begin:.0f}" height="{bottom - top:.0f}"'
    yield f'<rect {box} fill="{period.colour}" fill-opacity=".12"/>'
    for line, words in enumerate(period.words):
        place = f'x="{begin + 20:.0f}" y="{top + 110 + 120 * line:.0f}" font-size="100"'
        yield f"<text {place}>{html.escape(words, quote=False)}</text>"
