"""A fleet without a log is halted, resumed, armed and disarmed by its one operator, and by nobody else."""

from __future__ import annotations

import random
from pathlib import Path

import numpy as np
import pytest
from lone_fleet import RATE, LoneFleet, line_world

import swarm_consensus as sc
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.operators.direct_orders import FILE, DirectOrders, read_direct
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.roles import DIRECT, concerns, sign
from swarm_consensus.systems.operators.station import desk

KEY = PrivateKey(bytes(32))
STORED = Path(__file__).with_name("direct_orders_1.bin")  # a halt for all, and then a resume for robot 1


def direct(number, action, robots=None, robot=0):
    return read_direct(sign(KEY, number, order(action, robots=robots), b"swarm"), 0, robot)


def test_other_orders_and_a_second_operator_need_the_log() -> None:
    goto = {"at_s": 1, "operator": "admin", "order": "goto", "goal_m": [1, 1], "heard_by": ["a"]}
    with pytest.raises(sc.InputError, match=r"commands\[0\].order is goto, but a fleet without a replicated log"):
        sc.Simulation(line_world(commands=[goto]))
    two = [{"name": "admin", "role": "administrator"}, {"name": "bob", "role": "operator"}]
    with pytest.raises(sc.InputError, match="operators has 2 entries, but agreement is missing"):
        sc.Simulation(line_world(operators=two))
    with pytest.raises(sc.InputError, match=r"the order is 'goto', but .* add agreement"):
        desk(sc.Simulation(line_world()).scenario, "admin", ["goto", "1", "1"], "simulated")


@pytest.mark.parametrize("seed", range(5))
def test_each_robot_follows_the_newest_order_for_it_however_the_orders_arrive(seed: int) -> None:
    rng = random.Random(seed)
    given = [(number, rng.choice(DIRECT), rng.choice([None, rng.sample(range(4), 2)])) for number in range(1, 13)]
    for robot in range(4):
        known = DirectOrders(MemoryDisk(), robot)
        for each in rng.sample(given * 2, 2 * len(given)):
            if not known.has((arrived := direct(*each, robot)).data) and known.is_news(arrived):
                known.add(arrived)
        own = [each for each in (direct(*each, robot) for each in given) if concerns(each.order, robot)]
        for subject in ("motion", "arming"):
            newest = [each.data for each in own if each.subject == subject][-1:]
            assert [each.data for each in filter(None, [known.own(subject)])] == newest
        assert len(known.known) <= 2 * (4 + 1)  # per subject: one for each robot, and one for those added later


def test_a_stop_wins_if_two_stations_use_one_number() -> None:
    for actions in (("halt", "resume"), ("resume", "halt")):
        known = DirectOrders(MemoryDisk(), 0)
        for action in actions:
            known.add(direct(7, action))
        assert known.own("motion").order.action == "halt"


def test_a_halt_stays_with_its_robot_if_a_new_roster_renumbers_it() -> None:
    known = DirectOrders(disk := MemoryDisk(), 1)
    known.add(direct(1, "halt", [1], robot=1))
    known.save()
    assert DirectOrders(disk, 0).own("motion").order.action == "halt"


def test_the_stored_orders_of_version_1_open() -> None:
    disk = MemoryDisk()
    disk.save(FILE, STORED.read_bytes())
    known = DirectOrders(disk, 0)
    assert [each.order.action for each in known.known] == ["resume", "halt"]
    assert known.own("motion").order.action == "halt"


@pytest.mark.slow
def test_orders_to_one_end_of_a_lossy_chain_arm_halt_and_resume_all_robots() -> None:
    times = {"arm": 1, "halt": 4, "resume": 7}
    commands = [{"at_s": at, "operator": "admin", "order": each, "heard_by": ["a"]} for each, at in times.items()]
    world = line_world(armed=False, commands=commands, radio={"range_m": 5, "loss": 0.2}, duration_s=10)
    with sc.Simulation(world | {"expect": {"orders_agree": True}}) as sim:
        assert sim.run().held
        path = sim.series()["path"]

    def moved(start, end):
        return np.linalg.norm(path[round(end * RATE) - 1] - path[round(start * RATE)], axis=1)

    assert moved(0, 1).max() < 1e-3
    assert moved(1, 4).min() > 0.3
    assert moved(5, 7).max() < 0.02  # after a second for two hops and the braking
    assert moved(7, 10).min() > 0.3


def test_a_halt_outlasts_a_power_cycle_and_a_replayed_resume() -> None:
    fleet = LoneFleet()
    resume = fleet.give("resume")
    fleet.give("halt")
    fleet.power_cycle()
    fleet.send(resume)
    assert fleet.reason() == "halted"
    fleet.give("resume")
    assert fleet.is_moving()


def test_an_order_with_a_used_number_gets_the_number_to_sign_with() -> None:
    fleet = LoneFleet()
    fleet.give("resume", number=50)
    fleet.give("halt", number=20)
    (reply, ruling), *_ = fleet.replies
    assert (reply.number, reply.newest, ruling.index) == (20, 50, 0)


def test_no_other_key_arms_a_robot() -> None:
    fleet = LoneFleet(armed=False)
    fleet.give("arm", key=KEY)
    assert "is not known" in fleet.replies[0][1].why
    signed = fleet.signed("arm")
    fleet.send(signed[:-1] + bytes([signed[-1] ^ 1]))
    assert fleet.reason() == "disarmed"
    assert {"stranger", "forged"} <= dict(fleet.agent.refused()).keys()


def test_damaged_orders_stop_a_robot_until_it_is_resumed() -> None:
    fleet = LoneFleet()
    fleet.disk.save(FILE, b"\xc1")
    fleet.power_cycle()
    fleet.give("arm")
    fleet.power_cycle()
    assert fleet.reason() == "halted"
    fleet.give("resume")
    assert fleet.is_moving()
