"""After a restart, a robot does not drive where an obstacle may be too near for its scanner to see."""

from __future__ import annotations

import pytest

from swarm_consensus import PreferredVelocity
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scanners.near_zone_store import FILE

pytestmark = pytest.mark.slow
PALLET = {"polygon_m": [[2.2, -0.4], [2.6, -0.4], [2.6, 0.4], [2.2, 0.4]], "known": False}

WALL = {"polygon_m": [[0, 3.5], [3, 3.5], [3, 3.8], [0, 3.8]], "known": False}  # its driver needs one return


class Run:
    """A program drives a rover with a Velodyne east, which sees nothing within 0.9 m."""

    def __init__(self, obstacles, crash=None):
        world = {
            "file_version": 1,
            "name": "near",
            "bounds_m": [[-4, -4], [20, 4]],
            "radio": {"range_m": 20},
            "vehicles": {"mine": {"kind": "rover", "like": "jackal", "scanner": {"like": "velodyne_vlp16"}}},
            "robots": [{"name": "r", "vehicle": "mine", "position_m": [0, 0]}],
            "obstacles": [*obstacles, WALL],
            "mission": {"behaviour": f"{__name__}:East"},
            "faults": [] if crash is None else [{"robot": "r", "crash_s": crash, "restart_s": crash + 1}],
            "duration_s": 60,
        }
        scenario = parse_values(world)
        self.engine = make_engine(Options(scenario), scenario)
        self.loop = TickLoop(self.engine)

    def until(self, time):
        while self.engine.time < time:
            (output,) = self.loop.step()
        self.status = output.status
        return float(self.engine.truth.position[0, 0])


class East:
    def __init__(self, briefing):
        pass

    def __call__(self, situation):
        return PreferredVelocity([1.0, 0.0], arrived=False, keeps_course=True)


def test_restarted_robot_stays_before_what_it_cannot_see_until_a_person_confirms_that_it_is_gone():
    run = Run([PALLET | {"until_s": 15}], crash=5)
    stopped = run.until(4.9)
    assert 2.2 - stopped < 0.9
    assert run.until(16) < stopped + 0.05
    assert not run.engine.world.contacts
    assert run.status.text == "blocked by what it cannot see within 1.0 m: clear that space, then order resume"
    run.loop.agents[0].resume()
    assert run.until(19) > stopped + 1.0


def test_resume_that_ends_a_halt_confirms_nothing():
    run = Run([PALLET], crash=5)
    stopped = run.until(4.9)
    run.loop.agents[0].halt()
    run.until(13)
    run.loop.agents[0].resume()
    assert run.until(16) < stopped + 0.05


def test_robot_that_restarts_in_open_space_drives_on():
    run = Run([], crash=2)
    stopped = run.until(4)
    assert not run.loop.agents[0].parts.disk.load(FILE)
    assert run.until(11) > stopped + 1.0


def test_nothing_enters_the_zone_before_the_mark_is_durable():
    run = Run([PALLET])
    run.loop.agents[0].parts.disk.save = lambda name, data: lambda: name != FILE
    assert 2.2 - run.until(5) > 1.0
    assert "until it has stored" in run.status.text
