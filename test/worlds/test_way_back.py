"""A drone finds its way back. Whole flights through the driver and a simulated autopilot, judged on ground truth."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
import pytest

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine, PowerEvent
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

SIGNED = {"operators": [{"name": "ada", "role": "administrator"}], "security": {"seal": "none"}, "agreement": {}}
ON_PAD = 0.6  # m; a spot counts as reached within 0.3 m, twice
PX4 = {"like": "px4_quad", "tracking_m": 0.5, "localisation_m": [0.5, 0.5]}
slow = pytest.mark.slow


def signed(*orders):
    """Return the keys of a world with these orders, each as (time, order, arguments)."""
    commands = [
        {"at_s": at, "operator": "ada", "order": order, "heard_by": ["c"], **more} for at, order, more in orders
    ]
    return SIGNED | {"commands": commands}


class Flight:
    """Drones that take off as soon as they are ready."""

    def __init__(self, pads, goals, faults=(), vehicle=None, autopilot="ardupilot", **more):
        names = [f"c_{i + 1}" for i in range(len(pads))]
        world = {
            "file_version": 1,
            "name": "field",
            "bounds_m": [[-20, -20], [20, 20]],
            "altitude_m": [1.5, 12],
            "radio": {"range_m": 100},
            "control": {"rate_hz": 10, "margin_m": 0.2} | more.pop("control", {}),
            "vehicles": {"copter": {"kind": "multirotor", "like": "copter_450"} | (vehicle or {})},
            "robots": [
                {"name": n, "vehicle": "copter", "position_m": [*p, 3]} for n, p in zip(names, pads, strict=True)
            ],
            "mission": {"behaviour": "go_to", "goals_m": dict(zip(names, goals, strict=True))},
            "sortie": {"autopilot": autopilot, "boot_s": 1, "faults": list(faults)},
            "duration_s": 300,
        }
        scenario, rng = parse_values(world | more), np.random.default_rng(0)
        robots = place(scenario, rng)
        self.engine = Engine(scenario, robots, KinematicWorld(scenario, robots), rng)
        self.loop = TickLoop(self.engine)
        self.path, self.errands, self.status = [], set(), []

    @property
    def at(self):
        return self.engine.truth.position

    def run(self, seconds, until=None):
        for _ in range(round(10 * seconds)):
            self.status = [output and output.status for output in self.loop.step()]
            self.path.append(self.at.copy())
            self.errands |= {status.errand for status in self.status if status}
            if until is not None and until():
                return self
        assert until is None, [status and (status.state, status.mode, status.reference) for status in self.status]
        return self

    def reach(self, robot, point, within=30):
        return self.run(within, lambda: math.dist(self.at[robot, : len(point)], point) < 0.3)

    def land(self, *robots, within=60):
        self.run(within, lambda: not any(self.engine.autopilots[robot].armed for robot in robots))
        assert not self.engine.world.contacts
        return self.at[list(robots), :2]

    def order(self, order, *robots):
        for robot in robots:
            self.loop.agents[robot].order(order)
        return self

    def boot(self, robot):
        """Start a computer as the start script does after a power cycle: without ``rejoin``."""
        self.engine._switch(PowerEvent(robot, on=True, first=True))

    def unplug(self, robot):
        self.engine.switch_off(robot)
        self.engine.carry(robot, self.at[robot, :2].tolist())


def pilot(east, north, up=0.0, at=14):
    return [
        {"robot": "c_1", "kind": "pilot_takeover", "at_s": at, "until_s": at + 5, "velocity_m_s": [east, north, up]}
    ]


WALL = {"obstacles": [{"polygon_m": [[-6, 8], [6, 8], [6, 10], [-6, 10]], "height_m": 20}]}
FENCED = signed((4, "fence", {"polygon_m": [[-10, -10], [10, -10], [10, 19], [-10, 19]]}))


@pytest.mark.slow
@pytest.mark.parametrize(("speed", "more"), [(1.15, {}), (2, WALL), (2, FENCED)], ids=["rim", "walls", "ordered"])
def test_a_drone_that_is_handed_back_outside_the_fence_says_so_and_returns(speed, more):
    flight = Flight([[0, 14]], [[0, 16]], pilot(0, speed), **more).run(19.5)
    assert flight.at[0, 1] > 20.0
    flight.reach(0, [0, 16])
    assert "returning to the geofence" in flight.errands


@pytest.mark.release
def test_a_drone_returns_although_it_has_lost_its_last_link_outside():
    flight = Flight([[0, 14], [0, 4]], [[0, 14], [0, 4]], pilot(0, 3.6), radio={"range_m": 28}).run(19.5)
    assert flight.at[0, 1] > 28.0
    flight.reach(0, [0, 14])


@pytest.mark.slow
def test_home_leads_in_from_outside_the_fence_and_around_a_wall():
    flight = Flight([[4, 4]], [[9, 4]], pilot(0, 5, at=20), **WALL)
    flight.reach(0, [9, 4], within=20)  # beside the wall, since the pilot bypasses the shield
    flight.run(24 - flight.engine.time).order("home", 0).run(1.5)
    assert flight.at[0, 1] > 22.0
    assert flight.land(0)[0] == pytest.approx([4, 4], abs=ON_PAD)
    assert "outside the fence: returning home, as ordered" in flight.errands


@pytest.mark.slow
def test_a_drone_that_is_handed_back_above_the_ceiling_descends():
    flight = Flight([[0, 0]], [[0, 0]], pilot(0, 0, 2), altitude_m=[1.5, 6], mission={"behaviour": "rendezvous"})
    assert flight.run(19.5).at[0, 2] > 8.0
    flight.run(10, lambda: flight.at[0, 2] < 6.0)


@pytest.mark.slow
def test_a_drone_that_a_gust_carries_out_of_the_fence_returns():
    flight = Flight([[0, 14]], [[0, 16]], gusts=[{"from_s": 14, "until_s": 17, "push_m_s2": [0, 11]}]).run(17)
    assert flight.at[0, 1] > 22.0
    flight.reach(0, [0, 16])


@pytest.mark.release
@pytest.mark.parametrize("swaps_battery", [False, True])
def test_a_landing_ends_the_orders_to_move_and_a_later_one_counts(swaps_battery):
    orders = (6, "altitude", {"z_m": 5}), (6.5, "goto", {"goal_m": [6, 0]}), (18, "land", {}), (42, "arm", {})
    flight = Flight(
        [[0, 0]], [[0, 4]], control={"starts": "anywhere"}, **signed(*orders, (60, "goto", {"goal_m": [0, -4]}))
    )
    assert flight.run(18).land(0, within=20)[0] == pytest.approx([6, 0], abs=ON_PAD)
    if swaps_battery:
        flight.run(1).unplug(0)
        flight.run(1).boot(0)
    assert flight.run(60 - flight.engine.time).at[0] == pytest.approx([0, 4, 3], abs=0.3)
    flight.reach(0, [0, -4])


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "more", [{}, pytest.param({"control": {"starts": "anywhere"}}, marks=slow), pytest.param(signed(), marks=slow)]
)
def test_after_a_reboot_in_flight_a_drone_rejoins_and_lands_where_it_took_off(more):
    if "commands" in more:
        more = signed((22, "home", {}))
    sortie = {"boot_s": 1, "placement_error_m": 0.0}
    flight = Flight([[0, 0], [8, 0]], [[0, 12], [8, 12]], sortie=sortie, **more)
    pad = [-4, -3] if "control" in more else [0, 0]  # the world file does not know the first of these
    flight.unplug(0)
    flight.engine.carry(0, pad)
    flight.boot(0)
    flight.reach(0, [0, 12]).run(22.5 - flight.engine.time)
    if "commands" not in more:
        flight.order("home", 0, 1)
    flight.run(1).engine.switch_off(0)
    flight.run(6).boot(0)
    assert flight.at[0, 1] > 4.0
    assert flight.land(0, 1) == pytest.approx(np.array([pad, [8, 0]]), abs=ON_PAD)


@pytest.mark.slow
def test_a_drone_that_lost_power_in_flight_has_its_start_checked_on_the_ground():
    flight = Flight([[0, 0]], [[0, 6]]).reach(0, [0, 6])
    flight.unplug(0)
    flight.boot(0)
    assert flight.run(8).status[0].mode.startswith("odometry reports")
    assert not flight.engine.autopilots[0].armed


@pytest.mark.slow
def test_after_an_interrupted_flight_plugging_the_autopilot_in_late_starts_no_motor():
    flight = Flight([[0, 0]], [[0, 0]]).reach(0, [0, 0, 3])
    flight.unplug(0)
    flight.boot(0)
    drone = flight.engine._drones.drones[0]
    drone.switch_off()
    flight.run(21)  # `armed: true` waits for 20 s
    drone.switch_on(flight.engine.time)
    assert "cancelled" in flight.run(8).status[0].mode
    assert not flight.engine.autopilots[0].armed


def patrol():
    mission = {"behaviour": "patrol", "points_m": [[-10, 10], [10, 10]]}
    flight = Flight([[0, 0], [8, 0]], [[0, 0], [8, 0]], mission=mission, control={"land_after_s": 6})
    return flight.run(20, lambda: all(status.state is LifeState.IN_SWARM for status in flight.status))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("down", [0, pytest.param(1, marks=slow)])
def test_a_drone_that_is_unplugged_on_its_pad_does_not_ground_the_other(down):
    flight = patrol().order("home", down)
    flight.land(down)
    flight.run(1).unplug(down)
    flight.run(8).run(20, lambda: flight.at[1 - down, 0] < -7).run(20, lambda: flight.at[1 - down, 0] > 7)
    flight.boot(down)
    flight.run(25, lambda: flight.at[down, 2] > 2.5).order("home", 0, 1)
    assert flight.land(0, 1) == pytest.approx(np.array([[0, 0], [8, 0]]), abs=ON_PAD)


@pytest.mark.release
@pytest.mark.parametrize("reboots", [False, True])
def test_the_first_of_two_drones_does_not_take_off_while_the_other_may_count_on_it(reboots):
    flight = patrol().order("home", 0)
    flight.land(0)
    flight.engine.radio_cut = frozenset({0})
    if reboots:
        flight.unplug(0)
        flight.boot(0)
    flight.run(12).order("arm", 0).run(8)
    assert not flight.engine.autopilots[0].armed
    assert np.ptp(np.array(flight.path[-80:])[:, 1, 0]) > 3.0  # the other one patrols


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("beside", [0.0, pytest.param(4.0, marks=slow)])
def test_drones_without_any_radio_land_within_the_region_that_the_others_assume(beside):
    vehicle = {"localisation_m": [2.5, 0.5] if beside else [0, 0]}
    pads, goals = [[0, 0], [12, 0], [-14, -14]], [[0, 0, 3], [12, 0, 8], [-14, -14, 3]]
    flight = Flight(pads, goals, vehicle=vehicle, control={"land_after_s": 6, "stacked_flight": True})
    flight.reach(1, [12, 0, 8])
    orders = flight.loop.agents[1].parts.orders
    orders.change(replace(orders.task, goal=np.array([beside, 0.0, 8.0])), None)
    before = flight.reach(1, [beside, 0, 8]).run(6).at.copy()
    flight.engine.radio_cut, flight.path = frozenset({0, 1, 2}), []
    flight.land(0, 1, 2, within=70)
    moved = np.array(flight.path) - before
    # 0.866 times the separation of 1.72 m, and 0.1 m of tracking error
    assert np.linalg.norm(moved[:, :, :2], axis=2).max() < 1.6
    assert moved[:, :, 2].max() < 0.1


@pytest.mark.slow
@pytest.mark.parametrize("autopilot", ["ardupilot", "px4"])
def test_a_drone_flies_from_a_pad_below_the_origin(autopilot):
    flight = Flight([[0, 0]], [[0, 5]], autopilot=autopilot, vehicle=PX4 if autopilot == "px4" else {})
    drone = flight.engine._drones.drones[0]
    origin = replace(drone._task.origin, altitude=drone._task.origin.altitude + 1.5)
    drone._task = replace(drone._task, origin=origin, level=False)
    flight.reach(0, [0, 5, 3 + 1.5]).order("home", 0)
    assert flight.land(0)[0] == pytest.approx([0, 0], abs=ON_PAD)


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize(
    ("rows", "more"),
    [
        ([-8, 0, 8], {"mission": {"behaviour": "rendezvous"}}),
        ([0, 8], {"mission": {"behaviour": "rendezvous", "goal_m": [0, 0]}}),
        pytest.param([-8, 0, 8], signed((1, "goto", {"goal_m": [0, 0]})), marks=slow),
    ],
)
def test_gathered_drones_hover(rows, more):
    pads = [[0, y] for y in rows]
    flight = Flight(pads, pads, vehicle={"localisation_m": [1.0, 0.7]}, sortie=None, **more).run(25)
    late = np.array(flight.path[-100::5])
    assert np.linalg.norm(np.diff(late, axis=0), axis=2).sum(axis=0).max() < 0.5  # 4.8 m in these 10 s if it circles
    if "mission" in more:  # in a rendezvous, none climbs over another
        assert np.ptp(flight.at[:, 2]) < 0.5
