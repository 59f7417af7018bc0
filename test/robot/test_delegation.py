"""An external controller carries out a rover's trips. Whatever it does or fails to do, the guarantees hold."""

from __future__ import annotations

import json
import math
from collections import Counter
from functools import partial
from random import Random

import numpy as np
import pytest
from experiments.nav2_site import SLOW, SPEED, box, nav2_site
from follower import Twist
from nav2_model import SUCCEEDED, ControlledAgent, Failing
from nav2_runs import SiteRun
from user_program import twist

from swarm_consensus.flight_record.folder import RecordFolder
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.recorded_agent import RecordedAgent
from swarm_consensus.flight_record.recorder import FlightRecorder
from swarm_consensus.flight_record.replay import replay
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.controller import ControllerAction
from swarm_consensus.rovers.delegation import STATION_RETRY_S
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.tasks.worker.worker import PAUSED_AFTER_S

FOLLOW, DOCK, UNDOCK = ControllerAction
pytestmark = pytest.mark.slow


class FailingAgent(ControlledAgent):
    """Each goal of one action ends at once with a code, at the place with a name if one is given."""

    def __init__(self, config, action, code, place=None, **parts):
        super().__init__(config, **parts)
        self.action, self.code, self.place = action, code, place
        self.failed_at = []

    def begin(self, goal, pose):
        if goal.action is not self.action or (self.place and goal.place.name != self.place):
            return super().begin(goal, pose)
        self.failed_at.append(self.time)
        return Failing(self.code)


def failing(action, code, place=None):
    return partial(FailingAgent, action=action, code=code, place=place)


def test_the_controller_drives_most_of_the_way_and_has_no_goal_while_its_robot_waits():
    run, driven, standing, longest = SiteRun(*[ControlledAgent] * 3, orders=3), Counter(), [0.0] * 3, 0.0

    def is_done():
        nonlocal longest
        for row, (agent, output) in enumerate(zip(run.loop.agents, run.outputs, strict=True)):
            controller, speed = agent.parts.intents.controller, abs(output.command.linear[0])
            driven[controller.goal and controller.goal.action] += 0.1 * speed
            standing[row] = standing[row] + 0.1 if controller.follows_path and speed < 0.02 else 0.0
            longest = max(longest, standing[row])
            driven["waits"] += output.status.detail == "zone door" and speed < 0.02
        return run.tasks().done == 3

    run.until(is_done, 150.0)
    assert driven["waits"] > 50  # ticks
    assert longest < math.pi / (0.75 * 1.9) + 1.0  # a turn on the spot; Nav2's progress checker allows 10 s
    assert driven[FOLLOW] > 3.0 * driven[None]
    assert driven[DOCK] > 6 * 0.4  # of each approach of 0.7 m
    assert driven[UNDOCK] > 3 * 0.6
    assert not run.engine.world.contacts


class RogueAgent(ControlledAgent):
    """Its controller takes goals, and sends what a function of a generator and the proper command returns."""

    def __init__(self, config, rogue, **parts):
        super().__init__(config, **parts)
        self._rogue = rogue

    def command(self, pose):
        self.run.limit = 0.0
        return self._rogue(Random(f"{self.config.index} {self.time // 1.5}"), self.run.step(*pose, self.time))


ROGUES = {
    "too fast": lambda _, proper: Twist(20.0 * proper.forward, 0.0, 20.0 * proper.yaw_rate),
    "straight on": lambda *_: Twist(5.0),
    "backwards": lambda _, proper: Twist(-5.0, 0.0, proper.yaw_rate),
    "at random": lambda rng, proper: rng.choice([proper, Twist(rng.uniform(-3, 3), 1.0, rng.uniform(-6, 6))]),
    "not finite": lambda rng, proper: rng.choice([proper, Twist(math.nan), Twist(1.0, 0.0, math.inf)]),
}


@pytest.mark.parametrize("rogue", ROGUES)
def test_a_controller_that_ignores_the_path_and_the_speed_limit_causes_no_contact_and_no_breach(rogue):
    expect = {"contacts": 0, "inside_fence": True}
    scenario = resolve(Options(nav2_site(3, duration_s=35, expect=expect)))
    verdict = judged_run(scenario, 0, make_agent=partial(RogueAgent, rogue=ROGUES[rogue]))
    assert verdict, str(verdict)
    assert verdict.metrics["zones"]["speed_share"] > 0.5  # they have driven in the slow zone


def test_a_controller_cannot_drive_against_a_lane():
    lane = {"name": "lane", "polygon_m": box(-4.5, -1.0, -1.0, 1.0), "direction_rad": 0.0}
    world = nav2_site(0, 1, zones=[lane], mission={"behaviour": "go_to", "goals_m": {"r0": [4, 0]}}, duration_s=6)
    verdict = judged_run(resolve(Options(world)), 0, make_agent=partial(RogueAgent, rogue=lambda *_: Twist(-0.5)))
    assert verdict.metrics["zones"]["wrong_way_m"] < 0.25  # twice its tracking error bound


def test_the_speed_limit_is_that_of_the_zone_and_never_above_the_controllers_own_speed():
    zones = [
        {"name": "slow", "polygon_m": box(-1.5, -1.0, -0.5, 1.0), "speed_m_s": SLOW},
        {"name": "brisk", "polygon_m": box(1.5, -1.0, 3.5, 1.0), "speed_m_s": 0.9 * SPEED},
    ]
    run = SiteRun(orders=0, zones=zones, mission={"behaviour": "go_to", "goals_m": {"r0": [4.5, 0]}})
    run.until(lambda: run.position[0] > -1.0)
    assert run.agent.parts.intents.controller.speed_limit == SLOW
    run.until(lambda: run.position[0] > 2.5)
    assert run.agent.parts.intents.controller.speed_limit == 0.0


def test_a_robot_without_its_controller_stops_and_hands_its_task_over():
    run = SiteRun(*[ControlledAgent] * 3)
    run.until(lambda: run.action is FOLLOW and run.status.speed > 0.3)
    run.agent.unavailable = "Nav2 is gone"
    run.wait(1.5)
    stood = run.position
    assert (run.status.reason, run.status.text, run.action) == (Reason.NO_CONTROLLER, "stopped: Nav2 is gone", None)
    run.until(lambda: run.tasks(1).task or run.tasks(2).task, PAUSED_AFTER_S + 3.0)
    assert math.dist(stood, run.position) < 0.1
    run.agent.unavailable = ""
    run.until(lambda: not run.status.is_stopped, 1.0)


def test_a_joystick_drives_a_robot_whose_controller_is_gone():
    run = SiteRun(orders=0, external={"takeover": ["r0"]})
    run.agent.unavailable = "Nav2 is gone"
    run.wait(2.0)
    stood = run.position
    run.wait(3.0, lambda: {0: twist(0.3)})
    assert run.position[0] > stood[0] + 0.6
    run.until(lambda: run.status.reason is Reason.NO_CONTROLLER, 1.0)


def test_a_robot_whose_paths_are_aborted_does_not_drive_by_itself_and_its_task_is_handed_over():
    run = SiteRun(failing(FOLLOW, 104), ControlledAgent, ControlledAgent)
    stood = run.position
    run.until(lambda: run.status.reason is Reason.BLOCKED)
    assert run.status.text == "blocked by Nav2: follow_path ended with code 104 (patience exceeded)"
    run.until(lambda: run.tasks(1).task or run.tasks(2).task, 35.0)
    assert math.dist(stood, run.position) < 0.1
    assert np.diff(run.agent.failed_at).min() >= 1.0


def test_a_robot_does_not_drive_the_last_metre_of_a_path_that_its_controller_has_aborted():
    goal = (-1.0, 2.0)

    class ObstructedAgent(ControlledAgent):
        """Only the controller sees an obstacle just before the goal."""

        def _step(self, pose):
            if self.run and math.dist(pose[:2], goal) < 0.95:
                self.run = Failing(104)
            return super()._step(pose)

    run = SiteRun(ObstructedAgent, orders=0, mission={"behaviour": "go_to", "goals_m": {"r0": list(goal)}})
    run.until(lambda: "code 104" in run.status.text, 30.0)
    run.wait(8.0)
    assert math.dist(run.position, goal) > 0.5


def test_a_silent_controller_is_reported():
    class SilentAgent(ControlledAgent):
        def begin(self, goal, pose):
            return None

    run = SiteRun(SilentAgent)
    run.until(lambda: run.status.text == "blocked by the controller, which sends no commands", 10.0)


@pytest.mark.parametrize(("code", "why"), [(904, "failed to detect dock"), (SUCCEEDED, "m from the pose")])
def test_an_empty_robot_tries_a_faulty_station_three_times(code, why):
    run = SiteRun(failing(DOCK, code))
    run.until(lambda: run.tasks().failed, 100.0)
    (outcome,) = run.tasks().outcomes
    assert outcome.why.startswith("docking at west_1 has failed on r0")
    assert why in outcome.why
    assert np.diff(run.agent.failed_at) == pytest.approx([STATION_RETRY_S] * 2, abs=1.0)
    assert not run.tasks().out_of_service


def test_a_loaded_robot_is_stranded_until_the_station_works_again():
    run = SiteRun(failing(DOCK, 906, "east_1"))
    run.until(lambda: run.tasks().stranded)
    assert "failed to charge" in run.tasks().stranded[0]
    run.agent.action = None
    run.until(lambda: run.tasks().done, STATION_RETRY_S + 10.0)


def test_a_robot_that_cannot_control_its_docking_leaves_service_and_another_takes_the_task():
    run = SiteRun(failing(DOCK, 905), ControlledAgent, ControlledAgent)
    run.until(lambda: run.tasks().out_of_service)
    assert "failed to control" in run.tasks().out_of_service
    run.until(lambda: run.tasks(1).is_loaded or run.tasks(2).is_loaded)


@pytest.mark.parametrize(("code", "leaves"), [(902, True), (905, False)])
def test_a_robot_undocks_by_itself_unless_the_controller_has_seen_a_reason_not_to(code, leaves):
    run = SiteRun(failing(UNDOCK, code))
    run.until(lambda: run.agent.failed_at)
    docked = run.position
    run.wait(6.0)
    assert (math.dist(docked, run.position) > 0.7) is leaves
    assert (run.status.reason is Reason.BLOCKED) is not leaves


def test_a_halt_withdraws_the_goal_and_docking_goes_on_afterwards():
    run = SiteRun()
    run.until(lambda: run.action is DOCK)
    run.wait(1.0)
    run.agent.halt()
    run.wait(1.0)
    assert run.action is None
    run.agent.resume()
    run.until(lambda: run.action is DOCK, 2.0)
    run.until(lambda: run.tasks().is_loaded, 10.0)


def test_a_charger_that_cannot_be_docked_at_is_left_for_another():
    keys = {
        "docks": [{"name": name, "place": name, "reach_m": 0.6, "power_w": 500} for name in ("west_1", "west_2")],
        "battery": {"capacity_j": 20_000, "charge_w": 500, "start": {"r0": 0.2}},
        "agreement": {"permits": {}},
        "robots": [{"name": "r0", "vehicle": "cart", "position_m": [-3, 1.5]}],
    }
    run = SiteRun(failing(DOCK, 904, "west_1"), orders=0, **keys)
    run.until(lambda: run.status.errand == "charging at west_2", 60.0)
    assert len(run.agent.failed_at) == 1


def test_a_flight_record_replays_what_the_controller_did(tmp_path):
    class Recorded(ControlledAgent, RecordedAgent):
        pass

    folder = RecordFolder(tmp_path / "r0.flights")
    recorder, world = FlightRecorder(folder, period=None), json.dumps(nav2_site(1, 1))
    run = SiteRun(partial(Recorded, sink=recorder, world=world))
    run.until(lambda: recorder.flush() or run.action is UNDOCK)
    run.agent.close()
    (session,), _ = read_sessions(tmp_path)
    result = replay(session)
    assert (result.difference, result.gap, result.ticks) == ("", "", round(10 * run.engine.time))


def test_a_robot_without_a_controller_docks_by_itself():
    run = SiteRun(Agent)
    run.until(lambda: run.tasks().is_loaded, 20.0)
