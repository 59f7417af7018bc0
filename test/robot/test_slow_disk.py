"""Whole robots whose disks are slow, hang or fail."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import numpy as np
import pytest
from changing_fleet import RATE, ChangingFleet
from changing_fleet import world as fleet_world
from experiments.byzantine_mesh import Council
from recorded_swarm import RecordedSwarm
from slow_disk import SlowDisk, SlowDisks, SlowQueue, queued_log
from systems.operators.test_ordered_motion import world

from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.replay import replay
from swarm_consensus.network.keys import KeyFault, PrivateKey
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.admission.ledger_store import load_ledger
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.ledger import Stage
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.operators.audit_log import AuditLog
from swarm_consensus.systems.shared_log.component import LogComponent

FSYNC_S = 0.2
MISSION = {"behaviour": "go_to", "goals_m": {f"r{robot}": [7, 3 * robot] for robot in range(3)}}


def engine_of(described: dict[str, Any]) -> Engine:
    scenario = parse(json.dumps(described), "slow disks")
    return make_engine(Options(world=scenario, seed=1, physics="kinematic"), scenario)


def rovers(seal: str) -> Engine:
    keys = {"mission": MISSION, "agreement": {"report_s": 0.5, "locks": ["gate"]}, "security": {"seal": seal}}
    return engine_of(world([[-7, 3 * robot] for robot in range(3)], [], 60, **keys))


def run_until(loop: TickLoop, time: float) -> list[Status]:
    outputs = loop.step()
    while loop.engine.time < time:
        outputs = loop.step()
    return [output.status for output in outputs if output and output.status]


def travel(loop: TickLoop, until: float) -> np.ndarray:
    before = loop.engine.truth.position.copy()
    run_until(loop, until)
    return np.linalg.norm(loop.engine.truth.position - before, axis=1)


def log_of(loop: TickLoop, robot: int) -> Any:
    component = loop.agents[robot].part(LogComponent)
    assert component is not None
    return component.log_node


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    ("seal", "fault", "value", "text"),
    [("none", "broken", "the disk is full", "the disk is full"), ("identity", "hangs", True, "has not finished")],
)
def test_a_rover_stops_names_its_disk_and_resumes(seal: str, fault: str, value: object, text: str) -> None:
    disks = SlowDisks(FSYNC_S)
    loop = TickLoop(rovers(seal), make_agent=disks)
    run_until(loop, 6)
    queues = disks.disks[0].queue, disks.disks[0].marks
    for queue in queues:
        setattr(queue, fault, value)
    status = run_until(loop, 10)[0]
    assert (status.reason, text in status.text) == (Reason.DISK, True)
    assert travel(loop, 22)[0] < 0.01
    assert max(map(len, queues)) <= 3
    for queue in queues:
        setattr(queue, fault, type(value)())
    run_until(loop, 28)
    assert travel(loop, 30)[0] > 0.3
    assert log_of(loop, 0).state.log.applied >= log_of(loop, 1).state.log.applied - 10  # a second of reports


@pytest.mark.release
def test_a_drone_whose_disk_fails_lands() -> None:
    described = world([[5 * robot - 5, 0, 2.5] for robot in range(3)], [], 60, agreement={"report_s": 1}, sortie={})
    described |= {
        "control": {"rate_hz": 10, "land_after_s": 3, "margin_m": 0.2},
        "altitude_m": [1, 9],
        "bounds_m": [[-20, -20], [20, 20]],
    }
    for robot in described["robots"]:
        robot["vehicle"] = "copter_450"
    disks = SlowDisks(FSYNC_S)
    loop = TickLoop(engine_of(described), make_agent=disks)
    run_until(loop, 28)
    assert loop.engine.truth.position[:, 2].min() > 2
    disks.disks[0].queue.broken = "input/output error"
    assert run_until(loop, 33)[0].reason is Reason.DISK
    assert run_until(loop, 55)[0].armed == "disarmed"
    heights = loop.engine.truth.position[:, 2]
    assert (heights[0] < 0.3, heights[1:].min() > 2) == (True, True)


@pytest.mark.slow
@pytest.mark.release
def test_one_leader_stays_and_a_lease_is_renewed_on_slow_disks() -> None:
    loop = TickLoop(rovers("identity"), make_agent=SlowDisks(FSYNC_S))
    run_until(loop, 1)
    log_of(loop, 1).take_lock("gate")
    run_until(loop, 10)
    seen = set()
    while loop.engine.time < 25:  # longer than a lease
        refused = run_until(loop, 0)[0].refused
        seen.add((log_of(loop, 1).take_lock("gate"), log_of(loop, 1).state.term))
    ((token, _),) = seen
    assert token
    assert "unkept" not in dict(refused)


@pytest.mark.slow
def test_a_replay_sees_the_completions_and_faults_of_the_flight(tmp_path: Path) -> None:
    engine = rovers("identity")
    with RecordedSwarm(engine, tmp_path) as record:
        disks = SlowDisks(FSYNC_S, record)
        loop = TickLoop(engine, make_agent=disks)
        for time, broken in ((6, "the disk is full"), (8, ""), (10, "")):
            run_until(loop, time)
            disks.disks[0].queue.broken = broken
    result = replay(read_sessions(tmp_path / "r0.flights")[0][0])
    assert (result.difference, result.frames, result.ended, result.ticks) == ("", "", True, engine.tick)


@pytest.mark.slow
def test_a_ledger_is_acknowledged_and_a_departure_announced_only_once_it_is_durable() -> None:
    disks = SlowDisks(FSYNC_S)
    fleet = ChangingFleet(fleet_world(3), make_agent=disks).switch_on(0, 1, 2)
    disks.disks[2].queue.hangs = True
    assert not fleet.movers(1.8)
    assert fleet.status[0].text == "not heard by r2"
    disks.disks[2].queue.hangs = False
    assert fleet.run(2).movers() == {0, 1, 2}
    fleet.shut_down(2)
    for _ in range(2 * RATE):
        fleet.step()
        if fleet.agents[0].parts.admission.fleet.is_gone(2):
            assert load_ledger(fleet.configs[2], fleet.disks[2]).stage(2) is Stage.LEFT
    assert (fleet.status[0].members, 2 in fleet.agents) == ((("r2", "left"),), False)


def test_a_byzantine_vote_and_its_result_wait_for_the_disk() -> None:
    council, disk = Council(4), SlowDisk(MemoryDisk(), 0)
    council.disks[2] = disk  # type: ignore[call-overload]
    council.restart(2)
    for _ in range(200):
        council.step()
        assert council.said[2] == b"" or council.robots[2]._mesh.held  # it may pass on what others say
    assert council.values() == ["0.000 0.500", "0.000 0.500", "", "0.000 0.500"]
    disk.close()
    council.step()
    assert council.values()[2] == "0.000 0.500"


def test_a_signed_head_of_the_journal_is_shown_only_once_it_is_durable() -> None:
    queue = SlowQueue(0)
    journal = AuditLog(queued_log(MemoryStorage(members([0])), queue), PrivateKey(bytes(32)), b"swarm")
    journal.keep([b"first"])
    journal.keep([b"first", b"second"])
    assert (journal.durable_lines(), len(queue)) == ([], 1)
    queue.flush()
    assert journal.durable_lines()[0] == b"first"


@pytest.mark.slow
def test_a_rover_that_cannot_store_replay_counters_blames_its_disk_and_not_the_radio() -> None:
    shelves = [Mock(wraps=MemoryMarks()) for _ in range(3)]

    def make_agent(config: Any, secrets: Any, **others: Any) -> Agent:
        return Agent(config, secrets=replace(secrets, shelf=shelves[config.index]), **others)

    described = world([[-7, 3 * robot] for robot in range(3)], [], 60, mission=MISSION, security={"seal": "identity"})
    loop = TickLoop(engine_of(described), make_agent=make_agent)
    loop.step()
    shelves[0].save.side_effect = KeyFault("the disk is full")
    first, *others = run_until(loop, 2)
    assert "its disk cannot store the replay counters" in first.text
    assert not any("disk" in each.text for each in others)
