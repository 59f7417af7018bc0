"""A rule of the shield is one class. The core needs no line for it, also not in an update of the site."""

from __future__ import annotations

import numpy as np
import pytest
from site_updates import settle, started
from two_halls import OPERATED, halls, until

from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.rule import Rule

STRIP = 6.0  # m
SPEED = 0.6  # m/s


class EasternStrip(Rule):
    """Keeps the setpoint out of a strip along the eastern end of the site, and limits commands."""

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__()
        self._safety = safety
        self.follow_site()

    def follow_site(self):
        self.edge = float(self._safety.config.fence[:, 0].max()) - STRIP

    def limit_speed(self, caps):
        caps.setpoint = min(caps.setpoint, 0.8 * SPEED)

    def constrain(self, into):
        slack = max(self.edge - self._safety.peers.here.x, 0.0)
        into.add(1.0, 0.0, 0.0, 0.0, Lookahead(self._safety.config).gain * slack, Limit("system", name="strip"))

    def let_through(self, linear, yaw_rate, share):
        return min(share, SPEED / max(abs(linear[0]), 1e-9))


def site(east):
    mission = {"behaviour": "go_to", "goals_m": {"r0": [3, -1], "r1": [-6, 1]}}
    keys = {"mission": mission, "bounds_m": [[-8, -5], [east, 5]], "obstacles": []}
    return halls([[-4, -1], [-6, 1]], [], **OPERATED) | keys


@pytest.mark.slow
def test_an_added_rule_holds_and_follows_an_update_of_the_site():
    sim = started(site(east=4), seconds=0.0)
    shield = sim._loop.agents[0].parts.shield
    shield.filter.add(EasternStrip(shield.filter))
    until(sim, 10.0)
    assert shield.setpoint[0] == pytest.approx(4 - STRIP, abs=0.01)
    assert "strip" in sim.state.status[0].active

    settle(sim, sim.update_site(site(east=6)))
    until(sim, sim.state.time + 10.0)
    assert shield.setpoint[0] == pytest.approx(6 - STRIP, abs=0.01)
    share = shield.gate.share((0.9, 0.0, 0.0), 0.0, sim._engine.tick - 1)
    assert np.isclose(0.9 * share, SPEED)
