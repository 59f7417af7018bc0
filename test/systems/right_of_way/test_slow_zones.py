"""Plans allow for speed limits, and for the room that a fast rover needs."""

import math

import numpy as np
import pytest
from two_halls import box, halls, until

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.safety.config import Zone
from swarm_consensus.safety.rules.rovers.speed_limits import CRUISE
from swarm_consensus.systems.right_of_way.slow_zones import slowed
from swarm_consensus.systems.right_of_way.trajectory import position_at, timed

# With a clearance of 0.5 m, a robot drives at 0.25 m/s from x = -2 to x = 2.
LAYOUT = ZoneLayout((Zone("walkway", tuple(map(tuple, box(-1.5, -5, 1.5, 5))), speed=0.25 / CRUISE),), 1.0, 0.5)
ACROSS = [[-6.0, 0.0], [6.0, 0.0]]


@pytest.mark.parametrize(("path", "speed"), [([[-6, 0]], 1.0), ([[-6, 0], [-3, 0]], 1.0), (ACROSS, 0.2)])
def test_a_robot_that_stands_passes_by_or_is_slow_anyway_has_no_delay(path, speed):
    trajectory = timed(path, 0.0, speed, math.inf)
    assert slowed(trajectory, speed, LAYOUT) == trajectory


@pytest.mark.parametrize("speed", [1.0, 0.5])
@pytest.mark.parametrize("points", [2, 49])
def test_a_robot_is_slow_only_inside_the_zone(speed, points):
    path = np.linspace(*ACROSS, points).tolist()
    trajectory, enters = slowed(timed(path, 0.0, speed, math.inf), speed, LAYOUT), 4.0 / speed
    places = [position_at(trajectory, time)[0] for time in (enters, enters + 8.0, enters + 16.0, 2.0 * enters + 16.0)]
    assert places == pytest.approx([-2.0, 0.0, 2.0, 6.0], abs=0.03)


@pytest.mark.parametrize(("leaves", "arrives"), [(12.0, 24.0), (30.0, 33.0)])
def test_a_stop_behind_the_zone_absorbs_the_delay(leaves, arrives):
    """The robot reaches its stop after 21 s instead of 9 s."""
    planned = [(0.0, -6.0, 0.0), (9.0, 3.0, 0.0), (leaves, 3.0, 0.0), (leaves + 3.0, 6.0, 0.0)]
    assert slowed(planned, 1.0, LAYOUT)[-1] == pytest.approx((arrives, 6.0, 0.0))


@pytest.mark.slow
def test_a_robot_takes_a_detour_instead_of_waiting_for_one_that_creeps_towards_it():
    """r0 needs 20 s for its aisle, 4 s at full speed. The other aisle costs r1 about 10 s more."""
    aisles = [{"name": f"at {y}", "polygon_m": box(-1, y - 0.7, 1, y + 0.7), "speed_m_s": 0.2} for y in (-3, 3)]
    world = halls([[-2, -3], [5, -3]], [[4, -4.3], [-7, -3]], openings=(-3, 3), half=1.0, zones=aisles)
    with Simulation(world, physics="kinematic") as sim:
        until(sim, lambda state: state.positions[1, 0] < 0.0)
        assert sim.state.positions[1, 1] > 2.0


@pytest.mark.slow
@pytest.mark.parametrize("start", [[-6, -3], [-4, -1], [-5, 1]])
def test_a_fast_rover_turns_out_of_an_aisle_without_stopping_for_the_one_that_waits_to_enter(start):
    amr = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
    walls = [box(-8, 2, 8, 5), box(0, -1.7, 8, -1.1)]
    world = halls([[7, 0.5], start], [[1, -4], [7.2, 1]], obstacles=[{"polygon_m": each} for each in walls])
    world["robots"][0]["heading_rad"] = math.pi
    speeds = []
    with Simulation(world | {"vehicles": {"cart": amr}}, physics="kinematic") as sim:
        until(sim, lambda state: state.positions[0, 0] < 4.0)
        while sim.state.positions[0, 1] > -2.0:
            speeds.append(np.linalg.norm(sim.step().velocities[0]))
    assert min(speeds) > 0.3  # its creeping speed
