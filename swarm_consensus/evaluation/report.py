"""The report: one self-contained HTML file, made from a run folder alone."""

from __future__ import annotations

import base64
import html
import io
import math
import re
from collections import Counter
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
from msgspec import structs

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import ReportFigure, figure_of, plain_text, svg, time_axes
from swarm_consensus.evaluation.formation import assigns_slots
from swarm_consensus.evaluation.judge import Sheet
from swarm_consensus.evaluation.law_plots import law_figures
from swarm_consensus.evaluation.overview import overview
from swarm_consensus.evaluation.plots import BLUE, GREEN, GREY, ORANGE, RED, Series, ground_plan
from swarm_consensus.evaluation.recovery import recover, reporting_full_disk
from swarm_consensus.evaluation.replay import linked, own_part, replay, replay_section
from swarm_consensus.evaluation.series import SeriesFile
from swarm_consensus.evaluation.space_plots import space_figures
from swarm_consensus.evaluation.verdict import Verdict, from_json
from swarm_consensus.scenario import Fault, Scenario
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.scenario.world import stop_of
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.whole_file import replacing

if TYPE_CHECKING:
    from matplotlib.axes import Axes

LAST_SITE = "site.yaml"  # in the folder of a run whose site was updated: the world with the last version
_MOST_SPLITS = 3  # partitions that get a label; all are shaded
_BAND_POINTS = 500  # matplotlib simplifies lines, but not filled areas
_MOST_EVENTS = 40  # shown; verdict.json has them all
_MOST_FAULTS = 3  # named in the summary
_MAP_SIZE = (6.4, 5.6)  # inches, at most
_DPI = 110
_LONGEST_NAME = 80  # characters, of a figure's file


def plot_map(scenario: Scenario, series: Series, axes: Axes | None = None) -> Axes:
    """Draw the map on axes, or on those of a new pyplot figure. It reads ``names``, ``time``, ``path`` and ``goal``."""
    if axes is None:
        import matplotlib.pyplot as plt  # noqa: PLC0415 - selects a backend

        axes = plt.subplots(layout="constrained")[1]
    with plain_text():
        _draw_map(axes, scenario, series)
        axes.legend(loc="lower left", bbox_to_anchor=(0.0, 1.0), ncols=4, frameon=False, fontsize="small")
    return axes


def map_png(scenario: Scenario, series: Series) -> bytes:
    """Return the map as a PNG image, without touching the state of pyplot."""
    image = io.BytesIO()
    with figure_of(lambda axes: _draw_map(axes, scenario, series), *_MAP_SIZE) as figure:
        figure.savefig(image, format="png", dpi=_DPI, bbox_inches="tight")
    return image.getvalue()


def _draw_map(axes: Axes, scenario: Scenario, series: Series) -> None:
    ground_plan(axes, scenario, series)
    axes.plot([], [], " ", label=f"at {series['time'][-1]:.1f} s")


def without_script(scenario: Scenario) -> Scenario:
    """Return a scenario without what happens only in a simulation, so that no report of a real sortie shows it.

    Users' systems are left out too, since their evaluators need the simulation.
    """
    scripted = ("pedestrians", "faults", "notices", "gusts", "lies", "commands", "attackers", "systems")
    mission = scenario.mission
    if mission.shapes:  # their times count from the start of a simulation, so the slots in force are unknown
        mission = structs.replace(mission, slots_m=[], shapes=[])
    return structs.replace(
        scenario,
        mission=mission,
        obstacles=[each for each in scenario.obstacles if each.known],
        radio=structs.replace(scenario.radio, partitions=[]),
        sortie=None,
        **{key: [] for key in scripted},
    )


def connectivity(axes: Axes, series: Series) -> None:
    """Draw the algebraic connectivity of the radio graph and of the maintained links, with the robots' estimates.

    The robots estimate it for the maintained links. Partitions of the radio graph are shaded red. Periods in which
    that graph is connected but frames do not get through are shaded grey.
    """
    time = series["time"]
    periods = [
        (begin, end, RED, f"{count} parts\nC {share:.2f}" if number < _MOST_SPLITS else "")
        for number, (begin, end, count, share) in enumerate(splits(series))
    ]
    periods += [(begin, end, GREY, f"frames\nin {count} parts") for begin, end, count in unheard(series)]
    full_height = axes.get_xaxis_transform()
    for colour in dict.fromkeys(period[2] for period in periods):
        spans = [(begin, end - begin) for begin, end, each, _ in periods if each == colour]
        axes.broken_barh(spans, (0.0, 1.0), transform=full_height, facecolor=colour, alpha=0.12)
    for begin, _, _, text in periods:
        if text:
            axes.text(begin, 0.98, text, transform=full_height, fontsize=7.5, va="top")
    low, middle, high = spread(series["estimated"])
    bins = np.arange(0, len(time), math.ceil(len(time) / _BAND_POINTS))
    band = np.fmin.reduceat(low, bins), np.fmax.reduceat(high, bins)
    axes.fill_between(time[bins], *band, color=ORANGE, alpha=0.3, linewidth=0, label="range of estimates")
    basis = "recorded" if "label" in series else "true"
    axes.plot(time, series["lambda2"], ":", color=GREY, label=f"radio graph, {basis}")
    axes.plot(time, series["lambda2_held"], color=BLUE, label=f"maintained links, {basis}")
    axes.plot(time, middle, "--", color=ORANGE, label="median estimate")
    time_axes(axes, "lambda2")


def spread(estimated: Array) -> tuple[Array, Array, Array]:
    """Return the minimum, median and maximum of each row of a (t, n) array, ignoring NaN; NaN for an empty row."""
    ordered = np.sort(estimated, axis=1)  # NaN sorts last
    count = np.isfinite(estimated).sum(axis=1)
    rows, last = np.arange(len(ordered)), np.maximum(count - 1, 0)
    middle = (ordered[rows, last // 2] + ordered[rows, (last + 1) // 2]) / 2.0
    return ordered[:, 0], middle, ordered[rows, last]


def splits(series: Series) -> Iterator[tuple[float, float, int, float]]:
    """Yield each partition of the radio graph: begin and end in s, components, and relative connectivity C."""
    time, parts = series["time"], series["parts"]
    for begin, end in _partitions(parts):
        yield float(time[begin]), float(time[end]), int(parts[begin]), float(series["connectivity"][begin])


def unheard(series: Series) -> Iterator[tuple[float, float, int]]:
    """Yield each period in which only frame loss partitions the network: begin and end in s, and components."""
    time, heard = series["time"], series.get("heard_parts")  # runs of 0.1.0 have none
    if heard is None:
        return
    parts = np.where(series["parts"] > 1, 1, heard)
    for begin, end in _partitions(parts):
        yield float(time[begin]), float(time[end]), int(parts[begin])


def _partitions(parts: Array) -> Iterator[tuple[int, int]]:
    """Yield the first row and the end row of each period with a constant number of components above 1."""
    changes = [0, *(np.flatnonzero(np.diff(parts)) + 1).tolist()]
    for begin, end in zip(changes, [*changes[1:], len(parts) - 1], strict=True):
        if parts[begin] > 1:
            yield begin, end


def links(axes: Axes, series: Series) -> None:
    """Draw the number of maintained links, and the running totals of links formed and pruned."""
    time = series["time"]
    axes.plot(time, series["links"], color=BLUE, label="maintained")
    axes.plot(time, np.cumsum(series["formed"]), "--", color=GREEN, label="formed, total")
    axes.plot(time, np.cumsum(series["let_go"]), ":", color=RED, label="pruned, total")
    time_axes(axes, "links", integer=True)


def order(axes: Axes, series: Series) -> None:
    """Draw the mean pairwise cosine of the moving robots' velocities, and the length of their mean heading."""
    axes.plot(series["time"], series["order"], color=BLUE, label="order: mean pairwise cosine")
    axes.plot(series["time"], series["polarisation"], "--", color=ORANGE, label="polarisation")
    axes.set_ylim(-1.05, 1.05)
    time_axes(axes, "dimensionless", from_zero=False)


def write_report(folder: str | Path, run: tuple[Scenario, Verdict, plots.Series] | None = None) -> Path:
    """Write ``report.html`` and the files of systems into a run folder, and return the path of the report.

    Parameters
    ----------
    folder
        Contains ``verdict.json``, ``world.yaml`` and ``series.npz``. ``world.png`` is shown if it exists. The
        folder of a run that was killed is recovered first.
    run
        What `read_run` returns, if the caller already has it.

    Raises
    ------
    InputError
        If one of the three files is missing or damaged, or the run is still going on.
    """
    folder = Path(folder)
    scenario, verdict, series = run or read_run(folder)
    files = {name: text for system in systems_of(scenario) for name, text in system.files(scenario, series).items()}
    for name, text in (files | {"report.html": _page(folder, scenario, verdict, series)}).items():
        with reporting_full_disk(folder), replacing(folder / name) as partial_path:
            partial_path.write_text(text, encoding="utf-8")
    return folder / "report.html"


def read_run(folder: Path) -> tuple[Scenario, Verdict, plots.Series]:
    """Read the scenario, verdict and `overview` of a run folder, after recovering it if its run was killed.

    Raises `InputError` if a file is missing or damaged, or the run is still going on.
    """
    recover(folder)
    for name in ("verdict.json", "world.yaml", "series.npz"):
        if not (folder / name).is_file():
            raise InputError([f"{folder}: no run folder, {name} is missing"])
    verdict = from_json((folder / "verdict.json").read_bytes())
    scenario = load(folder / "world.yaml")
    return without_script(scenario) if verdict.label else scenario, verdict, overview(SeriesFile(folder))


def _page(folder: Path, scenario: Scenario, verdict: Verdict, series: plots.Series) -> str:
    title = html.escape(verdict.title)
    about = _real_summary(scenario, verdict) if verdict.label else summary(scenario)
    parts = [
        f"<h1>{title}</h1><p>{html.escape(scenario.description)}</p><p><small>{html.escape(about)}</small>",
        *(f'<p class="note">{html.escape(note)}</p>' for note in verdict.notes),
        "<h2>Verdict</h2>" + _verdict_table(verdict) + _sheets(scenario, verdict),
        _replay(verdict, scenario, series),
        "<h2>Plots</h2>" + _plots(folder, verdict, scenario, series),
        "<h2>Events</h2>" + _events(verdict),
        "<h2>Metrics</h2>" + _numbers(verdict),
    ]
    style = own_part("map.css") + own_part("report.css")
    return (
        f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title>'
        f'<meta name="viewport" content="width=device-width, initial-scale=1"><style>{style}</style>'
        f"<body>{''.join(parts)}</body></html>\n"
    )


def summary(scenario: Scenario) -> str:
    """Summarise the robots, radio, mission, duration and faults in one line."""
    radio = scenario.radio
    walls = "walls block the radio" if radio.wall_loss_db is None else f"{radio.wall_loss_db:g} dB per wall"
    parts = [
        _vehicles(scenario),
        f"radio range {radio.range_m:g} m, {radio.loss:.0%} loss, {1000 * radio.delay_s:g} ms delay",
        *([] if radio.rate_mbit_s is None else [f"{radio.rate_mbit_s:g} Mbit/s shared"]),
        *([walls] if radio.walls == "block" else []),
        f"mission {scenario.mission.behaviour}",
        *(phrase for system in systems_of(scenario) for phrase in system.summary(scenario)),
        f"{scenario.duration_s:g} s" if scenario.duration_s < LARGEST else "no time limit",
        *map(_fault, scenario.faults[:_MOST_FAULTS]),
    ]
    more = len(scenario.faults) - _MOST_FAULTS
    if more > 0:
        word, plural = ("stop", "s") if any(each.crash_s is None for each in scenario.faults) else ("crash", "es")
        if any(each.of_radio for each in scenario.faults):
            word = "fault"
        parts.append(f"{more} more {word}{plural if more > 1 else ''}")
    return "; ".join(parts) + "."


def _real_summary(scenario: Scenario, verdict: Verdict) -> str:
    """Summarise a real sortie, which has neither the world's simulated radio nor its duration."""
    mission, duration = scenario.mission.behaviour, _number(verdict.metrics.get("duration_s"))
    return f"{_vehicles(scenario)}; radio range {scenario.radio.range_m:g} m; mission {mission}; {duration} s."


def _vehicles(scenario: Scenario) -> str:
    kinds = Counter(robot.vehicle for robot in scenario.robots)
    return ", ".join(f"{count} {kind}{'s' if count > 1 else ''}" for kind, count in sorted(kinds.items()))


def _fault(fault: Fault) -> str:
    if fault.of_radio:
        until = "on" if fault.until_s is None else f"to {fault.until_s:g} s"
        return f"{fault.robot} is {'deaf' if fault.mute_s is None else 'mute'} from {stop_of(fault):g} s {until}"
    return f"{fault.robot} {'crashes' if fault.shutdown_s is None else 'shuts down'} at {stop_of(fault):g} s"


def _verdict_table(verdict: Verdict) -> str:
    rows = [
        f"<tr><td>{html.escape(e.name)}<td>{html.escape(e.bound)}<td>{html.escape(e.value)}"
        f'<td class="{"held" if e.held else "" if e.open or not e.measured else "failed"}">{e.mark(verdict.complete)}'
        f"<td><small>{linked(e.detail)}</small>"
        for e in verdict.expectations
    ]
    for breach in verdict.breaches:
        name, bound, value, mark, detail = breach.row
        rows.append(f'<tr><td>{name}<td>{bound}<td>{value}<td class="broken">{mark}<td><small>{linked(detail)}</small>')
    whole = "held" if verdict.held else "failed"
    outcome = "Every expectation held." if verdict.held else "Not every expectation held."
    if verdict.complete and verdict.label and not verdict.has_failure:
        whole, outcome = "", f"No measured expectation failed, according to {html.escape(verdict.label)}."
    if not verdict.complete:
        outcome = "The run was cut short." if verdict.metrics.get("cut_short") else "The run ended early."
    head = "<tr><th>expectation<th>bound<th>measured<th><th>where"
    body = f'<div class="scroll"><table class="verdict">{head}{"".join(rows)}</table></div>'
    return f'<p class="{whole}">{outcome}</p>{body}'


def _replay(verdict: Verdict, scenario: Scenario, series: plots.Series) -> str:
    """Return the replay section, which stays hidden in a browser without JavaScript."""
    if not len(series["time"]):
        return ""
    return replay_section(replay(scenario, verdict, series))


def _sheets(scenario: Scenario, verdict: Verdict) -> str:
    """Return the systems' tables."""
    found = [sheet for system in systems_of(scenario) for sheet in system.sheets(verdict.metrics)]
    return "".join(_sheet(sheet) for sheet in found)


def _sheet(sheet: Sheet) -> str:
    head = "<tr>" + "".join(f"<th>{html.escape(name)}" for name in sheet.columns)
    body = "".join("<tr>" + "".join(f"<td>{html.escape(each)}" for each in row) for row in sheet.rows)
    return f'<h3>{html.escape(sheet.title)}</h3><div class="scroll"><table>{head}{body}</table></div>'


def _plots(folder: Path, verdict: Verdict, scenario: Scenario, series: plots.Series) -> str:
    if not len(series["time"]):
        return "<p>No tick was recorded.</p>"
    parts = []
    for heading, figures in _sections(scenario, verdict, series, _every_tick(folder, series), _last_site(folder)):
        drawn = [_figure(each.caption, svg(each.plot, *each.size), wide=bool(each.size)) for each in figures]
        still = _still(folder) if figures[0].name == "paths" else ""
        parts.append(f'<h3>{heading}</h3><div class="grid">{"".join(drawn)}{still}</div>')
    return "".join(parts)


def figures_of(
    scenario: Scenario, verdict: Verdict, series: Series, every_tick: Series | None = None, site: Scenario | None = None
) -> list[ReportFigure]:
    """Return the figures of a run's report. If `series` is an `overview`, `every_tick` has the whole arrays.

    `site` is the world with the last version of a site that was updated.
    """
    sections = _sections(scenario, verdict, series, series if every_tick is None else every_tick, site)
    return [figure for _, figures in sections for figure in figures]


def stored_figures(folder: Path) -> list[ReportFigure]:
    """Return the figures of a run folder. Raises `InputError` as `read_run` does, and if it has no tick."""
    scenario, verdict, series = read_run(folder)
    if not len(series["time"]):
        raise InputError([f"{folder}: no tick was recorded, so there are no figures; run the world again"])
    return figures_of(scenario, verdict, series, _every_tick(folder, series), _last_site(folder))


def _last_site(folder: Path) -> Scenario | None:
    return load(folder / LAST_SITE, judged=False, moves=False) if (folder / LAST_SITE).is_file() else None


def _every_tick(folder: Path, series: Series) -> Series:
    return SeriesFile(folder) if "stride" in series else series


def _sections(
    scenario: Scenario, verdict: Verdict, series: Series, every_tick: Series, site: Scenario | None
) -> list[tuple[str, list[ReportFigure]]]:
    """Return the headings of the report's plots, each with at least one figure."""

    def figure(name: str, caption: str, draw: Callable[..., None], *arguments: object) -> ReportFigure:
        return ReportFigure(name, caption, lambda axes: draw(axes, series, *arguments))

    plan = partial(ground_plan, scenario=site or scenario, series=series)
    paths = ReportFigure(
        "paths", "Paths" if site is None else "Paths, on the last version of the site", plan, (8.4, 5.4), is_map=True
    )
    radio_range = [(scenario.radio.range_m, "radio range")]
    safety = [
        figure("separation", "Smallest separation", plots.separation, _touching(scenario)),
        figure("longest-link", "Longest maintained link", plots.over_time, "link", "longest link, m", radio_range),
    ]
    caption = "Algebraic connectivity" if verdict.label else "Algebraic connectivity, true and estimated"
    network = [
        ReportFigure("connectivity", caption, partial(connectivity, series=series), (10.8, 2.8)),
        figure("links", "Links maintained, formed and pruned", links),
    ]
    if "frames" not in verdict.unmeasured:
        network.append(
            ReportFigure("frames", "Frames", partial(plots.frames, counts=verdict.metrics.get("frames", {})))
        )
    motion = [
        figure("goal-distance", "Distance to the goal", plots.goal_distance),
        figure("constraints", "Active constraints", plots.active_constraints),
    ]
    if scenario.mission.slots_m and np.shape(series.get("formation_error", ())) == series["time"].shape:
        motion.insert(0, figure("formation-error", *_formation_plot(scenario)))
    if scenario.mission.behaviour == "flocking":
        motion += [
            figure("order", "Order and polarisation", order),
            figure("cohesion", "Cohesion radius", plots.over_time, "cohesion", "cohesion radius, m"),
            figure("velocity-mismatch", "Velocity mismatch", plots.over_time, "mismatch", "mismatch, m²/s²"),
        ]
    if "drones" in verdict.metrics:
        motion.insert(0, figure("altitude", "Altitude", plots.altitudes, band_of(scenario)[0]))
    if len(series["energy"]):
        caption = "Deviation energy from the lattice"
        motion.append(figure("deviation-energy", caption, plots.over_time, "energy", "energy / d²"))
    own = [
        ("Overview", [paths, *space_figures(scenario, series)]),
        ("Motion law", list(law_figures(scenario, series))),
        ("Safety", safety),
        ("Network", network),
        ("Motion", motion),
    ]
    taken = {each.name for _, figures in own for each in figures}
    return [
        (heading, figures) for heading, figures in (*_systems(scenario, series, every_tick, taken), *own) if figures
    ]


def _formation_plot(scenario: Scenario) -> tuple[Any, ...]:
    """Return the caption, the function and its arguments."""
    most, is_assigned = scenario.expect.formation_error_m, assigns_slots(scenario)
    caption = "Formation error" if is_assigned else "Formation error, with the slots in the robots' order"
    bounds = [(most, "expected")] if most is not None else []
    return caption, plots.over_time, "formation_error", "formation error, m", bounds


def _systems(
    scenario: Scenario, series: Series, every_tick: Series, taken: set[str]
) -> Iterator[tuple[str, list[ReportFigure]]]:
    """Yield each system's heading and figures. Their names come from their captions, and are added to `taken`."""
    for system in systems_of(scenario):
        heading, pictures = system.pictures(scenario, every_tick if system.plots_every_tick else series)
        figures = []
        for caption, plot, *size in pictures:
            name = _free_name(caption, taken)
            taken.add(name)
            figures.append(ReportFigure(name, caption, plot, tuple(size), needs_width=bool(size)))
        yield heading, figures


def _free_name(caption: str, taken: set[str]) -> str:
    """Return a file name from the letters and digits of a caption, with a number if it is taken."""
    words = re.findall(r"[a-z0-9]+", caption.lower().replace("'", ""))
    stem = "-".join(words)[:_LONGEST_NAME].rstrip("-") or "figure"
    names = (stem, *(f"{stem}-{number}" for number in range(2, len(taken) + 2)))
    return next(name for name in names if name not in taken)


def _touching(scenario: Scenario) -> list[tuple[float, str]]:
    """Return for each vehicle type the centre distance at which two such robots touch, m, and a label."""
    kinds = Counter(robot.vehicle for robot in scenario.robots)
    several = sorted(kind for kind, count in kinds.items() if count > 1)
    return [(2 * model_of(scenario, kind).radius, f"two {kind}s touch") for kind in several]


def _figure(name: str, picture: str, *, wide: bool = False) -> str:
    """Return a figure with a caption and a label for screen readers."""
    named = picture.replace("<svg ", f'<svg role="img" aria-label="{html.escape(name)}" ', 1)
    return f"<figure{' class=wide' if wide else ''}><figcaption>{html.escape(name)}</figcaption>{named}</figure>"


def _still(folder: Path) -> str:
    path = folder / "world.png"
    if not path.is_file():
        return ""
    data = base64.b64encode(path.read_bytes()).decode()
    image = f'<img alt="The world at the end" src="data:image/png;base64,{data}">'
    return _figure("The world at the end", image, wide=True)


def _events(verdict: Verdict) -> str:
    if not verdict.events:
        return "<p>None." if verdict.label else "<p>None: no robot failed, and there was no contact or violation."
    most = len(verdict.events) if verdict.label else _MOST_EVENTS
    rows = "".join(
        f'<tr><td><a href="#replay" data-at="{event.time:.2f}">{event.time:.2f} s</a><td>{html.escape(event.what)}'
        for event in verdict.events[:most]
    )
    more = len(verdict.events) - most
    rest = f"<p><small>and {more} more, in verdict.json</small>" if more > 0 else ""
    if verdict.label:
        rest = "<p><small>Events beyond the first 200 are in log.txt.</small>"
    return f'<div class="scroll"><table>{rows}</table></div>{rest}'


def _numbers(verdict: Verdict) -> str:
    rows = []
    for name, value in verdict.metrics.items():
        if isinstance(value, list):
            continue  # has a table of its own
        several = isinstance(value, dict)
        text = ", ".join(f"{key} {_number(each)}" for key, each in value.items()) if several else _number(value)
        text = "not measured" if name in verdict.unmeasured else text
        rows.append(f"<tr><td>{html.escape(name)}<td>{html.escape(text)}")
    return f'<div class="scroll"><table>{"".join(rows)}</table></div>'


def _number(value: object) -> str:
    return "none" if value is None else f"{value:.6g}" if isinstance(value, float) else str(value)
