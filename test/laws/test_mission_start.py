"""The protocols of the extension for laws, without robots: on any radio, and with any bytes."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Raw, msgpack

from swarm_consensus.laws.clock import PATIENCE_S, MissionStart
from swarm_consensus.laws.exchange import PeerLaw, stacked
from swarm_consensus.laws.relay import BUDGET, Carried, LawRelay
from swarm_consensus.laws.values import decoded, encoded
from swarm_consensus.motion.control import LONGEST_NAME, MOST_NAMES, MOST_SHARED
from swarm_consensus.network.decoded_frame import WORDS

RATE, EPOCH = 10, 1_800_000_000 * 10  # ticks of a real clock


@pytest.mark.parametrize("loss", [0.0, 0.5, 0.9])
@pytest.mark.parametrize("seed", range(5))
def test_a_line_of_robots_ends_with_one_start_that_only_ever_moves_earlier(seed, loss):
    rng, count = np.random.default_rng(seed), 6
    ready = EPOCH + rng.integers(0, (PATIENCE_S + 3) * RATE, count)
    robots, starts = [MissionStart(index, RATE) for index in range(count)], []
    for tick in range(EPOCH, EPOCH + 3000):
        for robot, since in zip(robots, ready, strict=True):
            if tick >= since:
                robot.propose(tick, count)
            robot.update(tick, 2**count - 1)
        for sender, payload in enumerate([robot.message(tick) for robot in robots]):
            for receiver in (sender - 1, sender + 1):
                if payload and 0 <= receiver < count and rng.random() >= loss:
                    robots[receiver].hear(Raw(payload), tick)
        starts.append([robot.start or 2 * EPOCH for robot in robots])
    assert len(set(starts[-1])) == 1
    assert (np.diff(starts, axis=0) <= 0).all()
    assert starts[-1][0] > min(ready.max(), ready.min() + PATIENCE_S * RATE)
    if not loss:  # all knew it in time
        assert len(set(starts[starts[-1][0] - EPOCH])) == 1


def test_the_largest_shared_values_fit_a_note_and_keep_every_bit():
    rng, size = np.random.default_rng(0), MOST_SHARED // MOST_NAMES
    values = {f"{index}".rjust(LONGEST_NAME, "z"): rng.normal(size=(1, 2, size // 2)) for index in range(MOST_NAMES)}
    payload = encoded(-3.14, values)
    assert len(payload) <= WORDS
    heading, found = decoded(payload)
    assert heading == -3.14
    assert all((found[name] == value).all() for name, value in values.items())


def test_a_value_of_another_shape_is_not_heard():
    states = [PeerLaw(0, 0, encoded(None, {"z": value}), {}) for value in (np.ones(2), np.ones(3))]
    assert np.isnan(stacked(states)["z"]).tolist() == [[False, False], [True, True]]


def test_relayed_messages_take_turns_within_the_budget_and_end_with_the_request():
    relay, listener, passed = LawRelay(RATE), LawRelay(RATE), []
    for tick in range(20):
        newest = {robot: Carried(robot, tick, bytes(150), b"") for robot in range(20)}
        payload = relay.message(tick, 2**20 - 1 if tick == 0 else 0, newest.get)
        assert len(payload) < BUDGET + 30
        passed += [each.robot for each in listener.hear(Raw(payload), tick)]
        relay.hear(Raw(listener.message(tick, 0, {}.get)), tick)
    assert sorted(passed) == sorted([*range(20)] * 2)
    assert relay.message(20, 0, newest.get) is None


LEAVES = st.none() | st.integers(-(2**63), 2**64 - 1) | st.binary(max_size=16) | st.floats() | st.text(max_size=3)


@given(st.recursive(LEAVES, lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=2), inner)))
def test_no_payload_raises(value):
    payload, start, relay = Raw(msgpack.encode(value)), MissionStart(0, RATE), LawRelay(RATE)
    start.hear(payload, 100)
    start.propose(100, 0)
    start.update(100, 3)
    assert start.message(100)
    relay.hear(payload, 100)
    assert relay.message(100, 2, {}.get)
    assert all(each.size for each in decoded(bytes(payload))[1].values())
