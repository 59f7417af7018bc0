"""Evaluates a real sortie with the monitor of simulated runs, from the robots' estimates, and writes its run folder."""

from __future__ import annotations

import logging
import math
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import closing
from itertools import chain, count
from operator import attrgetter
from pathlib import Path
from typing import Any

import numpy as np
from msgspec import structs

from swarm_consensus import __version__
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.appointed import FaultJudge, motion_judges
from swarm_consensus.evaluation.checkpoints import Checkpoints
from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.fleet import LinkedGroups
from swarm_consensus.evaluation.judge import Expectation, Judge, SiteRulesJudge, Tell
from swarm_consensus.evaluation.landings import SortieJudge
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.recorder import MarkerRecord, Recorder
from swarm_consensus.evaluation.recovery import finish, reporting_full_disk
from swarm_consensus.evaluation.report import LAST_SITE, without_script, write_report
from swarm_consensus.evaluation.series import series_of
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.flight_record.debrief.pictures import pictures_of_surveys
from swarm_consensus.flight_record.debrief.sorties import AIRBORNE, RecordedSortie
from swarm_consensus.flight_record.debrief.tasks import EndingJudge
from swarm_consensus.flight_record.debrief.track import PositionSource, Provenance, Timeline
from swarm_consensus.network.manifest import BundleFault
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.run.folder import create_folder, logging_to
from swarm_consensus.run.run_record import CHECKPOINT_TICKS, Run, load_run
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Expect, Scenario
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place
from swarm_consensus.scenario.reading.loading import dump_for_run
from swarm_consensus.scenario.roster import computer_names
from swarm_consensus.scenario.syntax.earlier import read_stored
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.operators.public import SYSTEM as OPERATORS
from swarm_consensus.systems.site_updates.public import read_site, site_of, with_site
from swarm_consensus.systems.tasks.public import SYSTEM as TASKS
from swarm_consensus.systems.tasks.public import PictureJudge

LABEL = "the robots' own estimates"
_CAVEAT = (
    f"This report shows {LABEL}, from their flight records, not ground truth: every distance includes their "
    "localisation errors. Contacts, tracking errors and lost frames are not measured."
)
_THROUGHOUT = ("connected", "links_kept", "min_separation_m", "inside_fence")
_AT_THE_END = ("arrived_within_m", "formation_error_m")
_OF_FLIGHTS = ("landed", "home_within_m", "flights_at_least")
_UNMEASURED = ("contacts", "frames")  # metrics
logger = logging.getLogger(__name__)

_ROUTINE = (
    Reason.NONE,
    Reason.ARRIVED,
    Reason.WAITING,
    Reason.NO_INPUT,
    Reason.ACTING,
    Reason.DISARMED,
    Reason.ORDERED_DOWN,
)
_EXPLAINED = (LifeState.BOOTING, LifeState.PREFLIGHT, LifeState.PILOT, LifeState.FAILSAFE)  # by the status text
_UNDER_WAY = (LifeState.IN_SWARM, LifeState.RETURNING)
_GROUNDED = (LifeState.PREFLIGHT, LifeState.READY, LifeState.LANDED)
_SOURCES = {
    PositionSource.NONE: "its position is unknown",
    PositionSource.FRAMES: "its position is the setpoint in its frames, for lack of recorded odometry",
    PositionSource.ODOMETRY: "its position is its recorded odometry",
}


class EstimateMonitor(Monitor):
    """A `Monitor` for the ticks of a `Timeline`. Every event also goes to the log."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.records = RecordJudge(robots, self.add_event)
        super().__init__(scenario, robots, substeps=1)
        self._groups = LinkedGroups(scenario, self.names)  # real robots never start at the same time

    def add_event(self, time: float, what: str) -> None:
        logger.info("at %.2f s: %s", time, what)
        super().add_event(time, what)

    def _appoint(self, robots: Sequence[PlacedRobot]) -> tuple[Judge, ...]:
        """Return the evaluators that need no simulated device."""
        scenario, tell = self.scenario, self.add_event
        flights = [FlightJudge(scenario, robots, tell)] if any(robot.model.dims == 3 for robot in robots) else []
        orders = OPERATORS.judges(scenario, robots, tell)
        has_tasks = scenario.mission.behaviour == "tasks"
        shift = (EndingJudge(robots, tell), *TASKS.status_judges(scenario, robots)) if has_tasks else ()
        motion = motion_judges(scenario, robots)
        return self.records, FaultJudge(robots), StateJudge(robots, tell), *motion, *flights, *orders, *shift

    def _site_judges(self, world: Scenario) -> list[SiteRulesJudge]:
        return []

    def _measure(self, *batch: Any) -> None:
        least = self.totals.lambda2, self.totals.lambda2_held
        super()._measure(*batch)
        if len(self._graph.living) < 2:  # too few positions are known, which is no partition
            self.totals.lambda2, self.totals.lambda2_held = least

    def _note_power(self, record: TickRecord) -> None:
        """A robot without a known position need not have failed; `RecordJudge` says what is known."""


class RecordJudge(Judge):
    """Reports where each robot's position comes from, and keeps what the robots have measured themselves.

    Attributes
    ----------
    ticks : dict of Source to ndarray
        How many ticks of each robot have that source, shape (n,).
    was_seen, was_lost : ndarray
        Whether each robot's position has been known, and whether it has been unknown after that, shape (n,).
    """

    def __init__(self, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        count = len(robots)
        self._names, self._tell = [robot.name for robot in robots], tell
        self.ticks = {source: np.zeros(count, dtype=int) for source in PositionSource}
        self.was_seen = np.zeros(count, dtype=bool)
        self.was_lost = np.zeros(count, dtype=bool)
        self._path, self._charge = Column(count, 3), Column(count)
        self._lowest = np.full(count, np.nan)

    def look(self, record: TickRecord) -> None:
        (provenance,) = record.observed(Provenance)
        for row, text in provenance.news:
            self._tell(record.time, f"{self._names[row]}: {text}")
        for row in sorted(record.carried):
            if self.was_seen[row] or provenance.sources[row] is PositionSource.FRAMES:
                self._tell(record.time, f"{self._names[row]}: {_SOURCES[provenance.sources[row]]}")
        for row, source in enumerate(provenance.sources):
            self.ticks[source][row] += 1
        self.was_seen |= record.alive
        self.was_lost |= self.was_seen & ~record.alive
        self._path.append(np.where(self.was_seen[:, None], record.truth.position, np.nan))
        unknown = np.full(len(self._names), np.nan)
        if record.charge is not None or len(self._charge):
            self._charge.extend([unknown] * (record.tick - len(self._charge)))  # before the first charge
            self._charge.append(unknown if record.charge is None else record.charge)
            self._lowest = np.fmin(self._lowest, self._charge.last)

    def series(self) -> Mapping[str, Any]:
        """Return ``path``, with NaN before a robot's first estimate, and ``charge`` if any robot reports one."""
        return {"path": self._path} | ({"charge": self._charge} if len(self._charge) else {})

    def metrics(self) -> Mapping[str, Any]:
        """Return the share of the time in which each robot's odometry is recorded, and its lowest charge."""
        shares = self.ticks[PositionSource.ODOMETRY] / max(len(self._path), 1)
        lowest = {name: round(each, 4) for name, each in zip(self._names, self._lowest.tolist(), strict=True)}
        charges = {name: each for name, each in lowest.items() if not math.isnan(each)}
        recorded = dict(zip(self._names, shares.round(4).tolist(), strict=True))
        return {"recorded_share": recorded, **({"lowest_charge": charges} if charges else {})}


class StateJudge(Judge):
    """Reports each change of a robot's life-cycle state, and each stop with its reason."""

    def __init__(self, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._names, self._tell = [robot.name for robot in robots], tell
        self._before: list[tuple[LifeState, Reason] | None] = [None] * len(robots)

    def look(self, record: TickRecord) -> None:
        for row, status in enumerate(record.status):
            if status is None:
                continue
            is_flown = status.reason is Reason.VEHICLE and status.state not in _UNDER_WAY  # by its autopilot
            reason = Reason.NONE if is_flown or status.reason in _ROUTINE else status.reason
            before, self._before[row] = self._before[row], (status.state, reason)
            if before != self._before[row] and (change := _change(before and before[0], status, reason)):
                self._tell(record.time, f"{self._names[row]} {change}")


def _change(before: LifeState | None, status: Status, reason: Reason) -> str:
    why = ""
    if reason is not Reason.NONE or status.state in _EXPLAINED or status.reason is Reason.ORDERED_DOWN:
        why = f": {status.text if status.is_stopped else status.reason.value}"
    if before is not status.state:
        return f"{'enters' if before else 'has the state'} {status.state.value}{why}"
    if status.state in _UNDER_WAY:
        return "resumes" if reason is Reason.NONE else f"stops{why}"
    return "" if reason is Reason.NONE else f"stays in {status.state.value}{why}"


class FlightJudge(SortieJudge):
    """Counts flights by the life cycle, since a drifting altitude estimate does not show a touchdown.

    A drone has landed if its last status says so. Its home is its first known position.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        super().__init__(scenario, robots, tell)
        self._relevant = True
        for log in self._logs.values():
            log.aloft = False

    def look(self, record: TickRecord) -> None:
        self._last = record
        for row, log in self._logs.items():
            if row not in self._homes and record.alive[row]:
                self._homes[row] = record.truth.position[row, :2].tolist()
            if (status := record.status[row]) is None:
                continue
            log.state = status.state
            if log.state in _GROUNDED:
                log.flights, log.aloft = log.flights + log.aloft, False
            elif log.state in AIRBORNE:
                log.aloft = True

    def findings(self) -> Iterator[Expectation]:
        """Leave out what depends on a drone of which nothing is recorded."""
        unknown = any(log.state is LifeState.BOOTING for log in self._logs.values())
        return iter(()) if unknown else super().findings()

    def metrics(self) -> dict[str, Any]:
        known = {log.name for log in self._logs.values() if log.state is not LifeState.BOOTING}
        return {"drones": {name: each for name, each in super().metrics()["drones"].items() if name in known}}

    def _not_landed(self) -> list[str]:
        return [log.name for log in self._logs.values() if log.state not in _GROUNDED]

    def _from_home(self) -> dict[str, float]:
        end = np.zeros((0, 3)) if self._last is None else self._last.truth.position
        away = {row: math.dist(home, end[row, :2]) for row, home in self._homes.items()}
        return {log.name: away.get(row, 0.0) for row, log in self._logs.items()}


def write_debrief(
    sortie: RecordedSortie, out: Path | None = None, notes: Sequence[str] = (), plugins: Collection[str] = ()
) -> Run:
    """Evaluate a sortie and write its run folder, in constant memory, or raise `SwarmError`.

    Parameters
    ----------
    sortie
        What `select` returns.
    out
        A new or empty folder; by default one in ``runs/``, named after the world and the start.
    notes
        Further remarks for the verdict.
    plugins
        The modules of users' behaviours and systems that the recorded world may import.
    """
    scenario, remarks = _world(sortie, plugins)
    robots = place(scenario, np.random.default_rng(0))
    scenario = as_placed(scenario, robots)
    folder = create_folder(out or _unused(scenario.name, sortie.start), scenario.name, 0)
    with reporting_full_disk(folder), logging_to(folder / "log.txt"):
        (folder / "world.yaml").write_text(dump_for_run(scenario), encoding="utf-8")
        _Debrief(sortie, scenario, robots, [*remarks, *notes]).write(folder)
        write_report(folder)
    return load_run(folder)


def _world(sortie: RecordedSortie, plugins: Collection[str]) -> tuple[Scenario, list[str]]:
    """Return the world with the longest roster, and the latest of these, with remarks on it."""
    sessions = [each.session for each in sortie.shown]
    by_text = {each.header.world: each for each in sorted(sessions, key=lambda each: each.header.started)}
    worlds = [(each, each.scenario(plugins)) for each in by_text.values()]
    session, scenario = max(reversed(worlds), key=lambda pair: len(place(pair[1], np.random.default_rng(0))))
    differ = any(_settings(text) != _settings(session.header.world) for text in by_text if text != session.header.world)
    remarks = [f"The robots' world files differ; this report uses that of {session.header.robot}."] if differ else []
    try:
        return session.scenario(plugins, judged=True), remarks
    except InputError as error:  # robots do not read that section
        return scenario, [*remarks, f"The section expect is ignored: {error.problems[0]}"]


def _settings(world: str) -> dict[str, Any]:
    """Return the keys of a recorded world, except those that say where a robot keeps its copy of the map."""
    return {key: value for key, value in read_stored(world, "")[0].items() if key not in ("floor_plan", "included_map")}


def _unused(name: str, start: str) -> Path:
    stem = re.sub(r"[^\w-]+", "_", name) + "-" + "-".join(re.findall(r"\d+", start.replace(":", "")))
    paths = (Path("runs", f"{stem}{suffix}") for suffix in chain([""], (f"-{number}" for number in count(2))))
    return next(path for path in paths if not path.exists())


class _Debrief:
    """Passes the ticks of a sortie through the monitor and the recorder."""

    def __init__(
        self, sortie: RecordedSortie, scenario: Scenario, robots: Sequence[PlacedRobot], notes: list[str]
    ) -> None:
        self._sortie, self._robots, self._notes, self._expect = sortie, robots, notes, scenario.expect
        # `by_s` and changing shapes count from the start of a simulation, which a real sortie does not have
        keys = {"any_slots", *_THROUGHOUT, *_AT_THE_END, *_OF_FLIGHTS} - (
            {"formation_error_m"} if scenario.mission.shapes else set()
        )
        expect = Expect(**{key: getattr(scenario.expect, key) for key in keys})
        self._monitor = EstimateMonitor(structs.replace(without_script(scenario), expect=expect), robots)
        self._monitor.partings.origin = sortie.first
        self._timeline = Timeline(sortie, robots)
        self._scenario = scenario
        self._version = 0  # of the site; 0 for that of the world file

    def _follow_site(self, folder: Path) -> None:
        """A version is in force once any robot works with it."""
        taken = max([each.site for each in self._timeline.tracks if each.site], key=attrgetter("version"), default=None)
        if taken is None or taken.version <= self._version:
            return
        self._version = taken.version
        try:
            world = with_site(self._scenario, read_site(taken.site))
        except BundleFault as fault:
            self._notes.append(f"Version {taken.version} of the site is left out: {fault}.")
            return
        if site_of(world) != site_of(self._scenario) or (folder / LAST_SITE).exists():
            self._monitor.follow_site(world, taken.version, world.obstacles)
            (folder / LAST_SITE).write_text(dump_for_run(world), encoding="utf-8")

    def write(self, folder: Path) -> None:
        monitor, rate = self._monitor, self._sortie.rate
        markers, start = MarkerRecord(monitor.scenario, self._robots), self._sortie.first * 1_000_000_000 // rate
        with (
            closing(Checkpoints(folder)) as checkpoints,
            closing(Recorder(monitor.names, rate, markers, folder, estimates_from=start)) as recorder,
        ):
            for record, following in _with_next(iter(self._timeline)):
                self._follow_site(folder)
                recorder.record(record)
                monitor.record(record)
                position = following.truth.position.copy()
                jumps = sorted(following.carried)  # a change of the source is no motion
                position[jumps] = record.truth.position[jumps]
                monitor.observe(position[None])
                if record.tick % CHECKPOINT_TICKS == CHECKPOINT_TICKS - 1:
                    checkpoints.write(self._verdict(complete=False), self._series())
            self._add_other_pictures()
            recorder.write(folder)
            checkpoints.write(self._verdict(complete=True), self._series())
            finish(folder, rate)

    def _add_other_pictures(self) -> None:
        self._monitor.settle()  # so that the judge has the sortie's own
        rows = {name: row for row, name in enumerate(self._monitor.names)}
        for each in self._monitor.judges:
            if isinstance(each, PictureJudge):
                found = pictures_of_surveys(self._sortie)
                each.complete((rows[robot], picture) for robot, picture in found if robot in rows)

    def _series(self) -> dict[str, Any]:
        series: dict[str, Any] = series_of(self._monitor, ())
        self._monitor.series.path.take()  # `RecordJudge` has replaced it
        return series | {"label": np.array(LABEL)}

    def _verdict(self, *, complete: bool) -> Verdict:
        sortie = self._sortie
        metrics = {"start": sortie.start, "start_s": sortie.first / sortie.rate, "version": __version__}
        verdict = judge(self._monitor, (), 0, metrics | dict.fromkeys(_UNMEASURED), complete=complete)
        verdict.metrics["duration_s"] = verdict.metrics.pop("simulated_s")
        return structs.replace(
            verdict,
            expectations=tuple(self._expectations(verdict.expectations)),
            notes=(_CAVEAT, *self._notes, *self._gaps(), *verdict.notes),
            label=LABEL,
            unmeasured=_UNMEASURED,
        )

    def _expectations(self, found: Sequence[Expectation]) -> Iterator[Expectation]:
        """Yield the evaluated expectations with the robots that they omit, and all others as not measured."""
        monitor, records = self._monitor, self._monitor.records
        partly = self._names(records.was_lost)
        for each in found:
            omitted = self._names(~(monitor.alive if each.name in _AT_THE_END else records.was_seen))
            if len(omitted) == len(monitor.names):
                yield Expectation(each.name, each.bound, "unknown", False, "no position is known", measured=False)
                continue
            limits = [f"without {', '.join(omitted)}"] if omitted else []
            if partly and each.name in _THROUGHOUT:
                limits.append(f"at times without {', '.join(partly)}")
            yield structs.replace(each, detail="; ".join(filter(None, (each.detail, *limits))))
        covered = {
            "any_slots",
            "by_s",
            "chosen_after_s",
            *(each.name for each in found),
        }  # the first three only qualify others
        for key, bound in structs.asdict(self._expect).items():
            if bound not in (None, {}, []) and key not in covered:
                why = "a drone has no record" if key in _OF_FLIGHTS else "evaluated only in simulation"
                yield Expectation(key, _bound(bound), "unknown", False, why, measured=False)

    def _gaps(self) -> Iterator[str]:
        """Explain what is missing of each robot."""
        names, ticks, recorded = self._monitor.names, self._monitor.records.ticks, self._sortie.robots
        absent = np.array([name not in recorded for name in names])
        if heard := self._names(absent & (ticks[PositionSource.FRAMES] > 0)):
            yield (
                f"No record of {', '.join(heard)}: shown at the setpoints in the frames that other robots received, "
                "which are not authenticated again."
            )
        if missing := self._names(absent & (ticks[PositionSource.FRAMES] == 0)):
            yield f"No record of {', '.join(missing)}, and no frame either: left out of every result."
        known = (*names, *computer_names(self._monitor.scenario))
        if strangers := [name for name in recorded if name not in known]:
            yield f"The records of {', '.join(strangers)} are left out: not in this world file."
        for name, track in zip(names, self._timeline.tracks, strict=True):
            if track.gaps:
                yield f"The record of {name} has a gap: {'; '.join(track.gaps)}."

    def _names(self, mask: Any) -> list[str]:
        return [self._monitor.names[row] for row in np.flatnonzero(mask)]


def _bound(value: object) -> str:
    return ("yes" if value else "no") if isinstance(value, bool) else f"{value}".removesuffix(".0")


def _with_next(records: Iterator[TickRecord]) -> Iterator[tuple[TickRecord, TickRecord]]:
    """Yield each tick with the following one, and the last with itself."""
    record = next(records)
    for following in records:
        yield record, following
        record = following
    yield record, record
