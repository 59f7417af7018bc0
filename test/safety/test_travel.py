"""The limit on unacknowledged travel beside a stationary robot, when the grants of the quorum are late."""

import math

from hypothesis import example, given
from hypothesis import strategies as st
from safety.lone_shield import LoneShield

from swarm_consensus.safety.travel import farthest_travel

LATE = 30  # ticks


class Approach:
    """Robot 0 drives east at its limit, towards robot 1. Robot 2 is far away, and completes the quorum."""

    def __init__(self, lost_at):
        robot = LoneShield(control={"redundancy": 0, "lost_after_s": 4})
        self.config, self.peers = robot.config, robot.peers
        self.shield, self.odometer = robot.shield, robot.shield._odometer
        self.path = [0.0]  # m, at the start of each tick
        self.peers.places.travel_ticks[1] = 0
        self.learn(lost_at)

    def learn(self, place):
        self.lost_at = place
        self.peers.places.ticks[1] += 1
        self.peers.places.put(1, *place, 0.0)

    def drive(self, ticks):
        """Return the distance driven, m. Each step must keep the bound for every state that robot 1 may have."""
        peers, start = self.peers, self.path[-1]
        for _ in range(ticks):
            tick, x = len(self.path) - 1, self.path[-1]
            peers.lease.granted[2] = granted = max(tick - LATE, 0)
            peers.places.here.x = x
            peers.places.measure(tick)
            limit = self.odometer.speed_limit(tick, peers.places, peers.lease, peers.margins.contact)
            step = min(limit, self.config.roster[0].speed) * self.config.period
            self.odometer.add(tick, step)
            self.path.append(x + step)
            for sent in self.path[granted:] if step else ():
                distance = max(math.dist((sent, 0.0), self.lost_at), peers.margins.contact[1])
                assert x + step - sent <= farthest_travel(distance, 0.0) + 1e-9
        return self.path[-1] - start


places = st.tuples(st.floats(-1.0, 5.0), st.floats(0.0, 2.0))


@given(places, places)
@example((5.0, 0.0), (1.0, 0.5))
def test_the_travel_stays_within_its_bound_although_a_newer_state_of_the_lost_robot_arrives(first, second):
    approach = Approach(first)
    approach.drive(10)
    approach.learn(second)
    approach.drive(100)


def test_a_robot_uses_nearly_all_of_its_bound_on_the_way_to_a_stationary_one():
    assert Approach((1.5, 0.8)).drive(LATE) > 0.9 * farthest_travel(1.7, 0.0)


def test_a_distance_from_before_a_placement_allows_no_travel():
    approach = Approach((9.0, 1.0))
    approach.drive(1)
    approach.shield.reset((8.5, 0.0, 0.0), None, None)
    approach.path = [8.5 + x for x in approach.path]
    assert approach.drive(LATE - 1) > 0.0
