"""The campaign's judge finds each kind of failure in a constructed world, and a failure shrinks to a small file."""

from __future__ import annotations

import shlex
from dataclasses import replace
from functools import partial
from pathlib import Path

import numpy as np
import pytest
from campaign import shrinking
from campaign.cases import Case, drawn
from campaign.draft import CALM_S
from campaign.findings import JAM, failures
from campaign.runs import run
from msgspec import structs

from swarm_consensus.cli import main
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.run.unshielded import NoShield
from swarm_consensus.safety.reasons import Reason

pytestmark = pytest.mark.slow

UNFILTERED = partial(Agent, shield=NoShield)
CRASH = {"robot": "a", "crash_s": 3, "restart_s": 5}
SHUTTLE = {"behaviour": "go_to", "routes_m": {"a": [[-2, 3], [-2, -3]], "b": [[2, 3], [2, -3]]}, "repeat": True}
RAMMING = [{"use": "campaign.ramming:Ramming", "options": {"target": "nearest", "from_s": 0, "until_s": 10}}]
PARTING = {"behaviour": "go_to", "goals_m": {"a": [-4, 0], "b": [4, 0]}}


def case(**keys) -> Case:
    """Return two rovers that shuttle side by side, 4 m apart."""
    world = {
        "file_version": 1,
        "name": "pair",
        "bounds_m": [[-5, -5], [5, 5]],
        "radio": {"range_m": 5},
        "control": {"rate_hz": 5},
        "vehicles": {"cart": {"kind": "rover", "like": "rover", "speed_m_s": 0.6, "tracking_m": 0.2}},
        "robots": [
            {"name": "a", "vehicle": "cart", "position_m": [-2, 0]},
            {"name": "b", "vehicle": "cart", "position_m": [2, 0]},
        ],
        "mission": SHUTTLE,
        "expect": {"contacts": 0, "connected": True},
        "duration_s": CALM_S + 12,
    }
    return Case(world | keys)


def kinds(found) -> set[str]:
    return {each.kind for each in found}


class NeverResumes(Agent):
    """After a restart it stands for good, and gives `reason` for that."""

    def __init__(self, config, reason=Reason.NO_QUORUM, **parts):
        super().__init__(config, **parts)
        self.reason = reason
        self.first_tick = None

    def tick(self, tick_input, *, report=True):
        output = super().tick(tick_input, report=report)
        self.first_tick = tick_input.tick if self.first_tick is None else self.first_tick
        if self.first_tick == 0:
            return output
        status = replace(output.status, mode="stands", reason=self.reason, active=())
        return structs.replace(output, command=STOP, status=status)


class Creeps(Agent):
    """It keeps rolling while it is halted."""

    def tick(self, tick_input, *, report=True):
        output = super().tick(tick_input, report=report)
        if output.status.reason is not Reason.HALTED:
            return output
        return structs.replace(output, command=VelocityCommand(np.array([0.1, 0.0, 0.0]), 0.0))


def test_robots_without_a_safety_filter_collide() -> None:
    assert run(case(systems=RAMMING)) == []
    assert "contacts" in kinds(run(case(systems=RAMMING), UNFILTERED))


def test_split_network_is_found_unless_a_fault_came_first() -> None:
    assert "connected" in kinds(
        run(case(mission=PARTING, faults=[CRASH | {"crash_s": 9, "restart_s": 10}]), UNFILTERED)
    )
    early = CRASH | {"crash_s": 0.2, "restart_s": 0.6}
    assert "connected" not in kinds(run(case(mission=PARTING, faults=[early]), UNFILTERED))


@pytest.mark.release_after(1)
@pytest.mark.parametrize("reason", [Reason.NO_QUORUM, Reason.NONE, Reason.DISARMED, Reason.ARRIVED])
def test_robot_that_never_resumes_is_found_whatever_excuse_it_gives(reason: Reason) -> None:
    found = run(case(faults=[CRASH]), partial(NeverResumes, reason=reason))
    assert [each for each in failures(found) if str(each).startswith("standstill: a stands")], found


def test_robot_that_resumes_passes() -> None:
    assert run(case(faults=[CRASH], radio={"range_m": 9})) == []  # out of step, a shorter link could tie them


def test_only_a_very_short_route_excuses_a_robot_that_shows_no_travel() -> None:
    def shuttle(length: float) -> Case:
        routes = SHUTTLE["routes_m"] | {"a": [[-2, 0], [-2, length]]}
        return case(faults=[CRASH], radio={"range_m": 9}, mission=SHUTTLE | {"routes_m": routes})

    assert run(shuttle(0.4)) == []
    assert "standstill" in kinds(run(shuttle(0.7), partial(NeverResumes, reason=Reason.NONE)))


def test_robots_that_their_link_holds_back_are_a_jam_and_no_failure() -> None:
    found = run(case(mission=PARTING))
    assert kinds(found) == {JAM}
    assert not failures(found)


def test_log_that_commits_nothing_after_the_faults_is_found() -> None:
    dead_voter = [{"robot": "a", "crash_s": 3}]
    assert "log_commits" in kinds(run(case(agreement={"report_s": 1, "election_s": 2}, faults=dead_voter)))


def test_second_log_is_found_and_blamed_on_the_lost_disk_of_the_only_voter() -> None:
    blank = case(
        control={"rate_hz": 5, "starts": "anywhere"},
        agreement={"report_s": 1, "election_s": 2},
        faults=[{"robot": "a", "crash_s": 10, "restart_s": 11, "new_computer": True}],
        expect={"one_log": True},
    )
    (found,) = run(blank)
    assert found.kind == "one_log"
    assert "broken assumption A12" in found.text


def test_fast_contact_with_a_person_below_the_scan_plane_is_found() -> None:
    scanner = {"range_m": 6, "beams": 180, "rate_hz": 5, "thinnest_m": 0.25}
    unseen = case(
        vehicles={"cart": {"kind": "rover", "like": "rover", "speed_m_s": 0.6, "tracking_m": 0.2, "scanner": scanner}},
        people={},
        pedestrians=[{"path_m": [[-2, 2]], "height_m": 0.05}],
        duration_s=8,
    )
    assert "pedestrian_contacts" in kinds(run(unseen))


def test_robot_that_moves_during_a_halt_is_found() -> None:
    order = {"operator": "ada", "heard_by": ["a", "b"]}
    halted = case(
        agreement={"election_s": 2},
        security={"seal": "group"},
        operators=[{"name": "ada", "role": "administrator"}],
        commands=[order | {"at_s": 8, "order": "halt"}, order | {"at_s": 16, "order": "resume"}],
    )
    assert run(halted) == []
    assert "ignored_halt" in kinds(run(halted, Creeps))


def test_exception_in_a_robot_is_a_finding() -> None:
    assert kinds(run(case(), lambda config, **_: 1 / 0)) == {"exception"}


def test_run_with_interventions_is_repeatable() -> None:
    def path(interventions: set[str]) -> list[float]:
        places = []

        class Traced(Agent):
            def tick(self, tick_input, *, report=True):
                places.extend(tick_input.odometry.position.tolist())
                return super().tick(tick_input, report=report)

        run(replace(case(external={"takeover": ["a"]}, duration_s=14), interventions=frozenset(interventions)), Traced)
        return places

    plain = path(set())
    for name in ("late_ticks", "hostile_commands"):
        assert path({name}) == path({name}) != plain, name


def test_features_that_a_failure_does_not_need_are_left_out() -> None:
    features = frozenset({"patrol", "packet_loss", "latency", "mute", "log", "jobs"})
    small = shrinking.without_features(drawn(0, 0, features), features, lambda trial: "jobs" in trial.features)
    assert small.features == {"patrol", "log", "jobs"}


def test_failure_shrinks_to_a_file_that_swarm_run_fails_too(tmp_path: Path) -> None:
    """Two robots are ordinary, and a drone without an autopilot falls on one of them."""
    drone = {"name": "drone", "vehicle": "multirotor", "position_m": [2, 0, 1.2], "speed_m_s": 0.5}
    fall = {"robot": "drone", "crash_s": 1}
    large = case(
        robots=[*case().world["robots"], drone],
        mission={"behaviour": "wait"},
        obstacles=[{"polygon_m": [[3, 3], [4, 3], [4, 4]]}],
        faults=[{"robot": "a", "mute_s": 1, "until_s": 2}, fall],
        duration_s=3,
    )
    small = shrinking.without_entries(large, lambda trial: "contacts" in kinds(run(trial)))
    assert [robot["name"] for robot in small.world["robots"]] == ["b", "drone"]
    assert (small.world["faults"], small.world["obstacles"]) == ([fall], [])
    _, *arguments = shlex.split(shrinking.saved(small, tmp_path / "small.yaml"))
    assert main([*arguments, "--out", str(tmp_path / "run")]) == 1
