"""The log of a large fleet on a lossy radio: its throughput, its repairs, and what it says under overload."""

import json
import random
from itertools import product
from statistics import median

import msgspec
import pytest
from experiments.large_fleets import depot
from simulator.lone import LoneFacts

from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.messages import AppendReply
from swarm_consensus.network.frame import Parcels
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.shared_log.checks import notes
from swarm_consensus.systems.shared_log.configuration import log_config_of
from swarm_consensus.systems.shared_log.log_node import OVERLOAD, OVERLOAD_S

RATE = 10


def scenario_of(robots, behaviour="tasks", **agreement):
    world = depot(robots, 0.0, 10.0, tasks=[], agreement=agreement, mission={"behaviour": behaviour})
    return parse(json.dumps(world), "depot")


class Counting(LoneFacts):
    rejections = 0

    def _post(self, messages):
        self.rejections += sum(isinstance(each, AppendReply) and not each.success for each in messages)
        super()._post(messages)


class Fleet:
    """Logs without robots, all in range of each other unless they are `away`."""

    def __init__(self, count, loss, **agreement):
        config = log_config_of(scenario_of(count, "rendezvous", **agreement))
        self.nodes = [Counting(i, count, config, RATE, MemoryStorage(config.config(count))) for i in range(count)]
        self.loss, self.dice, self.tick, self.air, self.away = loss, random.Random(0), 0, {}, ()

    def run(self, seconds):
        for _ in range(seconds * RATE):
            self.tick += 1
            frames, self.air = self.air, {}
            for robot, node in enumerate(self.nodes):
                node.begin(self.tick)
                for sender, messages in frames.items() if robot not in self.away else ():
                    if sender != robot and sender not in self.away and self.dice.random() >= self.loss:
                        node.meet(sender)
                        for message in messages:
                            node.hear(sender, message)
                node.act()
                self.air[robot] = [msgspec.msgpack.decode(raw, type=Parcels) for raw in node.take(1000)]
        return [node.state.log.commit for node in self.nodes]

    @property
    def troubles(self):
        return {node.standing(["robot"] * len(self.nodes)).trouble for node in self.nodes} - {""}


def test_all_followers_keep_up_although_relayed_copies_overtake_each_other():
    fleet = Fleet(30, 0.3, report_s=1)
    before, rejections = max(fleet.run(8)), sum(node.rejections for node in fleet.nodes)
    assert min(fleet.run(5)) - before > 0.7 * 30 * 5  # each reports once a second, unless it still waits
    assert sum(node.rejections for node in fleet.nodes) - rejections < 5
    assert not fleet.troubles


@pytest.mark.slow
@pytest.mark.parametrize("absence", [6, 45], ids=["entries", "snapshot"])
def test_followers_that_return_catch_up_together_while_the_log_goes_on(absence):
    fleet = Fleet(24, 0.1, report_s=1)
    fleet.run(6)
    leader = next(node for node in fleet.nodes if node.leads)
    fleet.away, term = {(fleet.nodes.index(leader) + 1) % 5, *range(14, 24)}, leader.state.term
    before = fleet.run(absence)
    assert (min(before) < leader.state.log.base) == (absence > 6)
    fleet.away = ()
    assert min(fleet.run(10)) > max(before) + 5 * 24  # half of the reports meanwhile
    assert {node.state.term for node in fleet.nodes} == {term}


@pytest.mark.slow
def test_an_overloaded_log_goes_on_at_its_capacity_and_says_so():
    fleet = Fleet(24, 0.1, report_s=0.2, budget_bytes_s=2000)
    before = max(fleet.run(15))
    assert min(fleet.run(OVERLOAD_S + 5)) - before > 6 * (OVERLOAD_S + 5)  # what `swarm check` estimates
    assert fleet.troubles == {OVERLOAD}


@pytest.mark.slow
def test_followers_catch_up_although_new_commands_could_take_the_whole_budget():
    fleet = Fleet(24, 0.1, budget_bytes_s=4000)
    lags = []  # entries by which the last robot is behind most followers; the leader is always ahead
    for second in range(25):
        fleet.away = range(20, 15 + second) if second < 10 else ()  # each is behind by another number of entries
        for node, number in product(fleet.nodes, range(4)):
            node.ask(bytes([second, number]) * 200)
        commits = fleet.run(1)
        lags.append(median(commits) - min(commits))
    assert lags[9] > 0
    assert 0 in lags[10:]


@pytest.mark.release
def test_the_largest_roster_shares_one_log():
    fleet = Fleet(256, 0.3, report_s=10)
    before = max(fleet.run(20))
    assert min(fleet.run(20)) - before > 0.9 * 2 * 256  # each reports twice
    assert len({node.state.term for node in fleet.nodes}) == 1


def test_check_names_the_log_as_the_bottleneck_and_its_repair_helps():
    def warnings(**agreement):
        return [note for note in notes(scenario_of(100, **agreement)) if "bottleneck" in note]

    assert not warnings()
    (warning,) = warnings(report_s=3)
    assert "may ask for 50, most of them for reports (agreement.report_s)" in warning
    assert not warnings(report_s=3, budget_bytes_s=int(warning.split()[-1]))


def test_a_fleet_that_is_too_large_for_one_log_gets_a_warning():
    assert not any("one log serves" in each for each in progress_warnings(scenario_of(128), "hall"))
    assert (
        "has 129 robots, and one log serves the tasks of at most 128" in progress_warnings(scenario_of(129), "hall")[0]
    )
