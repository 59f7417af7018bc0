"""The shield of robot 0, among robots that stand at their starts and whose frames the test makes."""

from __future__ import annotations

import numpy as np
from peer_frames import echo
from small_world import small_world

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Heard, Trail, Trails, pack_ids
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.shield import STILL, MotionRequest, SetpointFollower, Shield
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

EAST, WEST, NORTH, SOUTH = (9.0, 0.0, 0.0), (-9.0, 0.0, 0.0), (0.0, 9.0, 0.0), (0.0, -9.0, 0.0)
CONTROL = {"rate_hz": 10, "max_age_s": 0.3, "lost_after_s": 1.2}


class LoneShield:
    """Robot 0 starts at `start`, and rovers stand at `others`. `disk_works` says whether writes become durable.

    With `above`, the first of the others is a drone at that altitude, m.
    """

    def __init__(self, others=([0, 4], [0, 6]), vehicle="rover", start=(0, 0), control=None, above=None, **changes):
        robots = [{"name": "own", "vehicle": vehicle, "position_m": list(start)}]
        robots += [{"name": f"r{i}", "vehicle": "rover", "position_m": at} for i, at in enumerate(others, 1)]
        if above:
            robots[1] |= {"vehicle": "copter_450", "position_m": [*others[0], above]}
        scenario = parse_values(small_world(robots=robots, control=CONTROL | (control or {}), **changes))
        self.config = agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]
        self.peers = PeerTable(self.config, 0)
        self.disk_works = True
        self.territories = Territories(self.config, self.peers, (), lambda _: lambda: self.disk_works)
        self.shield = Shield(self.config, self.peers)
        self.shield.filter.add(self.territories)
        self.is_mute = False  # the others report that they have never heard it
        self.silent = None  # the robots that they report silent, with their last signs of life
        self.scans = []  # that arrive in each tick
        self.tick = 0
        here = tuple(self.config.start.tolist())
        self.shield.reset(here, here if self.config.vehicle.trails else None, None)

    def hear(self, robot, links=(0,), messages=None):
        """Deliver a frame of this tick. By default it has only an echo."""
        messages = messages or (echo(len(self.config.roster), {0: 0} if self.is_mute else self.silent, self.tick),)
        home = self.config.roster[robot].home
        if self.config.roster[robot].trails:
            messages = (*messages, Trails((Trail(robot, self.tick, *home, home),)))
        self.peers.update(
            DecodedFrame(Heard(robot, self.tick, self.tick, home, STILL, pack_ids(links), False, messages))
        )

    def run(self, ticks, velocity=STILL, heard=None):
        """Request a velocity while the robots `heard`, by default all, send frames. Return how far it moved, m."""
        before = self.shield.setpoint
        for _ in range(ticks):
            self.tick += 1
            for robot in range(1, len(self.config.roster)) if heard is None else heard:
                self.hear(robot)
            vehicle = Measurement(self.tick, self.shield.setpoint)
            vehicle.scans = self.scans
            self.shield.observe(vehicle)
            self.shield.supervise(True, None)
            self.shield.step(MotionRequest(velocity), None, SetpointFollower())
        return float(np.linalg.norm(np.subtract(self.shield.setpoint, before)))
