"""Announced planes: shields that exchange real notes over a bad radio, judged by their true segments."""

from __future__ import annotations

import math
from itertools import combinations

import msgspec
import numpy as np
import pytest
import shapely
from hypothesis import given
from hypothesis import strategies as st
from small_world import small_world

from swarm_consensus.network.decoded_frame import PLANES, DecodedFrame
from swarm_consensus.network.frame import Heard, Note, Trail, Trails, message_in
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.plane_notes import planes_in, planes_note
from swarm_consensus.safety.planes import DIRECTIONS, MOST_PLANES, Plane, direction_of
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.shield import STILL, MotionRequest, SetpointFollower, Shield
from swarm_consensus.safety.trail import pursue
from swarm_consensus.safety.travel import farthest_travel
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

EAST, WEST, NORTH, UP = (9.0, 0.0, 0.0), (-9.0, 0.0, 0.0), (0.0, 9.0, 0.0), (0.0, 0.0, 9.0)
CRAZYFLIE = {"kind": "multirotor", "like": "crazyflie"}
TO_EAST, TO_WEST = 0, DIRECTIONS // 2


class Drone:
    """A Crazyflie's shield without the motion lease, which would stop it before its planes are put to the test."""

    def __init__(self, config, boot=0, at=None):
        self.config = config
        self.peers = PeerTable(config, boot)
        self.shield = Shield(config, self.peers)
        self.setpoint = self.tail = at or tuple(config.start.tolist())
        self.shield.reset(self.setpoint, self.tail, None)
        self.shield.permit.admitted = True
        self.shield.permit.rests_on_lease = False
        self.coasts = None  # ticks for which the vehicle still follows the command of a failed node

    def tick(self, tick, velocity, planes=()):
        """Announce planes, each a direction and a distance from the setpoint. Then move, and return the frame."""
        shield, vehicle, period = self.shield, self.config.vehicle, self.config.period
        if self.coasts is not None:
            moves = period * (self.coasts > 0)
            self.coasts -= 1
            self.setpoint = tuple(np.add(self.setpoint, np.multiply(moves, shield.velocity)).tolist())
            self.tail = pursue(self.tail, self.setpoint, vehicle.lag, vehicle.braking, period)
            return None
        shield.observe(Measurement(tick, self.setpoint))
        if planes:
            shield.announce_planes([(self._plane(*each), 0) for each in planes])
        shield.step(MotionRequest(velocity), None, SetpointFollower())
        self.setpoint, self.tail = shield.setpoint, shield.tail
        index = self.config.index
        notes = map(message_in, planes_note(shield.planes.newest, self.setpoint, tick + 1))
        messages = (Trails((Trail(index, tick + 1, *self.setpoint, self.tail),)), *notes)
        return DecodedFrame(Heard(index, tick + 1, tick + 1, self.setpoint, shield.velocity, b"", False, messages))

    def _plane(self, direction, ahead):
        plane = Plane(direction, ahead, 0)
        plane.offset += plane.x * self.setpoint[0] + plane.y * self.setpoint[1]
        return plane

    def fail(self):
        self.coasts = round(self.config.vehicle.silence * self.config.rate)

    @property
    def segment(self):
        return shapely.LineString([self.tail[:2], self.setpoint[:2]])


def drones(*starts, **changes):
    """Return Crazyflies d0, d1 and so on. `changes` has keys of their vehicles, by name."""
    robots = [{"name": f"d{i}", "vehicle": f"d{i}", "position_m": [*at, 1.0]} for i, at in enumerate(starts)]
    vehicles = {each["name"]: CRAZYFLIE | changes.get(each["name"], {}) for each in robots}
    keys = {"robots": robots, "bounds_m": [[-20, -20], [20, 20]], "radio": {"range_m": 60}, "obstacles": []}
    scenario = parse_values(small_world(**keys, vehicles=vehicles, control={"redundancy": 0, "lost_after_s": 60}))
    crowd = [Drone(config) for config in agent_configs(scenario, place(scenario, np.random.default_rng(0)))]
    exchange(crowd, [each.tick(0, STILL) for each in crowd])
    return crowd


def exchange(crowd, frames):
    for drone in crowd:
        for frame in frames:
            if frame is not None and frame.sender != drone.config.index:
                drone.peers.update(frame)


def spare(first, second):
    """Return by how much two true segments exceed their separation in the plane, m."""
    return first.segment.distance(second.segment) - first.peers.margins.apart[second.config.index]


def run_pair(pair, ticks, velocities, planes=((), ()), first=1):
    for tick in range(first, first + ticks):
        exchange(pair, [drone.tick(tick, *given) for drone, *given in zip(pair, velocities, planes, strict=True)])
        assert spare(*pair) >= -1e-9, tick


FACING = ([(TO_EAST, 0.0)], [(TO_WEST, 0.0)])


@pytest.mark.parametrize("velocity", [UP, NORTH])
def test_motion_along_a_plane_is_free_where_the_uncertainty_radius_hinders_it(velocity):
    misses = []
    for planes in (((), ()), FACING):
        pair = drones([0, 0], [0.6, 0])
        run_pair(pair, 1, (STILL, STILL), planes)
        run_pair(pair, 20, (velocity, velocity), planes, first=2)
        misses.append(math.dist(pair[0].setpoint, np.add((0, 0, 1), np.divide(velocity, 9.0))))
    assert misses[0] > 0.5
    assert misses[1] < 1e-6


def test_a_robot_keeps_an_older_plane_after_it_has_announced_a_wider_one():
    drone, _ = drones([0, 0], [9, 0])
    drone.tick(1, STILL, [(TO_EAST, 0.1)])
    until = drone.shield.planes.last_tick
    for tick in range(2, until):
        drone.tick(tick, EAST, [(TO_EAST, 0.5)])
    assert 0.09 < drone.setpoint[0] <= 0.1 + 1e-9
    drone.tick(until, EAST)
    assert drone.setpoint[0] > 0.11


@pytest.mark.parametrize("ticks", [1, 3, 6])
def test_the_last_command_of_a_failed_node_keeps_its_plane(ticks):
    drone, _ = drones([0, 0], [9, 0])
    drone.tick(1, EAST, [(TO_EAST, 0.2)])
    for tick in range(2, drone.shield.planes.last_tick):
        if tick == 1 + ticks:
            drone.fail()
        drone.tick(tick, EAST)
    assert 0.15 < drone.setpoint[0] <= 0.2 + 1e-9


def test_a_plane_is_moved_beyond_the_segment_and_the_way_of_the_last_command():
    drone, _ = drones([0, 0], [9, 0])
    for tick in range(1, 11):
        drone.tick(tick, EAST)
    ends = [-drone.tail[0], drone.setpoint[0] + 0.5]  # at 1 m/s, for the command timeout
    drone.tick(11, STILL, [(TO_WEST, 0.0), (TO_EAST, 0.0)])
    assert [plane.offset for plane in drone.shield.planes.newest] == pytest.approx(ends)


def test_a_plane_counts_only_for_commands_that_end_before_it_does():
    first, second = pair = drones([0, 0], [0.6, 0])
    exchange(pair, [second.tick(1, STILL, FACING[1])])
    timeout = round(first.config.vehicle.silence * first.config.rate)
    moved = []
    for tick in range(2, second.shield.planes.last_tick + 5):
        first.tick(tick, UP)
        if first.shield.velocity != STILL:
            moved.append(tick)
    assert moved == list(range(2, second.shield.planes.last_tick - timeout))


def test_a_plane_gives_no_certificate_to_a_segment_that_is_too_near_to_it():
    first, second = pair = drones([0, 0], [0.6, 0])
    exchange(pair, [second.tick(1, STILL, [(TO_WEST, 0.1)])])
    first.tick(2, UP)
    assert first.shield.velocity == STILL


def test_a_robot_that_is_placed_beyond_its_plane_counts_where_it_is():
    pair = drones([0, 0], [0.9, 0])
    run_pair(pair, 1, (STILL, STILL), ((), FACING[1]))
    pair[1].shield.planes.newest = []  # as if its later states were relayed
    pair[1].setpoint = (0.6, 0.0, 1.0)
    pair[1].shield.reset(pair[1].setpoint, pair[1].setpoint, None)
    pair[1].tail = pair[1].setpoint
    run_pair(pair, 1, (STILL, STILL), first=2)
    run_pair(pair, 10, (EAST, STILL), first=3)


def test_a_restarted_robot_stands_until_its_forgotten_planes_have_ended():
    drone, other = drones([0, 0], [0.9, 0])
    drone.tick(1, STILL, FACING[0])
    until = drone.shield.planes.last_tick
    restarted = Drone(drone.config, boot=2, at=drone.setpoint)
    for tick in range(2, until + 3):
        exchange([restarted], [other.tick(tick, STILL, FACING[1])])
        assert restarted.setpoint[0] == 0.0 or tick > until
        restarted.tick(tick, EAST)
    assert restarted.setpoint[0] > 0.0


def test_unacknowledged_travel_leaves_a_way_out_to_a_neighbour_that_has_followed_a_plane():
    """The leader dashes off unheard. The follower then approaches its last state, while the plane still lasts."""
    prompt = {"silence_s": 0.05}
    fast = prompt | {"speed_m_s": 3, "tracking_m": 0.3, "lag_s": 0.05, "braking_m_s2": 20}
    follower, leader, distant = drones([0, 0], [1.4, 0], [-9, 9], d0=prompt, d1=fast, d2={"silence_s": 1.0})
    leader.shield.permit.rests_on_lease = True
    leader.peers.lease.granted[0] = 2  # the follower has no later state
    exchange([follower], [leader.tick(1, STILL, FACING[1])])
    for tick in range(2, leader.shield.planes.last_tick):
        leader.tick(tick, EAST if tick < 10 else STILL)
        exchange([leader, follower], [follower.tick(tick, STILL if tick < 10 else EAST), distant.tick(tick, STILL)])
    assert follower.setpoint[0] > 0.3
    assert 0.4 < leader.setpoint[0] - 1.4 <= farthest_travel(1.4 - follower.setpoint[0], 0.0)


@pytest.mark.slow
@pytest.mark.release_after(3)
@pytest.mark.parametrize("seed", range(40))
def test_any_planes_keep_a_crowd_apart_that_rams_under_loss_reordering_and_failures(seed):
    random = np.random.default_rng(seed)
    crowd = drones([0, 0], [0.7, 0], [0, 0.7], [0.7, 0.7])
    loss, mail, least = random.uniform(0.0, 0.5), {}, math.inf
    for tick in range(1, 160):
        for index, drone in enumerate(crowd):
            for frame in mail.pop((index, tick), ()):
                drone.peers.update(frame)
            offsets = [np.subtract(other.setpoint, drone.setpoint) for other in crowd if other is not drone]
            victim = offsets[(tick // 30 + index) % len(offsets)]
            velocity = 9.0 * victim + (*random.normal(0.0, 3.0, 2), 0.0)
            apart = drone.peers.margins.apart[index]
            shares = random.choice([0.0, 0.4, 2.0], len(offsets), p=[0.02, 0.9, 0.08]).tolist()
            rooms = [(direction_of(x, y), math.hypot(x, y) - apart) for x, y, _ in offsets]
            planes = [(direction, share * room) for (direction, room), share in zip(rooms, shares, strict=True)]
            frame = drone.tick(tick, tuple(velocity.tolist()), planes)
            for receiver in range(len(crowd)):
                if frame is not None and receiver != index and random.random() >= loss:
                    mail.setdefault((receiver, tick + random.integers(1, 4)), []).append(frame)
            if drone.coasts is None and tick > 80 and random.random() < 0.005:
                drone.fail()
        least = min(least, *(spare(*pair) for pair in combinations(crowd, 2)))
    assert -1e-9 <= least < 0.05  # they start with 0.15 m, which the uncertainty radius alone leaves unused


@given(
    st.lists(st.tuples(st.integers(0, DIRECTIONS - 1), st.floats(-1.0, 70.0)), max_size=MOST_PLANES),
    st.tuples(*[st.floats(-1e4, 1e4)] * 3),
)
def test_a_receiver_learns_no_more_than_what_binds_the_sender(chosen, position):
    planes = [Plane(direction, ahead, 120) for direction, ahead in chosen]
    for plane in planes:
        plane.offset += plane.x * position[0] + plane.y * position[1]
    notes = planes_note(planes, position, 100)
    heard = planes_in(DecodedFrame(Heard(1, 100, 100, position, STILL, b"", False, tuple(map(message_in, notes)))))
    assert sum(map(len, notes)) <= 20 + 3 * MOST_PLANES
    assert len(heard) >= sum(ahead < 65.0 for _, ahead in chosen)
    for plane in heard:
        assert plane.until == 120
        assert any(each.direction == plane.direction and each.offset <= plane.offset + 1e-9 for each in planes)


@pytest.mark.parametrize("payload", [None, "text", b"", b"\x00", b"\x00\x09\x00\x01", bytes(3 + 3 * (MOST_PLANES + 1))])
def test_a_malformed_note_announces_nothing(payload):
    note = Note(PLANES, msgspec.Raw(msgspec.msgpack.encode(payload)))
    assert planes_in(DecodedFrame(Heard(1, 5, 5, STILL, STILL, b"", False, (note,)))) == []
