"""Halts pass from robot to robot without the log, within bounds, and never undo a later `resume`."""

from __future__ import annotations

from pathlib import Path
from statistics import mean
from typing import Any

import msgspec
import pytest
import yaml
from experiments import halt_relay
from hypothesis import given
from hypothesis import strategies as st
from systems.operators.test_robot_orders import ALICE, BOB, EVE, SWARM, Robot, args_of, refused, said
from systems.operators.test_stopped_log import run_until
from systems.squads.test_run import TEXT as SQUADS

from swarm_consensus import Simulation
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.frame import Note
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.operators.halts import CHECKS, HALTED, KEPT, TOPIC
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.roles import Revoke, sign

HALT, RESUME = order("halt"), order("resume")
SECOND = 20  # frames


def relayed(request: bytes, tick: int = 0) -> Note:
    return Note(TOPIC, msgspec.Raw(msgspec.msgpack.encode((tick, request))))


def frames(robot: Robot, count: int = SECOND) -> list[Note]:
    """Return the halts in a robot's next frames, while its proposals are lost."""
    return [Note(TOPIC, args_of(each)) for _ in range(count) for each in robot.run(log=False).desk.halts.notes()]


def hear(robot: Robot, notes: list[Note]) -> Robot:
    for note in notes:
        robot.desk.halts.hear(1, note, robot.tick)
        robot.run(log=False)
    return robot


def test_a_relayed_halt_is_obeyed_in_the_tick_of_its_arrival_and_passed_on() -> None:
    second = hear(Robot(answers=False), frames(Robot().run(said(HALT), log=False), 1))
    assert second.desk.halted == "halted by bob"
    assert hear(Robot(answers=False), frames(second, 1)).desk.halted == "halted by bob"


def test_a_robot_that_is_not_addressed_relays_and_drives_on() -> None:
    other = relayed(sign(BOB, 1, order("halt", robots=[2]), SWARM))
    robot = hear(Robot(), [other])
    assert (robot.desk.halted, frames(robot, 1)) == ("", [other])


def test_a_robot_that_is_behind_or_whose_log_has_stopped_relays() -> None:
    behind, stopped, halt = Robot(answers=False, behind=True), Robot(answers=False), relayed(sign(BOB, 1, HALT, SWARM))
    stopped.desk.log_fault = "the disk is full"
    assert frames(hear(behind, [halt]), 1) == frames(hear(stopped, [halt]), 1) == [halt]


def test_a_committed_halt_is_relayed_until_it_is_lifted_for_all_robots() -> None:
    robot = Robot().run(said(HALT), ticks=10)
    assert len(frames(robot)) == SECOND
    assert len(frames(robot, 5 * SECOND)) == 10
    robot.settle(order("resume", robots=[0]), ALICE, 1)
    assert not robot.run(ticks=10).desk.halted
    assert hear(Robot(answers=False), frames(robot)).desk.halted  # it comes into range
    robot.settle(order("resume", robots=[1, 2]), ALICE, 2)
    assert frames(robot.run(ticks=10)) == []


def test_a_robot_that_has_the_halt_from_the_log_relays_it_too() -> None:
    robot, halt = Robot(), relayed(sign(BOB, 1, HALT, SWARM))
    robot.settle(HALT, BOB, 1)
    assert frames(hear(robot, [halt]), 1) == [halt]


@pytest.mark.parametrize("restarts", [False, True])
def test_a_robot_that_lags_cannot_undo_a_resume(restarts: bool) -> None:
    lagging, robot = Robot().run(said(HALT), log=False), Robot().run(said(HALT), ticks=10)
    robot.settle(RESUME, ALICE, 1)
    state = robot.run(ticks=10).desk.machine.snapshot()
    if restarts:
        robot = Robot(answers=False, behind=True, disk=robot.disk)
    hear(robot, frames(lagging))
    for each in (robot, lagging):
        each.desk.machine.restore(state)
        each.answers = True
        assert (each.run(ticks=10).desk.halted, frames(each)) == ("", [])


def test_only_the_leader_proposes_a_relayed_halt_and_a_resume_then_lifts_it() -> None:
    robot = Robot()
    robot.desk.leads = False
    assert hear(robot, [relayed(sign(BOB, 1, HALT, SWARM))]).run(ticks=100).desk.machine.count == 0
    robot.desk.leads = True
    assert robot.run(ticks=2).desk.machine.count == 1
    robot.settle(RESUME, ALICE, 1)
    assert robot.run(ticks=10).desk.halted == ""


def test_a_resume_does_not_lift_another_authors_halt_that_the_log_lacks() -> None:
    robot = hear(Robot(), [relayed(sign(key, 1, HALT, SWARM)) for key in (BOB, ALICE)])
    robot.settle(HALT, ALICE, 1)
    robot.settle(RESUME, ALICE, 2)
    assert {robot.run(log=False).desk.halted for _ in range(10)} == {"halted by bob"}


def test_a_halt_whose_number_the_log_has_passed_holds_until_the_next_resume() -> None:
    robot = hear(Robot(), [relayed(sign(BOB, 1, HALT, SWARM))])
    robot.settle(order("halt", robots=[2]), BOB, 2)
    assert robot.run(ticks=10).desk.halted == "halted by bob"
    robot.settle(RESUME, ALICE, 1)
    assert (robot.run(ticks=10).desk.halted, frames(robot)) == ("", [])


def test_a_revoked_authors_halt_is_refused_where_that_is_known_and_can_be_lifted_elsewhere() -> None:
    informed, cut_off = Robot(), Robot().run(said(HALT), log=False)
    informed.settle(Revoke(BOB.public.raw), ALICE, 1)
    assert (hear(informed, frames(cut_off)).desk.halted, frames(informed)) == ("", [])
    cut_off.settle(Revoke(BOB.public.raw), ALICE, 1)
    assert cut_off.run(ticks=10, log=False).desk.halted
    cut_off.settle(RESUME, ALICE, 2)  # no leader ever proposes the halt
    assert (cut_off.run(ticks=10, log=False).desk.halted, frames(cut_off)) == ("", [])


def test_narrower_halts_never_replace_a_wider_one() -> None:
    wide = relayed(sign(BOB, 1, HALT, SWARM))
    narrow = [relayed(sign(BOB, 2 + robot, order("halt", robots=[0, 1 + robot]), SWARM)) for robot in range(3 * KEPT)]
    robot = hear(Robot(), [wide, *narrow])
    sent = frames(robot, 4 * KEPT)
    assert wide in sent
    assert len({bytes(note.words) for note in sent}) == KEPT
    assert len(sent) <= 4 * KEPT  # one in each frame
    assert [halt.order for halt in robot.desk.halts.to_propose()] == [HALT]  # or its number would be used up
    assert wide in frames(Robot(disk=robot.disk), KEPT)


def test_a_halt_that_arrives_late_does_not_override_a_later_disarm() -> None:
    robot, active = Robot(), ActiveOrders(Task("rendezvous"))
    hear(robot.run(ticks=50), [relayed(sign(BOB, 1, HALT, SWARM), tick=10)])
    robot.tick = 20  # at which the proposer received the disarm
    robot.settle(order("disarm"), ALICE, 1)
    robot.run(ticks=50, log=False).desk.restrain(active)
    assert active.halt_yields


def test_forged_halts_cost_few_checks_and_one_neighbour_cannot_use_them_up() -> None:
    forged = [relayed(sign(BOB, number, HALT, b"other")) for number in range(1, 50)]
    robot = Robot()
    for sender, note in enumerate([relayed(sign(EVE, 1, HALT, SWARM)), *forged]):
        robot.desk.halts.hear(sender, note, 0)
    assert (robot.run().desk.halted, refused(robot), frames(robot)) == ("", {"forged": CHECKS}, [])
    for note in forged:
        robot.desk.halts.hear(1, note, 1)
    robot.desk.halts.hear(2, relayed(sign(BOB, 1, HALT, SWARM)), 1)
    assert robot.run().desk.halted


@given(st.binary(max_size=200))
def test_any_other_note_on_the_topic_is_refused(noise: bytes) -> None:
    robot = hear(Robot(), [Note(TOPIC, msgspec.Raw(noise)), relayed(noise), relayed(sign(BOB, 1, RESUME, SWARM))])
    assert (robot.desk.halted, refused(robot), frames(robot, 1)) == ("", {"garbage": 3}, [])


def test_the_halt_that_version_0_3_0_stored_still_holds() -> None:
    disk = MemoryDisk()
    disk.save(HALTED, (Path(__file__).parent / "stored" / "halted_0_3_0").read_bytes())
    assert Robot(disk=disk).desk.halted == "halted by bob"


@pytest.mark.release
@pytest.mark.parametrize("rate", [10, 20])
def test_a_halt_crosses_eight_lossy_hops_without_a_leader_within_0_2_s_each(rate: int) -> None:
    # A hop takes 1 / (1 - 0.3) ticks on average: 0.14 s at 10 Hz.
    assert mean(halt_relay.per_hop(rate, seed) for seed in range(5)) <= 0.2


def halted(state: Any) -> list[int]:
    return [robot for robot, status in enumerate(state.status) if status and status.reason is Reason.HALTED]


@pytest.mark.release
def test_a_halt_for_one_robot_reaches_it_when_it_comes_into_range_and_is_lifted_once_the_log_works() -> None:
    world = halt_relay.chain(10) | {"duration_s": 40}
    world["radio"] |= {"loss": 0.1, "partitions": [{"from_s": 0.5, "until_s": 5, "groups": [["r8"]]}]}
    world["faults"] = [fault | {"restart_s": 8} for fault in world["faults"]]
    world["faults"].append({"robot": "r0", "crash_s": 3})  # the only robot that heard the station
    world["commands"][0] |= {"to": ["r8"]}
    world["commands"].append({"at_s": 25, "operator": "ada", "order": "resume", "heard_by": ["r7"]})
    with Simulation(world) as simulation:
        assert [halted(run_until(simulation, time)) for time in (4.9, 7, 24, 35)] == [[], [8], [8], []]
        assert simulation.state.status[8].orders.lines == 2


@pytest.mark.release
def test_a_halt_crosses_squads_whose_logs_have_no_leader() -> None:
    world = yaml.safe_load(SQUADS) | {"security": {"seal": "identity"}, "duration_s": 6, "expect": {}}
    world["faults"] = [{"robot": f"{squad}_{robot}", "crash_s": 2} for squad in "abc" for robot in (2, 3)]
    world["operators"] = [{"name": "ada", "role": "administrator"}]
    world["commands"] = [{"at_s": 4, "operator": "ada", "order": "halt", "heard_by": ["a_1"]}]
    with Simulation(world) as simulation:
        assert halted(run_until(simulation, 4.5)) == [0, 3, 4, 7, 8, 11]
