"""The verdict: each expectation of the scenario with its bound, the measured value, and whether it was met."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain
from typing import Any

import msgspec
import numpy as np
from msgspec.structs import replace
from rich.table import Table
from rich.text import Text

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.arrival import ArrivalRecord
from swarm_consensus.evaluation.assumptions import AssumptionJudge
from swarm_consensus.evaluation.breaches import Breach
from swarm_consensus.evaluation.judge import Expectation, TouchJudge, at_most
from swarm_consensus.evaluation.monitor import Event, Monitor
from swarm_consensus.evaluation.running import ROUND_OFF, Extreme, PairBound
from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.physics.world import Contact
from swarm_consensus.utilities.arrays import Array

# Expectations that are evaluated at the end or after some time, so that an interrupted run leaves them open.
_LATER = frozenset(
    {
        "arrived_within_m",
        "formation_error_m",
        "covered_within_m",
        "coverage_rms_m",
        "explored_share",
        "agreed_within",
        "apart_by",
        "mean_within",
        "commits_at_least",
        "visited_at_least",
        "job_effects",
        "orders_agree",
        "decided_alike",
        "met_within_m",
        "active_by_s",
        "chosen_within",
        "flown_within_m_s",
        "mapped_within",
        "tours_done",
        "landed",
        "home_within_m",
        "flights_at_least",
    }
)
_MOST_EVENTS = 200  # kept in the verdict; a swarm that scrapes along a wall makes thousands of contacts


def measures(monitor: Monitor) -> dict[str, Any]:
    """Return the network and motion metrics of a run; None where there was nothing to measure.

    They summarise its time series in ``verdict.json``; docs/specification/verdict.md defines each.
    """
    series, totals, motion = monitor.series, monitor.totals, monitor.motion
    return {
        "lambda2_min": _number(totals.lambda2) or 0.0,
        "lambda2_end": _number(series.lambda2.last) or 0.0,
        "lambda2_held_min": _number(totals.lambda2_held) or 0.0,
        "lambda2_held_end": _number(series.lambda2_held.last) or 0.0,
        "lambda2_estimated_end": _median(series.estimated.last),
        "parts_max": totals.parts,
        "relative_connectivity_min": totals.connectivity,
        "links_formed": totals.formed,
        "links_let_go": totals.let_go,
        "order_mean": _number(motion.mean_order.value),
        "polarisation_mean": _number(motion.mean_polarisation.value),
        "velocity_mismatch_mean_m2_s2": _number(motion.mean_mismatch.value),
        "cohesion_radius_max_m": _number(motion.largest_cohesion),
        "cohesion_radius_end_m": _number(motion.cohesion.last),
        "deviation_energy_end": _number(motion.energy.last),
        **({} if series.formation is None else {"formation_error_end_m": _number(series.formation.last)}),
    }


def _median(values: Array | None) -> float | None:
    """Return the median of the finite values, if there are any."""
    known = np.zeros(0) if values is None else values[np.isfinite(values)]
    return float(np.median(known)) if len(known) else None


def _number(value: float | None) -> float | None:
    """Return None for NaN and infinity, which JSON cannot represent."""
    return float(value) if value is not None and np.isfinite(value) else None


class Verdict(msgspec.Struct, frozen=True):
    """The result of a run."""

    scenario: str
    seed: int
    expectations: tuple[Expectation, ...]
    metrics: dict[str, Any]
    notes: tuple[str, ...] = ()  # caveats, such as a crashed process, a weakened guarantee or an interruption
    complete: bool = True  # False if the run ended early
    events: tuple[Event, ...] = ()  # crashes, restarts, contacts and violations, in time order
    label: str = ""  # what the results are based on, if that is not the ground truth of a simulation
    unmeasured: tuple[str, ...] = ()  # metrics that are None because they cannot be known
    breaches: tuple[Breach, ...] = ()  # the first of each assumption that did not hold, in time order

    @property
    def title(self) -> str:
        """The world with the seed, or for a real sortie with its start and its label."""
        if self.label:
            return f"{self.scenario}, {self.metrics.get('start')}: {self.label}"
        return f"{self.scenario}, seed {self.seed}"

    @property
    def has_failure(self) -> bool:
        """True if an expectation was measured and not met."""
        return any(each.measured and not each.held for each in self.expectations)

    @property
    def held(self) -> bool:
        """True if the run is complete and every expectation was met."""
        return self.complete and all(expectation.held for expectation in self.expectations)

    def __bool__(self) -> bool:
        """Return `held`, so that ``assert sim.run()`` checks the run."""
        return self.held

    def __str__(self) -> str:
        """Return the outcome, one line per expectation and per broken assumption, and the notes."""
        outcome = "held" if self.held else "FAILED" if self.complete else "not complete"
        if outcome == "FAILED" and not self.has_failure:
            outcome = "held as far as measured"
        lines = [f"{self.title}: {outcome}"]
        for each in self.expectations:
            detail = f"; {each.detail}" if each.detail else ""
            lines.append(f"  {each.mark(self.complete):6}  {each.name}: {each.value} (expected {each.bound}){detail}")
        lines += [f"  broken  assumption {breach}" for breach in self.breaches]
        return "\n".join([*lines, *(f"  note: {note}" for note in self.notes)])

    def _repr_pretty_(self, printer: Any, _: bool) -> None:
        """Show the same text in a notebook."""
        printer.text(str(self))


def to_json(verdict: Verdict) -> bytes:
    """Return the content of ``verdict.json``: the verdict's fields and `Verdict.held`."""
    content = msgspec.to_builtins(verdict) | {"held": verdict.held}
    return msgspec.json.format(msgspec.json.encode(content), indent=2) + b"\n"


def from_json(data: bytes) -> Verdict:
    """Parse ``verdict.json``; raise `InputError` if it is malformed."""
    try:
        return msgspec.json.decode(data, type=Verdict)
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise InputError([f"verdict.json is not a verdict: {error}"]) from None


def judge(
    monitor: Monitor,
    contacts: Sequence[Contact],
    seed: int,
    metrics: dict[str, Any],
    notes: Sequence[str] = (),
    *,
    complete: bool = True,
    catch_up: bool = True,
) -> Verdict:
    """Evaluate a run after its last tick.

    `metrics` and `notes` are added to those of the monitor. A run that is not `complete`, because it was interrupted or
    aborted, fails whatever it showed until then. Without `catch_up` the evaluation does not affect later results.
    """
    monitor.settle()
    if catch_up:
        monitor.catch_up()
    scenario = monitor.scenario
    expect = scenario.expect
    found: list[Expectation] = []
    if expect.connected is not None:
        found.append(_connected(expect.connected, monitor))
    if expect.links_kept is not None:
        found.append(_links(scenario, monitor))
    touches, contacts = len(contacts), collisions(monitor, contacts)
    metrics = ({"station_contacts": touches - len(contacts)} if touches > len(contacts) else {}) | metrics
    first = "; ".join(f"{c.first} and {c.second} at {c.time:.2f} s" for c in contacts[:3])
    if contacts or expect.contacts is not None:
        found += at_most("contacts", expect.contacts or 0, len(contacts), first)
    if expect.min_separation_m is not None:
        found.append(_separation(expect.min_separation_m, monitor))
    if monitor.outside is not None or expect.inside_fence is not None:
        found.append(_inside(monitor.outside, may_leave=expect.inside_fence is False))
    if expect.arrived_within_m is not None:
        found.append(_arrived(scenario, monitor))
    for each in monitor.judges:
        found += each.findings()
    if expect.formation_error_m is not None:
        found.append(_formation(expect.formation_error_m, monitor))
    if not complete:
        found = [replace(each, open=not each.held and each.name.split()[0] in _LATER) for each in found]
    breaches = tuple(
        breach for each in monitor.judges if isinstance(each, AssumptionJudge) for breach in each.breaches()
    )
    if not all(each.held or each.open for each in found):
        last = zip(monitor.names, monitor.status, strict=True)
        stopped = [f"{name} ({status.text})" for name, status in last if status and status.is_stopped]
        causes = [f"the first assumption that broke is {breach}" for breach in breaches[:1]]
        notes = (*causes, *notes)
        if stopped and complete:
            more = f" and {len(stopped) - 3} more" if len(stopped) > 3 else ""
            notes = (*notes, f"stopped at the end: {', '.join(stopped[:3])}{more}")
    return Verdict(
        scenario=scenario.name,
        seed=seed,
        expectations=tuple(found),
        metrics=_metrics(monitor, contacts) | metrics,
        notes=(*weaker(scenario), *chain.from_iterable(each.notes() for each in monitor.judges), *notes),
        complete=complete,
        events=_events(monitor, contacts),
        breaches=breaches,
    )


def collisions(monitor: Monitor, contacts: Sequence[Contact]) -> Sequence[Contact]:
    """Return the contacts without the touches at stations that the world file asks for. Call `Monitor.settle` first."""
    judges = [each for each in monitor.judges if isinstance(each, TouchJudge)]
    return [contact for contact in contacts if not any(each.is_intended(contact) for each in judges)]


def _yes(name: str, wanted: bool, found: bool, detail: str) -> Expectation:
    return Expectation(name, "yes" if wanted else "no", "yes" if found else "no", wanted == found, detail)


def _inside(outside: Extreme | None, *, may_leave: bool) -> Expectation:
    found = _yes("inside_fence", True, outside is None, _when(outside))
    return replace(found, bound="yes or no", held=True) if may_leave else found


def _connected(wanted: bool, monitor: Monitor) -> Expectation:
    """Evaluate connectivity by range and line of sight, which robots control, and note partitions by packet loss."""
    late = monitor.partings.late
    kept = "by range and sight, except by agreement" if monitor.partings.parted >= 0 else "by range and sight"
    where = [*filter(None, (_when(monitor.split, "cut off: "), late))] or [kept]
    if monitor.frames.first:
        where.append(f"but packet loss partitioned the network, first at {monitor.frames.first}")
    return _yes("connected", wanted, monitor.split is None and not late, "; ".join(where))


def _when(extreme: Extreme | None, what: str = "") -> str:
    return f"first at {extreme.time:.2f} s, {what}{', '.join(extreme.robots)}" if extreme else ""


def _worst(bound: PairBound) -> str:
    """Describe the first violation of a bound, if any, and the time and pair of the worst value."""
    first, worst = bound.broken, bound.worst
    if not worst.robots:
        return ""
    since = f"first at {first.time:.2f} s, {' - '.join(first.robots)}; worst " if first else ""
    return f"{since}at {worst.time:.2f} s, {' - '.join(worst.robots)}"


def _links(scenario: Scenario, monitor: Monitor) -> Expectation:
    longest, most = monitor.link.worst, scenario.radio.range_m
    found = longest.value <= most + ROUND_OFF and monitor.hidden is None
    detail = _worst(monitor.link) or "no link was maintained"
    if monitor.hidden is not None:
        detail = f"behind a wall {_when(monitor.hidden)}; longest {detail}"
    bound = f"links at most {most:g} m" if scenario.expect.links_kept else f"a link longer than {most:g} m"
    return Expectation("links_kept", bound, f"{longest.value:.3f} m", found == scenario.expect.links_kept, detail)


def _separation(least: float, monitor: Monitor) -> Expectation:
    found = monitor.separation.worst
    value = "no pair" if np.isinf(found.value) else f"{found.value:.3f} m"
    held = found.value >= least - ROUND_OFF
    return Expectation("min_separation_m", f"at least {least:g} m", value, held, _worst(monitor.separation))


def _arrived(scenario: Scenario, monitor: Monitor) -> Expectation:
    """Require every live robot within the bound from `by_s` on, or else at the end."""
    assert monitor.arrival is not None
    by, within = scenario.expect.by_s, monitor.arrival.within
    found = _at_the_end(monitor, monitor.arrival.forgetting(list(monitor.sent)))  # an ordered goal counts only then
    bound = f"at most {within:g} m" + ("" if by is None else f" from {by:g} s on")
    farthest = found.farthest.max()
    if not np.isfinite(farthest):
        return Expectation("arrived_within_m", bound, "no robot alive", False)
    worst = int(np.where(found.farthest == farthest, found.farthest_at, np.inf).argmin())
    value = f"{farthest:.3f} m"
    ordered = ", whose goal was set by an order," if monitor.sent.get(worst) else ""
    detail = f"{monitor.names[worst]}{ordered} at {found.farthest_at[worst]:.2f} s"
    first = found.first_away.min()
    if np.isinf(first):
        return Expectation("arrived_within_m", bound, value, True, detail)
    names = ", ".join(monitor.names[index] for index in np.flatnonzero(found.first_away == first))
    detail = f"at {first:.2f} s not arrived: {names}; farthest {detail}{_held_up(monitor.status[worst])}"
    return Expectation("arrived_within_m", bound, value, False, detail)


def _at_the_end(monitor: Monitor, arrival: ArrivalRecord) -> ArrivalRecord:
    """Add the positions after the last physics step, which are evaluated whatever the deadline."""
    return arrival.after(np.array([monitor.time]), monitor.goal_distance(monitor.last)[None], -np.inf)


def _held_up(status: Status | None) -> str:
    """Return what blocks a robot at the end, according to its status."""
    return f", blocked by: {status.held_up_by}" if status is not None and status.held_up_by else ""


def _formation(most: float, monitor: Monitor) -> Expectation:
    """Require every live robot at its slot from `by_s` on, or else at the end, for each shape."""
    by = monitor.scenario.expect.by_s
    assert monitor.formation is not None
    worst = monitor.formation.worst(monitor.time, monitor.formation_error(monitor.last, monitor.time))
    each = " of each shape" if monitor.scenario.mission.shapes else ""
    bound = f"at most {most:g} m" + ("" if by is None else f" from {by:g} s{each} on")
    if not monitor.alive.any():
        return Expectation("formation_error_m", bound, "no robot alive", False)
    held = worst.value <= most + ROUND_OFF
    return Expectation("formation_error_m", bound, f"{worst.value:.3f} m", held, f"worst at {worst.where:.2f} s")


def _arrivals(monitor: Monitor) -> dict[str, float | None]:
    """Return the time from which each robot stayed within the bound, s; None if it did not arrive or has failed."""
    if monitor.arrival is None:
        return dict.fromkeys(monitor.names)
    since = _at_the_end(monitor, monitor.arrival).since.tolist()
    return {name: None if np.isnan(time) else round(time, 6) for name, time in zip(monitor.names, since, strict=True)}


def _events(monitor: Monitor, contacts: Sequence[Contact]) -> tuple[Event, ...]:
    """Return the events of a run in time order."""
    firsts = (
        (monitor.split, "the network splits, cut off: "),
        (monitor.link.broken, "a maintained link exceeds the radio range: "),
        (monitor.hidden, "a wall blocks a maintained link: "),
        (monitor.separation.broken, "closer than the minimum separation: "),
        (monitor.outside, "outside the geofence or the altitude band: "),
    )
    found = [Event(first.time, what + ", ".join(first.robots)) for first, what in firsts if first]
    found += sorted(monitor.events, key=lambda event: event.time)[: _MOST_EVENTS - len(found)]
    remaining = max(_MOST_EVENTS - len(found), 0)  # contacts come last: there may be thousands
    found += [Event(c.time, f"{c.first} touches {c.second}") for c in contacts[:remaining]]
    return tuple(sorted(found, key=lambda event: event.time))


def _metrics(monitor: Monitor, contacts: Sequence[Contact]) -> dict[str, Any]:
    separation = monitor.separation.worst.value
    return {
        "simulated_s": round(monitor.time, 6),
        "robots": len(monitor.names),
        "alive_at_end": int(monitor.alive.sum()),
        "min_separation_m": None if np.isinf(separation) else separation,
        "longest_held_link_m": monitor.link.worst.value,
        "connected_share": monitor.connected_steps / max(monitor.steps, 1),
        **measures(monitor),
        "contacts": len(contacts),
        "arrival_s": _arrivals(monitor),
        "path_length_m": dict(zip(monitor.names, np.round(monitor.path_length, 3).tolist(), strict=True)),
        "frames": monitor.radio,
        "seal": monitor.scenario.security.seal if monitor.scenario.security else "none",
        **{name: value for each in monitor.judges for name, value in each.metrics().items()},
    }


def table(verdict: Verdict) -> Table:
    """Return the verdict as a table for the terminal."""
    shown = Table("expectation", "bound", "measured", "", "where", title=Text(verdict.title, "table.title"))
    expectations = list(verdict.expectations)
    if not expectations and verdict.metrics.get("contacts") == 0:  # what the run was judged by all the same
        expectations += at_most("contacts", 0, 0, "")
    for each in expectations:
        colour = "green" if each.held else "yellow" if each.open or not each.measured else "bold red"
        mark = Text(each.mark(verdict.complete), colour)  # colour is not the only cue
        shown.add_row(*map(Text, (each.name, each.bound, each.value)), mark, Text(each.detail))
    for breach in verdict.breaches:
        *cells, word, detail = breach.row
        shown.add_row(*map(Text, cells), Text(word, "bold yellow"), Text(detail))
    return shown
