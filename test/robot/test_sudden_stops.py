"""A vehicle keeps its tracking error bound if its setpoint stops while it is still speeding up."""

import pytest
from robot.fault_rig import RATE, FaultRig, towards_wall

from swarm_consensus.robot.presets import presets
from swarm_consensus.safety.trail import off_by
from swarm_consensus.scenario.models import tracking_for


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("like", "speed"), [("copter_450", 8), ("copter_450", 12), ("jackal", 2), ("outdoor_rover", 3)]
)
def test_vehicle_stays_near_its_segment(like, speed):
    preset = presets()[like]
    vehicle = {"speed_m_s": speed, "tracking_m": tracking_for(preset, preset, speed)}
    rig = FaultRig(towards_wall(like, 400, vehicle, control={"margin_m": 1.0}))
    shield, errors = rig.agent.parts.shield, []

    def measure(_):
        x, y, _ = rig.engine.truth.position[0]
        errors.append(off_by((x, y, shield.setpoint[2]), shield.tail, shield.setpoint))

    for share in (0.5, 1.0, 1.5, 2.0):  # of the time in which it could brake from that speed
        rig.run(share * speed / preset.braking)
        shield.announce_stop(shield.peers.liveness.tick + 7 * RATE)
        rig.run(7.0, until=measure)
    assert 0.0 < max(errors) <= shield.config.vehicle.reach
