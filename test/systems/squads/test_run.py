"""Whole runs with squads: failover of jobs and robots, docks, orders, and reading the run folder."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest
import yaml
from stored_logs import read_jobs

from swarm_consensus.cli import main
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import judge
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.shared_log.reading import read_log
from swarm_consensus.systems.squads.judge import SquadsJudge
from swarm_consensus.utilities.arrays import Array

pytestmark = pytest.mark.usefixtures("unrendered_plots")

TEXT = """
file_version: 1
name: three
bounds_m: [[-9, -5], [9, 5]]
radio: {range_m: 9, loss: 0.05}
robots:
  - {group: a, vehicle: rover, count: 4, spawn: {polygon_m: [[-8, -3], [-5, -3], [-5, 3], [-8, 3]], spacing_m: 1}}
  - {group: b, vehicle: rover, count: 4, spawn: {polygon_m: [[-1.5, -3], [1.5, -3], [1.5, 3], [-1.5, 3]], spacing_m: 1}}
  - {group: c, vehicle: rover, count: 4, spawn: {polygon_m: [[5, -3], [8, -3], [8, 3], [5, 3]], spacing_m: 1}}
agreement:
  jobs:
    - {name: one, every_s: 5, missed: each}
    - {name: two, every_s: 5, missed: each}
    - {name: three, every_s: 5, missed: each}
squads: {size: 4, barrier_s: 3}
faults: [{robot: c_2, crash_s: 7.5}, {robot: c_3, crash_s: 7.5}]
expect: {one_log: true, contacts: 0, jobs_within_s: 14, barriers_at_least: 6}
duration_s: 32
"""


@pytest.mark.release
def test_the_job_and_the_robots_of_a_squad_without_a_log_go_to_others(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world, out = tmp_path / "three.yaml", str(tmp_path / "run")
    world.write_text(TEXT)
    assert main(["run", str(world), "--transport", "memory", "--physics", "kinematic", "--out", out]) == 0
    report = (Path(out) / "report.html").read_text()
    assert "Latest barrier that each squad has adopted" in report
    assert (Path(out) / "verdict.json").read_text().count("changes from squad 3 to ") == 2

    shared = read_log(out, "b_3")
    assert sorted(shared.saved) == ["b_1", "b_2", "b_3", "b_4"]
    jobs = {robot: read_jobs(out, robot)[1] for robot in ("a_1", "b_1", "c_4")}
    done = {robot: {name: job.done for name, (_, job) in told.items()} for robot, told in jobs.items()}
    assert done["a_1"]["one"] == 30
    assert done["b_1"]["two"] == 30
    assert done["c_4"]["three"] == 5  # from then on it was another squad's
    assert max(done["a_1"]["three"], done["b_1"]["three"]) == 30
    capsys.readouterr()
    assert main(["jobs", out, "--robot", "b_1"]) == 0
    assert main(["log", out, "--robot", "nobody"]) == 2
    assert "no robot 'nobody' in this run" in capsys.readouterr().err


@pytest.mark.release
def test_a_robot_keeps_its_squads_dock_until_it_has_another_squads() -> None:
    world = yaml.safe_load(TEXT) | {
        "agreement": {"permits": {"tours": {"a_1": ["west", "middle", "east"], "b_1": ["middle", "east"]}}},
        "squads": {"size": 4, "barrier_s": 8},
        "battery": {"capacity_j": 400, "idle_w": 1, "charge_w": 60},
        "docks": [
            {"name": name, "position_m": [x, 0], "reach_m": 1.0, "power_w": 50}
            for name, x in (("west", -6), ("middle", 0), ("east", 6))
        ],
        "faults": [],
        "mission": {"behaviour": "patrol", "points_m": [[-7, -4], [-7, 4], [7, 4], [7, -4]]},
        "control": {"rate_hz": 10, "lost_after_s": 4, "max_age_s": 0.5},
        "expect": {"one_log": True, "over_places": 0, "stale_charges": 0, "tours_done": True, "contacts": 0},
        "duration_s": 60,
    }
    verdict = judged_run(parse(yaml.safe_dump(world), "three.yaml"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


ORDERS = """
security: {seal: identity}
operators: [{name: ada, role: administrator}, {name: bob, role: operator}]
commands:
  - {at_s: 4, operator: bob, order: goto, goal_m: [2, 0], heard_by: [a_1]}
  - {at_s: 11, operator: ada, order: revoke, who: bob, heard_by: [b_1]}  # squad c is cut off
  - {at_s: 12, operator: ada, order: fence, polygon_m: [[-8.5, -4], [8.5, -4], [8.5, 4], [-8.5, 4]], heard_by: [b]}
  - {at_s: 13, operator: bob, order: goto, goal_m: [-2, 0], heard_by: [c_1]}  # which knows no better
  - {at_s: 24.2, operator: ada, order: halt, heard_by: [a_2]}
  - {at_s: 28, operator: ada, order: resume, heard_by: [b_2]}
"""


class Halted:
    """Notes when each robot was halted first, s."""

    def __init__(self) -> None:
        self.since: dict[int, float] = {}

    def observe(self, path: Array) -> None:
        """See where bodies went."""

    def record(self, record: TickRecord) -> None:
        """Take one tick."""
        for robot, status in enumerate(record.status):
            if status is not None and status.mode == "halted by ada":
                self.since.setdefault(robot, record.time)


@pytest.mark.release
def test_orders_and_a_bundle_count_in_all_squads_from_a_barrier_on_and_a_halt_at_once() -> None:
    world = yaml.safe_load(TEXT) | yaml.safe_load(ORDERS)
    world["radio"] |= {"partitions": [{"from_s": 9, "until_s": 20, "groups": [["c"]]}]}
    world |= {"faults": [], "duration_s": 34}
    world["expect"] = {
        "one_log": True,
        "contacts": 0,
        "orders_agree": True,
        "dismissed_obeyed_s": 0,
        "fenced_within_s": 9,
    }
    scenario = parse(yaml.safe_dump(world), "three.yaml")
    robots = place(scenario, np.random.default_rng(0))
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(1))
    halted, monitor = Halted(), Monitor(scenario, robots, 1)
    simulation.observers += [halted, monitor]
    run_in_memory(simulation)
    verdict = judge(monitor, simulation.world.contacts, 0, {})
    assert verdict.held, [each for each in verdict.expectations if not each.held]
    told = [event.what for event in verdict.events]
    assert any("bob is denied 'goto'" in what for what in told)
    assert sorted(halted.since) == list(range(12))
    assert max(halted.since.values()) < 24.2 + 2.0  # the next barrier is at 27 s


def test_two_states_of_one_barrier_are_found() -> None:
    scenario = parse(TEXT, "three.yaml")
    told: list[str] = []
    judge = SquadsJudge(scenario, place(scenario, np.random.default_rng(0)), lambda _, what: told.append(what))

    def look(tick: int, root: str, squad: int) -> None:
        still = np.zeros(3)
        status = [
            Status(
                "moving", still, still, still, (), (), (), 0, systems={"squads": {"squad": s, "barrier": 4, "root": r}}
            )
            for r, s in (("ab", 0), (root, squad))
        ]
        record = TickRecord(
            tick, tick / 20, None, (), np.zeros((12, 4)), np.ones(12, bool), (), (*status, *[None] * 10), {}
        )  # type: ignore[arg-type]
        judge.look(record)

    look(1, "ab", 1)
    assert judge.diverged is None
    look(2, "ab", 2)
    assert told == ["squads agree on a state at barrier 4", f"{judge._names[1]} changes from squad 2 to 3"]
    look(3, "cd", 2)
    assert judge.diverged is not None
    assert "a different global state for barrier 4" in judge.diverged[1]
