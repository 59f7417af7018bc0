"""Each fault of a sortie, seen through the real driver and in the ground truth."""

from __future__ import annotations

import numpy as np
import pytest
from sortie_rig import AUTOPILOTS, FAULT_S, Rig, site, with_fault

from swarm_consensus.robot.messages import Fix, LifeState

pytestmark = pytest.mark.parametrize("autopilot", AUTOPILOTS)


@pytest.mark.release_after(1)
@pytest.mark.slow
def test_a_low_battery_is_reported_and_leaves_the_robot_in_control(autopilot: str) -> None:
    rig = with_fault(autopilot, "low_battery", charge=0.3)
    assert rig.told.charge == pytest.approx(0.99, abs=0.011)
    rig.run_to(FAULT_S + 20)
    assert rig.told.charge == pytest.approx(0.3 - 20 / 1200, abs=0.006)  # reported in whole percent
    assert rig.vehicle.state is LifeState.IN_SWARM


@pytest.mark.release_after(2)
@pytest.mark.slow
@pytest.mark.parametrize("fields", [{"failsafe": True}, {"charge": 0.06}], ids=["at once", "by its threshold"])
def test_a_battery_failsafe_lands_and_prevents_the_next_flight(autopilot: str, fields: dict[str, object]) -> None:
    rig = with_fault(autopilot, "low_battery", None, **fields)
    rig.until_state(LifeState.FAILSAFE, 1.0 if "failsafe" in fields else 11.0)
    rig.until(lambda: "battery" in rig.told.away.lower(), 1.0)
    landed = rig.until(lambda: not rig.autopilot.armed)
    rig.say(armed="disarmed")
    rig.run_to(landed + 2).say(armed="armed")
    rig.until(lambda: "refused" in rig.told.away and "battery" in rig.told.away.lower())
    assert not rig.autopilot.armed
    assert rig.world.contacts == []


@pytest.mark.slow
def test_a_drone_with_an_empty_battery_falls(autopilot: str) -> None:
    rig = with_fault(autopilot, "low_battery", charge=0.0).run_to(FAULT_S + 2)
    assert [(contact.first, contact.second) for contact in rig.world.contacts] == [("a", "ground")]


@pytest.mark.release_after(1)
@pytest.mark.slow
def test_a_large_glitch_is_flagged_and_its_reset_does_not_move_the_body(autopilot: str) -> None:
    rig = with_fault(autopilot, "gnss_glitch", offset_m=[0, 8])
    before = rig.position
    rig.until(lambda: rig.vehicle.fix is Fix.GLITCH, 2.0)
    rig.run_to(FAULT_S + 30)
    assert rig.vehicle.fix is Fix.GOOD
    assert rig.vehicle.horizontal >= 8.0
    assert np.linalg.norm(rig.position - before) < 0.2


@pytest.mark.release
def test_a_small_glitch_is_not_flagged_and_moves_the_body_until_it_ends(autopilot: str) -> None:
    rig = with_fault(autopilot, "gnss_glitch", offset_m=[2, 0], until_s=FAULT_S + 15)
    for _ in range(300):
        rig.step()
        assert rig.vehicle.fix is Fix.GOOD
    assert rig.position[0] == pytest.approx(-2.0, abs=0.15)
    assert rig.run_to(FAULT_S + 30).position[0] == pytest.approx(0.0, abs=0.15)


@pytest.mark.release
def test_without_gnss_a_drone_lands_downwind(autopilot: str) -> None:
    rig = with_fault(autopilot, "gnss_loss", {"wind_m_s": [0, 4]})
    rig.until(lambda: rig.vehicle.fix is Fix.LOST, 1.0)
    blind = rig.until(lambda: rig.autopilot.failsafe == "position", 9.0)
    start = rig.position
    down = rig.until(lambda: rig.position[2] < 0.2)
    # It needs about 1.3 s to take up the wind, and drifts by 0.3 m/s in a random direction besides.
    assert 3.7 * (down - blind - 1.5) < rig.position[1] - start[1] < 4.3 * (down - blind) + 1.0
    rig.until(lambda: not rig.autopilot.armed)
    assert rig.world.contacts == []


@pytest.mark.slow
def test_a_short_loss_of_gnss_does_not_end_the_flight(autopilot: str) -> None:
    rig = with_fault(autopilot, "gnss_loss", until_s=FAULT_S + 3)
    rig.until_state(LifeState.FAILSAFE, 1.0)
    rig.until_state(LifeState.IN_SWARM, 5.0)
    assert rig.position[2] > 2.0


@pytest.mark.release
def test_a_pilot_flies_against_the_robot_and_gives_control_back(autopilot: str) -> None:
    rig = with_fault(autopilot, "pilot_takeover", velocity_m_s=[0, 1, 0], until_s=FAULT_S + 5)
    rig.until_state(LifeState.PILOT, 0.2)
    rig.velocity = (1.0, 0.0, 0.0)
    assert rig.until_state(LifeState.IN_SWARM) == pytest.approx(FAULT_S + 5, abs=0.3)
    rig.velocity = (0.0, 0.0, 0.0)
    assert rig.run_to(FAULT_S + 12).position[:2] == pytest.approx([0.0, 5.0], abs=0.4)


@pytest.mark.release
def test_a_pilot_lands(autopilot: str) -> None:
    rig = with_fault(autopilot, "pilot_takeover", lands=True)
    rig.until(lambda: not rig.autopilot.armed)
    rig.run_to(FAULT_S + 40)
    assert not rig.autopilot.armed  # the order to arm is used up
    assert rig.world.contacts == []


@pytest.mark.release
@pytest.mark.parametrize("kind", ["driver_restart", "autopilot_restart"])
def test_without_its_driver_a_drone_stops_in_the_air_and_flies_on_afterwards(autopilot: str, kind: str) -> None:
    fault = {"robot": "a", "kind": kind, "at_s": FAULT_S, "until_s": FAULT_S + 6}
    rig = Rig(site({"autopilot": autopilot, "faults": [fault]})).run_to(FAULT_S - 4)
    rig.velocity = (2.0, 0.0, 0.0)
    before = rig.run_to(FAULT_S).position
    stopped = rig.run_to(FAULT_S + 5.9).position
    model = rig.simulation.robots[0].model
    assert rig.told.odometry is None
    assert 1.0 < stopped[0] - before[0] < 2.0 * model.silence + model.stopping(2.0) + 0.1
    assert stopped[2] == pytest.approx(before[2], abs=0.3)
    assert rig.run_to(FAULT_S + 14).position[0] > stopped[0] + 8.0
    assert rig.told.odometry.position == pytest.approx(rig.position, abs=0.3)


@pytest.mark.slow
def test_an_autopilot_that_reboots_on_the_ground_is_found_again_and_flies(autopilot: str) -> None:
    rig = Rig(site({"autopilot": autopilot, "faults": [{"robot": "a", "kind": "autopilot_restart", "at_s": 8}]}))
    rig.say(armed="disarmed")
    assert rig.run_to(8).vehicle.state is LifeState.READY
    rig.until_state(LifeState.BOOTING, 1.5)
    assert rig.until_state(LifeState.READY) >= 8 + 2 + 3  # silent, then boot_s
    rig.say(armed="armed")
    rig.until_state(LifeState.IN_SWARM)
    assert rig.told.odometry.position == pytest.approx(rig.position, abs=0.1)


@pytest.mark.release
def test_a_drone_whose_node_dies_hovers(autopilot: str) -> None:
    rig = Rig(site({"autopilot": autopilot}, faults=[{"robot": "a", "crash_s": FAULT_S}])).run_to(FAULT_S - 2)
    rig.velocity = (1.0, 0.0, 0.0)
    stopped = rig.run_to(FAULT_S + 5).position
    assert stopped[2] > 2.0
    assert rig.run_to(FAULT_S + 15).position == pytest.approx(stopped, abs=0.1)


@pytest.mark.slow
def test_robot_learns_the_true_charge_of_a_battery_that_is_half_empty_at_power_on(autopilot: str) -> None:
    used = {"robot": "a", "kind": "low_battery", "at_s": 0, "charge": 0.5}
    rig = Rig(site({"autopilot": autopilot, "faults": [used]}))
    rig.say(armed="disarmed")
    assert rig.run_to(0.5).told.charge == (1.0 if autopilot == "ardupilot" else 0.5)  # it counts from full
    assert rig.run_to(10.0).told.charge == pytest.approx(0.5, abs=0.03)  # the driver's tolerance
