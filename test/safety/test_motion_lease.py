"""The motion lease: on any radio, a robot that others take to be stationary does not move."""

from __future__ import annotations

import math
from functools import partial
from itertools import permutations

import numpy as np
import pytest
from experiments.one_way import LEAST_TRAVEL, random_run, travel
from peer_frames import echo, roll_call
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Frame, Heard, Sighting, Sightings, encode, message_in, pack_ids, packed
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.lease import Echo, Lease
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.shield import MotionRequest, SetpointFollower, Shield
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

CONTROL = {"rate_hz": 10, "max_age_s": 0.3, "lost_after_s": 1.2, "redundancy": 0}


def row(count, spacing=2.0, **control):
    robots = [{"name": f"r{i}", "vehicle": "rover", "position_m": [0, spacing * i]} for i in range(count)]
    world = small_world(robots=robots, bounds_m=[[-99, -9], [99, 299]], control=CONTROL | control)
    scenario = parse_values(world | {"radio": {"range_m": 300}})
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))


def frame_of(shield, tick, rng, relays):
    """Return a robot's frame, which relays one state at random or none: the proof assumes no relaying."""
    peers, places = shield.peers, shield.peers.places
    relayed = [int(rng.choice(peers.heard))] if relays and len(peers.heard) else []
    states = Sightings(tuple(Sighting(each, places.ticks[each], *peers.positions([each])[0]) for each in relayed))
    messages = (*map(message_in, peers.lease.echo(tick + 1)), states)
    beacon = (shield.config.index, tick, tick + 1, shield.setpoint, shield.velocity, peers.links.bitmap, False)
    return DecodedFrame(Heard(*beacon, messages, peers.links.anchor))


def fast_row(count):
    """Rovers at 20 m/s, whose travel beyond a linked robot's grant is limited to half of what the lease allows."""
    robots = [{"name": f"r{i}", "vehicle": "fast", "position_m": [0, 30 * i]} for i in range(count)]
    keys = {"vehicles": {"fast": {"kind": "rover", "like": "rover", "speed_m_s": 20, "tracking_m": 4}}, "agreement": {}}
    world = small_world(robots=robots, bounds_m=[[-99, -99], [999, 299]], control=CONTROL | {"redundancy": 1}, **keys)
    world["control"]["margin_m"] = 2.0
    scenario = parse_values(world | {"radio": {"range_m": 2000}})
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    assert configs[0].linked_travel(0) == configs[0].max_age
    return configs


def farthest_out(seed, is_fast=False):
    """Drive shields east on a radio whose directed links come and go at random.

    Return how far a robot ever was outside the region in which a moving robot assumed it, m, and how often a moving
    robot assumed that a lost one had stopped.
    """
    rng = np.random.default_rng(seed)
    count = int(rng.integers(2, 7))
    configs = fast_row(count) if is_fast else row(count, redundancy=seed % 2)
    shields = [Shield(config, PeerTable(config, 0)) for config in configs]
    for shield in shields:
        shield.reset(tuple(shield.config.start.tolist()), None, None)
    works, arriving, out, assumed = np.ones((count, count), bool), {}, -math.inf, 0
    for tick in range(400):
        if tick > 3 and rng.random() < 0.05:
            works = rng.random((count, count)) < rng.choice([0.3, 0.6, 1.0, 1.0])
            works[rng.random(count) < 0.15] = False  # mute
            works[:, rng.random(count) < 0.1] = False  # deaf
        for to, frame in arriving.pop(tick, ()):
            shields[to].peers.update(frame)
        for shield in shields:
            shield.observe(Measurement(tick, shield.setpoint))
            shield.supervise(tick > 3, None)
            shield.step(MotionRequest((20.0 if is_fast else 0.5, 0.0, 0.0)), None, SetpointFollower())
        for sender, shield in enumerate(shields):
            frame, peers = frame_of(shield, tick, rng, relays=seed % 3 > 0), shield.peers
            for to in np.flatnonzero(works[sender]).tolist():
                if to != sender:
                    arriving.setdefault(tick + 1 + (tick > 3) * (sender + to) % 3, []).append((to, frame))
            for other in peers.heard if shield.admitted and shield.cut_off is None else ():
                out = max(
                    out, math.dist(shields[other].setpoint, peers.positions([other])[0]) - peers.places.rho[other]
                )
                assumed += peers.is_stationary(other)
    return out, assumed


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seeds", [range(10), pytest.param(range(10, 70), marks=pytest.mark.slow)])
def test_every_robot_stays_in_the_region_that_a_moving_robot_assumes(seeds):
    out, assumed = zip(*map(farthest_out, seeds), strict=True)
    assert max(out) <= 1e-9
    assert sum(assumed) > 20 * len(seeds)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seeds", [range(10), range(10, 70)])
def test_a_fast_robot_stays_in_its_smaller_region(seeds):
    out, assumed = zip(*[farthest_out(seed, is_fast=True) for seed in seeds], strict=True)
    assert max(out) <= 1e-9
    assert sum(assumed) > 20 * len(seeds)


MUTANTS = {
    "moves without a lease": ("is_granted", lambda *_: True),
    "moves on a link without an echo": ("is_granted_by", lambda *_: True),
}


@pytest.mark.slow
@pytest.mark.source
@pytest.mark.parametrize("mutant", MUTANTS)
def test_each_rule_of_the_lease_is_needed(mutant, monkeypatch):
    monkeypatch.setattr(Lease, *MUTANTS[mutant])
    assert any(farthest_out(seed)[0] > 0.01 for seed in range(100))


def beside_a_mute_robot(seed, kind=Shield):
    """Let three neighbours circle each other; one becomes mute, and later the others drive at its true position.

    Return the least distance between two setpoints beyond S, m, and how far the others moved after losing it, m.
    """
    rng = np.random.default_rng(seed)
    configs = row(3, rng.uniform(1.0, 1.3), redundancy=seed % 2, max_age_s=1.0, lost_after_s=4.0)
    shields = [kind(config, PeerTable(config, 0)) for config in configs]
    for shield in shields:
        shield.reset(tuple(shield.config.start.tolist()), None, None)
    mute, since, turn = int(rng.integers(3)), int(rng.integers(10, 40)), rng.uniform(-2.0, 2.0, 3)
    slack, moved = math.inf, 0.0
    for tick in range(200):
        for robot, shield in enumerate(shields):
            shield.observe(Measurement(tick, shield.setpoint))
            shield.supervise(tick > 3, None)
            x, y, _ = np.subtract(shields[(mute + (robot == mute)) % 3].setpoint, shield.setpoint)
            angle = math.atan2(y, x) + (turn[robot] if tick // 25 % 2 or robot == mute else 0.0)
            angle += math.pi * (robot != mute and tick // 25 == 4)
            shield.step(MotionRequest((math.cos(angle), math.sin(angle), 0.0)), None, SetpointFollower())
            moved += 0.1 * math.hypot(*shield.velocity) * shield.peers.is_stationary(mute) * (robot != mute)
        frames = [frame_of(shield, tick, rng, relays=True) for shield in shields]
        for sender, to in permutations(range(3), 2):
            if sender != mute or tick < since:
                shields[to].peers.update(frames[sender])
            slack = min(
                slack,
                math.dist(shields[sender].setpoint, shields[to].setpoint) - shields[to].peers.margins.apart[sender],
            )
    return slack, moved


@pytest.mark.release
def test_neighbours_of_a_mute_robot_move_on_and_keep_their_distance():
    slack, moved = zip(*map(beside_a_mute_robot, range(30)), strict=True)
    assert min(slack) >= -1e-9
    assert min(moved) > 0.72  # S


@pytest.mark.slow
def test_they_come_too_close_without_the_limit_on_unacknowledged_travel():
    class Unlimited(Shield):
        def travel_limit(self):
            return math.inf

    assert any(beside_a_mute_robot(seed, Unlimited)[0] < -0.1 for seed in range(30))


@pytest.mark.parametrize("reported", [False, True])
def test_a_lost_robot_counts_as_stationary_only_if_a_quorum_reports_it_silent(reported):
    config = row(3)[0]
    table, still = PeerTable(config, 0), (0.0, 0.0, 0.0)
    table.update(DecodedFrame(Heard(2, 1, 1, (0.0, 4.0, 0.0), still, b"", False)))
    for tick in range(1, 101):
        said = echo(3, {2: 1} if reported and tick > 10 else None, tick)
        table.update(DecodedFrame(Heard(1, tick, tick, (0.0, 2.0, 0.0), still, b"", False, (said,))))
        table.view_from(still, tick)
    assert (table.lost, table.is_stationary(2)) == ((2,), reported)
    assert table.places.rho[2] == pytest.approx(0.06 * (config.lost_after + 2 if reported else 100))  # 0.06 m per tick


class Unheard(Shield):
    """The mutant that stops only when it receives too little."""

    def supervise(self, admitted, barred):
        for robot in range(len(self.config.roster)):
            self.peers.lease.granted[robot] = 2**60
        super().supervise(admitted, barred)


@pytest.mark.release
def test_one_way_outages_cause_no_contact():
    verdicts = [random_run(seed) for seed in (*range(14), 325, 339)]  # the last two: beside the mute one
    assert [verdict.seed for verdict in verdicts if not verdict.held] == []
    assert np.mean([travel(verdict) for verdict in verdicts]) > LEAST_TRAVEL


@pytest.mark.release
@pytest.mark.source
def test_one_way_outages_cause_contacts_without_the_lease():
    assert not all(random_run(seed, partial(Agent, shield=Unheard)).held for seed in range(14))


def crossing(fault):
    """Return a world in which `b` parks on the way of `a`."""
    robots = {"a": [6, -14], "b": [0, 0], "c": [-8, -8]}
    return small_world(
        bounds_m=[[-12, -16], [14, 8]],
        radio={"range_m": 40},
        control={"rate_hz": 10},
        robots=[{"name": name, "vehicle": "jackal", "position_m": place} for name, place in robots.items()],
        mission={"behaviour": "go_to", "goals_m": {"a": [6, 5], "b": [6, 0], "c": [-8, -8]}},
        faults=[{"robot": "b", **fault}],
        duration_s=32,
    )


@pytest.mark.release
def test_a_mute_robot_stops_says_who_does_not_hear_it_and_goes_on_afterwards():
    simulation = sc.Simulation(crossing({"mute_s": 1, "until_s": 15}))
    while simulation.state.time < 14:
        state = simulation.step()
    assert (state.status[1].reason, state.status[1].text) == (Reason.NOT_ACKNOWLEDGED, "not heard by a")
    assert state.positions[1, 0] < 3.0  # twice max_age_s after 1 s, at 1 m/s
    assert state.positions[0, 1] > -8.0  # the others go on
    assert simulation.run().held
    assert simulation.state.positions[1, 0] > 5.0


def test_a_robot_of_an_older_release_grants_nothing():
    """Its frames have no echo, so it may mark this robot as lost without saying so."""
    config = row(2)[1]
    agent, modes = Agent(config), []
    for tick in range(30):
        old = encode(
            Frame(0, tick, tick, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), pack_ids([]), False, (packed(roll_call(2)),))
        )
        odometry = Odometry(tick, config.start, np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))
        modes.append(agent.tick(TickInput(tick, odometry, (old,))).status.mode)
    why = "r0 sends frames of format 1, and this robot of format 2: install one release on all robots"
    assert set(modes[config.lost_after + 1 :]) == {f"not heard by r0; {why}"}


@pytest.mark.release
def test_the_lease_works_for_robot_indices_beyond_64_bits():
    configs, rng = row(70), np.random.default_rng(0)
    shields, frames = [Shield(config, PeerTable(config, 0)) for config in configs], []
    for tick in range(18):
        for shield in shields:
            shield.reset(tuple(shield.config.start.tolist()), None, None)
            for frame in frames[: 70 if tick < 3 else 69]:  # then the last robot is mute
                if frame.sender != shield.config.index:
                    shield.peers.update(frame)
            shield.observe(Measurement(tick, shield.setpoint))
            shield.supervise(True, None)
        frames = [frame_of(shield, tick, rng, relays=True) for shield in shields]
    assert [shield.cut_off and shield.cut_off.text for shield in shields] == [None] * 69 + ["not heard by r0"]
    assert all(shield.peers.is_stationary(69) for shield in shields[:69])


def test_the_echo_is_bounded_whatever_the_others_report():
    rng, count = np.random.default_rng(0), 100
    tables = [PeerTable(config, 0) for config in row(count)]
    for tick in (1, 70_000):  # each robot hears most of the others, but not the same ones
        frames = []
        for index, table in enumerate(tables):
            for robot in np.flatnonzero(rng.random(count) < 0.8).tolist():
                table.lease.last[robot] = max(table.lease.last[robot], tick)
            beacon = (index, tick, tick, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False)
            frames.append(DecodedFrame(Heard(*beacon, tuple(map(message_in, table.lease.echo(tick))))))
        for frame in frames[1:60]:
            tables[0].update(frame)
    # two bitmaps of 15 bytes, 260 bytes of reports, 50 robots with an age of 7 bytes, and 30 bytes around them
    assert 100 < len(tables[0].lease.echo(70_000)[0]) <= 30 + 260 + 350 + 30


def test_the_echo_passes_on_many_different_reports():
    """In a chain, each robot misses different ones. An author whose report is left out grants nothing."""
    tables, tick, authors = [PeerTable(config, 0) for config in row(12)], 100, range(1, 11)
    for author in authors:
        lease = tables[author].lease
        for robot in set(range(12)) - {author, author + 1}:
            lease.last[robot] = tick
        beacon = (author, tick, tick, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False)
        tables[0].update(DecodedFrame(Heard(*beacon, tuple(map(message_in, lease.echo(tick))))))
    relayed = Echo(message_in(tables[0].lease.echo(tick)[0]).words)
    assert [relayed.report_of(author) for author in authors] == [1 << author + 1 for author in authors]
