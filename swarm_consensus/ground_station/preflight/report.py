"""The preflight checks across robots, and the report: a table of all measurements, each problem and its repair."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from statistics import median

from rich.table import Table
from rich.text import Text

from swarm_consensus.ground_station.preflight.checks import CHECKS, Problem, allowed_offset, problems
from swarm_consensus.ground_station.preflight.readiness import Readiness
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario.fingerprint import SITE_SECTIONS

_MARKS = {True: ("✗", "red"), False: ("!", "yellow")}  # for errors and for warnings


def swarm_problems(
    reports: Mapping[str, Readiness],
    configs: Sequence[AgentConfig],
    text: str,
    silent: str,
    settings: str = "",
    statuses: Collection[Status] = (),
) -> dict[str, list[Problem]]:
    """Return the problems of every robot.

    `reports` holds the measurements received. `configs` comes from the local world file, and `text` is its digest.
    `silent` is the message for a robot that did not report. `settings` is the file's `settings_digest`, and `statuses`
    are those of the running robots, which know who has left.
    """
    found: dict[str, list[Problem]] = {}
    offsets, versions = clock_offsets(reports), Counter(each.version for each in reports.values())
    for config in configs:
        name = config.names[config.index]
        if name not in reports:
            found[name] = [_absence(name, statuses) or Problem("node", silent)]
            continue
        mine = reports[name]
        found[name] = [
            *_world(mine, config, text, settings),
            *_offset(offsets.get(name, 0.0), allowed_offset(config)),
            *problems(mine, config),
        ]
        usual = versions.most_common(1)[0][0]
        if mine.version != usual:
            message = f"runs version {mine.version}, most others {usual}: see the changelog for the differences"
            found[name].append(Problem("node", message, red=False))
    return found


def gone(statuses: Collection[Status]) -> dict[str, str]:
    """Return the robots that are 'left', 'away' or 'retired' according to the robots that report."""
    return {name: stage for status in statuses for name, stage in status.members if stage != "joining"}


def _absence(name: str, statuses: Collection[Status]) -> Problem | None:
    """Explain the silence of a robot that is not expected to run. It is an error only if a robot waits for it."""
    stage = gone(statuses).get(name)
    if stage is None:
        return None
    if any(name in status.awaited for status in statuses):
        return Problem(
            "node", f"the others wait for it: start it, or run 'swarm fleet away {name}' if it is off the site"
        )
    return Problem("node", {"left": "is shut down", "away": "is away"}.get(stage, f"is {stage}"), red=False)


def _world(mine: Readiness, config: AgentConfig, text: str, settings: str) -> Iterator[Problem]:
    own_settings, _, own_modules = mine.settings.partition(" ")
    settings, _, modules = settings.partition(" ")
    if own_modules != modules:
        message = "runs other code than the local copy of the world's modules: copy its folder again, and restart it"
        yield Problem("world", message, red=False)
    if mine.text == text:
        return
    local = config.fingerprint
    assert local is not None
    if mine.world != local.digest.hex():
        names = local.differences(mine.sections)
        differs = "differs from the local one"
        if names:
            differs += f" in {', '.join(names)}"
        if local.site and names and {*names} <= {*SITE_SECTIONS}:
            yield Problem("world", f"site {differs}: 'swarm fleet update' gives all the same", red=False)
        else:
            yield Problem("world", f"world file {differs}: copy one to all robots and restart them")
    elif own_settings != settings:
        message = "world file differs from the local one, perhaps in the mission: copy one to all robots"
        yield Problem("world", message, red=False)


def _offset(offset: float, allowed: float) -> Iterator[Problem]:
    if abs(offset) > allowed:
        how = "ahead of" if offset > 0.0 else "behind"
        message = f"clock is {abs(offset):.3f} s {how} the others, limit {allowed:.3f} s: use NTP, PTP or GPS"
        yield Problem("clock", message)


def clock_offsets(reports: Mapping[str, Readiness]) -> dict[str, float]:
    """Return each robot's median clock offset from the other robots in s, positive if its clock is ahead.

    Robot i receives from j after d + o_i - o_j, and j from i after d + o_j - o_i, where d is the radio latency. As in
    NTP, half the difference is o_i - o_j. A robot without a bidirectional link has no entry.
    """
    found: dict[str, list[float]] = {}
    for name, mine in reports.items():
        for other, reception in mine.air.items():
            back = reports[other].air.get(name) if other in reports else None
            if back is not None:
                found.setdefault(name, []).append((reception.late - back.late) / 2.0)
    return {name: median(each) for name, each in found.items()}


def page(
    reports: Mapping[str, Readiness], found: Mapping[str, Sequence[Problem]], modes: Mapping[str, str]
) -> tuple[Table, list[Text]]:
    """Return a table with one row per robot, and the lines to print below it.

    The arguments map robot names to their measurements, their problems (for every robot) and their status modes.
    """
    checks = [check for check in CHECKS if check != "scanner" or any(each.scanners for each in reports.values())]
    table = Table("robot", *checks, box=None, padding=(0, 1, 0, 0))
    offsets = clock_offsets(reports)
    for name, wrong in found.items():
        values = _values(reports[name], offsets.get(name)) if name in reports else {}
        cells = [_cell(values.get(check, "-"), [each for each in wrong if each.check == check]) for check in checks]
        table.add_row(_cell(name, wrong), *cells)
    chains = [Text(f"{name}: {_chain(each)}") for name, each in reports.items() if each.transforms]
    return table, [*_sentences(found), *chains, *_links(reports), *_modes(modes)]


def check_list(report: Readiness, offset: float | None, found: Sequence[Problem]) -> list[tuple[bool, str]]:
    """Return one robot's row as lines, each with whether it has passed: errors, warnings, then the other checks."""
    wrong = sorted(found, key=lambda each: not each.red)
    lines = [(not each.red, f"{each.check}{'' if each.red else ' (warning)'}: {each.text}") for each in wrong]
    values, failed = _values(report, offset), {each.check for each in found}
    lines += [(True, f"{check}: {values[check]}") for check in CHECKS if check in values.keys() - failed]
    return [*lines, (not report.blind, _chain(report))] if report.transforms else lines


def _chain(report: Readiness) -> str:
    """Return the transforms that a robot's odometry uses, with their ages."""
    ages = ("static" if each.age is None else f"{each.age:.1f} s old" for each in report.transforms)
    return "tf " + ", ".join(
        f"{each.parent} -> {each.child} ({age})" for each, age in zip(report.transforms, ages, strict=True)
    )


def _cell(value: str, wrong: Sequence[Problem]) -> Text:
    if not wrong:
        return Text(value, style="" if value == "-" else "green")
    mark, style = _MARKS[any(each.red for each in wrong)]
    return Text(mark if value == "-" else f"{mark} {value}", style=style)


def _sentences(found: Mapping[str, Sequence[Problem]]) -> Iterator[Text]:
    """Yield each distinct problem with the robots that have it, errors first."""
    affected: dict[tuple[bool, str], list[str]] = {}
    for name, wrong in found.items():
        for each in wrong:
            affected.setdefault((each.red, each.text), []).append(name)
    for (red, text), names in sorted(affected.items(), key=lambda item: not item[0][0]):
        mark, style = _MARKS[red]
        yield Text(f"{mark} {', '.join(names)}: {text}", style=style)


def _links(reports: Mapping[str, Readiness]) -> Iterator[Text]:
    """Yield the number of working links, and the link with the oldest data."""
    links = [(name, other, stats) for name, mine in reports.items() for other, stats in mine.air.items()]
    if not links:
        return
    name, other, stats = max(links, key=lambda link: link[2].oldest)
    text = f"{other} -> {name}, data age {stats.oldest:.2f} s, loss {stats.lost / (stats.lost + stats.frames):.0%}"
    back = reports[other].air.get(name) if other in reports else None
    if back is not None:  # a clock offset cancels in the sum of both directions
        text += f", latency {500.0 * (stats.late + back.late):.0f} ms"
    yield Text(f"{len(links)} of {len(reports) * (len(reports) - 1)} directed links up. Worst: {text}")


def _modes(modes: Mapping[str, str]) -> Iterator[Text]:
    """Yield each distinct status mode with the robots that report it."""
    for mode in dict.fromkeys(modes.values()):
        names = [name for name, each in modes.items() if each == mode]
        yield Text(f"{', '.join(names)} {'reports' if len(names) == 1 else 'report'}: {mode}")


def _values(reports: Readiness, offset: float | None) -> dict[str, str]:
    """Return the table cell of each check."""
    receptions = reports.air.values()
    received, lost = sum(stats.frames for stats in receptions), sum(stats.lost for stats in receptions)
    values = {"disk": f"{reports.free / 1e9:.0f} GB"}
    if any(stats.believed for stats in receptions):
        values["keys"] = "ok"
    if offset is not None:
        values["clock"] = f"{round(1e3 * offset):+d} ms"
    if reports.gnss_time is not None and reports.gnss_time.error is not None:
        values["clock"] = f"{values.get('clock', '')} (GNSS {reports.gnss_time.error:+.3f} s)".strip()
    if reports.odometer is not None:
        values["odometry"] = f"{reports.odometer.rate:.0f} Hz"
    rates = [stats.rate for stats in reports.scanners if stats is not None]
    if rates:
        values["scanner"] = f"{min(rates):.0f} Hz"
    if reports.takers:
        values["commands"] = "ok"
    if reports.driver and not reports.vehicle:
        values["vehicle"] = "ok"
    if reports.charge is not None:
        values["battery"] = f"{reports.charge:.0%}"
    if reports.longest_tick is not None:
        values["tick"] = f"{1e3 * reports.longest_tick:.0f} ms"
    if received:
        values["radio"] = f"{lost / (lost + received):.0%} lost"
    return values
