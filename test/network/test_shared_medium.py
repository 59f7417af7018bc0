"""The shared channel: frame durations, carrier sense, hidden senders, overload, and a published analysis."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.network.airtime import MAC_BYTES, SharedMedium, Wifi
from swarm_consensus.network.channel import Channel, ChannelModel, Outage

PERIOD = 0.05
WIFI = Wifi.at(6, 28)
ALL = ~np.eye(3, dtype=bool)
CHAIN = np.array([[0, 1, 0], [1, 0, 1], [0, 1, 0]], dtype=bool)  # the ends are hidden from each other
SIZE = np.full(3, 200.0)
LONG = 376e-6  # s: 20 us + 4 us * ceil((8 * (200 + 28 + 36) + 22) / 24)


def medium(seed: int = 0) -> SharedMedium:
    return SharedMedium(WIFI, PERIOD, np.random.default_rng(seed))


def run(count: int, ticks: int, size: int = 200, **model) -> tuple[Channel, list[list[list[bytes]]]]:
    """Run robots at one point. Return the channel, and what each robot received at each tick."""
    channel = Channel(ChannelModel(range=10.0, period=PERIOD, **{"wifi": WIFI} | model), np.random.default_rng(0))
    alive, heard = np.ones(count, dtype=bool), []
    for tick in range(ticks):
        heard.append(channel.deliver(tick * PERIOD, alive))
        channel.send(tick * PERIOD, [bytes([tick]) * size] * count, np.zeros((count, 3)), alive)
    return channel, heard


def test_durations_of_both_physical_layers():
    assert WIFI.duration(SIZE) == pytest.approx(LONG)
    assert WIFI.airtime(SIZE) == pytest.approx(LONG + 34e-6 + 7.5 * 9e-6)
    assert Wifi.at(1, 28).airtime(SIZE) == pytest.approx(1e-6 * (192 + 8 * 264 + 50 + 15.5 * 20))


def test_nobody_sends():
    assert np.isinf(medium().contend(np.full(3, np.inf), SIZE, ALL).end).all()


def test_radio_waits_for_a_sender_that_it_senses():
    end, clear = medium().contend(np.array([0.0, np.inf, 100e-6]), SIZE, ALL)
    slots = (end[2] - LONG - end[0] - WIFI.gap) / WIFI.slot
    assert end[0] == pytest.approx(LONG)
    assert clear[[0, 2]].all()
    assert slots == pytest.approx(round(slots))
    assert 0 <= round(slots) <= 15


def test_hidden_senders_collide_at_the_robot_between_them():
    end, clear = medium().contend(np.array([0.0, np.inf, 100e-6]), SIZE, CHAIN)
    assert end[2] == pytest.approx(100e-6 + LONG)
    assert not clear[0, 1]
    assert not clear[2, 1]


def test_radio_that_sends_does_not_receive():
    _, clear = medium().contend(np.array([0.0, 1e-6, np.inf]), SIZE, ALL)
    assert not clear[:2][ALL[:2]].any()


@pytest.mark.slow
def test_two_that_wait_collide_if_they_draw_the_same_of_16_slots():
    ends = np.array([medium(seed).contend(np.array([0.0, 1e-4, 2e-4]), SIZE, ALL).end for seed in range(800)])
    apart = np.abs(ends[:, 1] - ends[:, 2])
    assert 29 <= (apart < 1e-9).sum() <= 71  # 50, and three standard deviations of 6.8
    # the countdown is frozen, not restarted: both together wait for at most 15 slots
    assert ends.max() <= 3 * LONG + 2 * WIFI.gap + 15 * WIFI.slot + 1e-9


def test_transmission_that_outlasts_its_tick_delays_and_destroys_frames_of_the_next():
    shared = medium()
    shared.contend(np.array([PERIOD - 1e-5, np.inf, np.inf]), SIZE, CHAIN)
    assert not shared.contend(np.array([np.inf, np.inf, PERIOD]), SIZE, CHAIN).clear[2, 1]
    shared = medium()
    shared.contend(np.array([PERIOD - 1e-5, np.inf, np.inf]), SIZE, CHAIN)
    assert shared.contend(np.array([np.inf, PERIOD, np.inf]), SIZE, CHAIN).end[1] > PERIOD - 1e-5 + 2 * LONG


def test_staggered_frames_of_twenty_robots_arrive_at_the_next_tick():
    channel, heard = run(20, 40)
    assert all(frame[0] == tick - 1 for tick, each in enumerate(heard) for mine in each for frame in mine)
    assert channel.counts["collided"] < 0.02 * channel.counts["sent"]
    assert channel.airtime == pytest.approx(20 * WIFI.airtime(SIZE)[0] / PERIOD)


def test_without_staggering_they_collide(monkeypatch):
    monkeypatch.setattr("swarm_consensus.network.channel.phase", lambda node, _: node * 1e-3)
    channel, _ = run(20, 40)
    assert channel.counts["collided"] > 0.3 * channel.counts["sent"]


def test_overloaded_channel_delivers_at_most_its_capacity_and_accounts_for_every_frame():
    channel, heard = run(40, 20, size=1300, wifi=Wifi.at(1, 28), loss=0.1, duplicate=0.1, jitter=0.02)
    counts = channel.counts
    assert counts["congested"]
    assert counts["collided"]
    assert channel.airtime.min() > 1.0
    assert sum(len(each[0]) for each in heard) * 1300 * 8 <= 1.1 * 1e6 * 20 * PERIOD  # with the duplicates
    gone = sum(counts[cause] for cause in counts if cause not in ("sent", "duplicated", "reordered"))
    assert counts["sent"] + counts["duplicated"] == gone + channel.in_flight


def test_groups_of_a_partition_do_not_share_airtime():
    channel, _ = run(3, 1, partitions=(Outage(0.0, 1.0, np.array([0, 0, 1])),))
    assert channel.airtime == pytest.approx(np.array([2, 2, 1]) * WIFI.airtime(SIZE) / PERIOD)


def test_free_airtime_has_no_counters_and_no_share():
    channel, _ = run(3, 2, wifi=None)
    assert channel.airtime is None
    assert not {"congested", "collided"} & set(channel.counts)


@pytest.mark.release
@pytest.mark.parametrize(("rate", "size"), [(10, 190), (25, 190), (10, 500)])
def test_delivery_ratio_matches_the_analysis_of_sepulcre_et_al(rate, size):
    """Vehicles on a road, with the paper's 802.11p timing, packet rates and sizes.

    The equations and their numbers are those of the authors' model80211p.m (github.com/msepulcre/IEEE802.11p-model).
    With a fixed range in place of shadowing, its probabilities of detection and of interference are 0 or 1.
    """
    count, reach, ticks, slot = 120, 20, 150, 13e-6  # distances are in vehicles, and the road is a ring
    wifi = Wifi(6e6, 30 - MAC_BYTES, preamble=40e-6, symbol=1e-9, padding=0, slot=slot, gap=32e-6 + 2 * slot)
    offset = np.abs(np.arange(count)[:, None] - np.arange(count))
    apart = np.minimum(offset, count - offset)
    rng = np.random.default_rng(0)
    shared, sizes, reaches = SharedMedium(wifi, 1 / rate, rng), np.full(count, size), (apart > 0) & (apart <= reach)
    ready = (np.arange(ticks)[:, None] + rng.random((ticks, count))) / rate
    clear = np.array([shared.contend(each, sizes, reaches).clear for each in ready])

    duration = 40e-6 + (size + 30) * 8 / 6e6
    load = (2 * reach + 1) * rate * duration  # (34)
    busy = -0.2481 * load**2 + 0.913 * load + 0.003844  # (35)
    for distance in (1, 5, 10, 15, 20):
        to_receiver = np.array([each for each in range(-reach, reach + 1) if each not in (0, -distance)])
        to_sender = np.abs(to_receiver + distance)
        idle = 1 - busy * (1 - to_sender / (2 * reach + 1))  # with (20)
        same_slot = slot * rate * (to_sender <= reach) / idle  # (22)
        hidden = duration * rate * (to_sender > reach) / idle  # (16), and (28) for the other order of arrival
        expected = np.prod(1 - same_slot - hidden) * np.prod(1 - hidden)  # (14), (26), (1)
        found = clear[:, apart == distance].mean(axis=1)  # by tick; ticks are nearly independent
        # The analysis is an approximation. Its distance from long runs grows with the square of the load, to 0.03 at
        # 34 %. A sample adds more than four standard errors to that with a probability of 3e-5.
        tolerance = 0.03 * (load / 0.34) ** 2 + 4.0 * found.std() / np.sqrt(ticks)
        assert found.mean() == pytest.approx(expected, abs=tolerance)
