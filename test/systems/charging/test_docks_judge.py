"""Mutation tests for dock permits, and ``swarm locks``. About 25 s."""

from __future__ import annotations

import itertools
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from stored_logs import read_locks

from swarm_consensus.agreement.lease import Holder, TokenGate
from swarm_consensus.agreement.machines import LOCKS
from swarm_consensus.agreement.machines import pack as addressed
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, Entry, Saved, Snapshot, Vote
from swarm_consensus.agreement.semaphore import Ask, GiveBack, PermitGrant, Renew, pack
from swarm_consensus.agreement.sessions import Command, Open
from swarm_consensus.agreement.sessions import pack as pack_session
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Fault, Scenario
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.refit import with_duration
from swarm_consensus.systems.charging import permits
from swarm_consensus.systems.charging.charging_task import ChargingPlanner
from swarm_consensus.systems.charging.locks import locks_of, tenures_table
from swarm_consensus.systems.shared_log.reading import SharedLog

pytestmark = pytest.mark.usefixtures("unrendered_plots")

WORLDS = Path(__file__).parents[3] / "worlds"


MORTAL = """
file_version: 1
name: mortal
bounds_m: [[-7, -5], [7, 5]]
radio: {range_m: 16}
robots:
  - {name: mortal, vehicle: rover, position_m: [-2.4, -1.5]}
  - {name: one, vehicle: rover, position_m: [3, 3]}
  - {name: two, vehicle: rover, position_m: [3, -3]}
mission: {behaviour: patrol, points_m: [[5, -3.5], [5, 3.5]]}
agreement: {voters: [one], permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}}
battery: {capacity_j: 400, idle_w: 1, motion_j_m: 5, charge_w: 50, start: {mortal: 0.12}}
docks: [{name: west, position_m: [-2.4, 0], reach_m: 1.4, places: 1, power_w: 5}]
faults: [{robot: mortal, crash_s: 6}, {robot: two, crash_s: 7, restart_s: 8}]
expect: {permit_back_s: 4}
control: {rate_hz: 10, lost_after_s: 4, max_age_s: 0.5}
duration_s: 12
"""


def held(verdict: Verdict) -> dict[str, bool]:
    return {each.name: each.held for each in verdict.expectations}


def crowd() -> Scenario:
    """Ten rovers that all want to charge at once."""
    world = with_duration(load(WORLDS / "docks.yaml"), 12.0)
    assert world.battery is not None
    hungry = dict.fromkeys(("mortal", "cut", "rover"), 0.3)
    return msgspec.structs.replace(world, battery=msgspec.structs.replace(world.battery, start=hungry))


@pytest.mark.release
def test_where_all_want_to_charge_at_once_no_dock_is_overfull() -> None:
    assert held(judged_run(crowd(), 0))["over_places"]


@pytest.mark.release
def test_a_permit_is_not_back_because_another_robot_restarts_with_an_empty_log() -> None:
    world = parse(MORTAL, "mortal.yaml")
    found = next(each for each in judged_run(world, 0).expectations if each.name == "permit_back_s")
    assert (found.held, found.value) == (False, "never")


@pytest.mark.release
def test_without_permits_docks_are_overfull(monkeypatch: pytest.MonkeyPatch) -> None:
    """Mutant: each robot with a low battery enters the dock that it chose, without a permit."""

    def bold(self: ChargingPlanner, apart: object, on: list[int], neighbours: object, view: object) -> int | None:
        if not self._plan:
            return None
        return [dock.name for dock in self.docks].index(self._plan[0])

    monkeypatch.setattr(ChargingPlanner, "_opened", bold)
    monkeypatch.setattr(permits.DockPermits, "grant", lambda self, queue: PermitGrant(self._own, 1, 1, self._own % 2))
    assert not held(judged_run(crowd(), 0))["over_places"]


def careless(monkeypatch: pytest.MonkeyPatch) -> Verdict:
    """Run mutants that ignore lease expiry, so the partitioned holder keeps presenting its token.

    It charges for longer than its neighbour, whose slot the next holder of its permit then takes.
    """
    monkeypatch.setattr(Holder, "may_use", lambda self, now, renewed: renewed > 0)
    monkeypatch.setattr(permits.DockPermits, "left", lambda self, queue: 10**6 if self.grant(queue) else 0)
    end = 75.0
    world = with_duration(load(WORLDS / "docks.yaml"), end)
    longer = [msgspec.structs.replace(cut, until_s=end) for cut in world.radio.partitions]
    radio = msgspec.structs.replace(world.radio, partitions=longer)
    docks = [msgspec.structs.replace(dock, power_w=12.0) for dock in world.docks]
    assert world.battery is not None
    starts = {"cut": 0.1, "mortal": 0.1, "rover": 0.45}
    battery = msgspec.structs.replace(world.battery, capacity_j=1000.0, start=starts)
    dead = [Fault(f"rover_{n}", crash_s=68.0) for n in range(1, 9)]  # from then on the old token is the only one
    changes = {"radio": radio, "docks": docks, "battery": battery, "faults": dead}
    return judged_run(msgspec.structs.replace(world, **changes), 0)


@pytest.mark.release
def test_the_dock_refuses_a_holder_that_does_not_look_at_its_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    verdict = careless(monkeypatch)
    assert verdict.metrics["dock_refused"] > 0
    assert held(verdict)["stale_charges"]


@pytest.mark.release
def test_a_dock_that_does_not_check_tokens_gives_it_power(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(TokenGate, "admits", lambda self, token: True)
    assert not held(careless(monkeypatch))["stale_charges"]


@pytest.mark.release
def test_tours_never_end_without_deadlock_resolution(monkeypatch: pytest.MonkeyPatch) -> None:
    world = with_duration(load(WORLDS / "deadlock.yaml"), 45.0)
    assert held(judged_run(world, 0))["tours_done"]
    monkeypatch.setattr(permits, "who_yields", lambda places: None)
    verdict = held(judged_run(world, 0))
    assert not verdict["tours_done"]
    assert verdict["over_places"]


@pytest.mark.release
def test_locks_tells_who_held_which_permit_when(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    out = str(tmp_path / "run")
    given = ("--transport", "memory", "--physics", "kinematic", "--duration", "40", "--out", out)
    main(["run", "deadlock", *given])
    capsys.readouterr()
    assert main(["locks", out]) == 0
    text = capsys.readouterr().out
    assert text.count("returned") == text.count("eastbound") + text.count("westbound") > 3
    locks = read_locks(out)
    assert [tenure.token for tenure in locks.tenures] == list(range(1, len(locks.tenures) + 1))
    firsts = {tenure.queue: locks.log.names[tenure.robot] for tenure in reversed(locks.tenures)}
    assert firsts == {"west": "eastbound", "east": "westbound"}
    for queue in firsts:  # one permit each: no two are held at a time
        mine = [tenure for tenure in locks.tenures if tenure.queue == queue]
        assert all(a.ended and a.last < b.first for a, b in itertools.pairwise(mine))
    # each robot's log alone gives the same result, up to its commit index
    for robot, saved in locks.log.saved.items():
        end = saved.snapshot.index + len(saved.entries)
        alone = SharedLog(locks.log.names, locks.log.rate, {robot: saved}, {robot: end})
        assert locks_of(alone, load(Path(out) / "world.yaml"), out).tenures == locks.tenures
        unaware = SharedLog(locks.log.names, locks.log.rate, {robot: saved})
        assert locks_of(unaware, load(Path(out) / "world.yaml"), out).tenures == ()
    # the caption notes that ended permits were compacted
    assert tenures_table(locks).caption is None
    assert "entries up to 256 were compacted; permits" in str(tenures_table(replace(locks, since=257)).caption)
    assert main(["log", out]) == 0
    assert "asks for" in capsys.readouterr().out


def test_locks_tells_who_had_which_lock_of_programs() -> None:
    world = MORTAL.replace("agreement: {", "agreement: {locks: [west], ")  # called like a dock
    steps = [Ask("west", 0), Ask("west", 1), Renew("west", 1, 50), Renew("west", 1, 70), GiveBack("west", 0, 80)]
    commands = [Command(1, number, addressed(LOCKS, pack(step))) for number, step in enumerate(steps, 1)]
    entries = tuple([Entry(1, COMMAND, pack_session(each)) for each in (Open(0), *commands)])
    saved = Saved(Vote(1), Snapshot(0, 0, members([1])), entries)
    locks = locks_of(SharedLog(("mortal", "one", "two"), 10, {"one": saved}), parse(world, "world"), "world")
    first, second = locks.tenures
    assert (first.queue, first.robot, first.first, first.last, first.ended) == ("lock west", 0, 50, 70, "returned")
    assert (second.queue, second.robot, second.first, second.ended) == ("lock west", 1, 0, "")
    assert {name: len(place.grants) for name, place in locks.queues.items()} == {"lock west": 1, "west": 0}
    rows = [list(column.cells) for column in tenures_table(locks).columns]
    assert [cells[0] for cells in rows] == ["1", "lock west", "", "mortal", "5.00", "7.00", "returned", "2 to 6"]


def test_a_world_without_permits_and_locks_is_reported() -> None:
    world = parse(MORTAL, "world")
    without = msgspec.structs.replace(world, docks=[], agreement=msgspec.structs.replace(world.agreement, permits=None))
    with pytest.raises(InputError, match="neither permits nor locks"):
        locks_of(SharedLog((), 10, {}), without, "world")


def test_a_folder_that_is_none_of_a_run_is_reported(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["locks", str(tmp_path)]) == 2
    assert "no run folder" in capsys.readouterr().err
