"""The preflight checks of real robots, applied to a simulated robot's inputs."""

from __future__ import annotations

from swarm_consensus.preflight.checks import CHECKS
from swarm_consensus.preflight.meter import WINDOW_S, OdometryMeter
from swarm_consensus.preflight.readiness import Readiness
from swarm_consensus.preflight.scan_meter import ScanMeter
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput


class SimulatedPreflight:
    """Measures the sensors of one robot, from its start at the time `now`, s.

    The checks of keys, clock, topics, radio and disk concern a real computer and are left out.
    """

    def __init__(self, agent: Agent, now: float) -> None:
        config = agent.config
        self.agent = agent
        self._ready = now + WINDOW_S
        self._odometry = OdometryMeter(config.roster[config.index].speed)
        self._scanners = [ScanMeter(model, config.vehicle.radius) for model in config.vehicle.scanners]
        self._last = TickInput(0, None, ())

    def take(self, given: TickInput, now: float) -> None:
        self._last, config = given, self.agent.config
        if given.odometry is not None:
            self._odometry.take(now, now, given.odometry.position.tolist())
        for scan in given.scans:
            meter = self._scanners[scan.scanner]
            meter.arrived(now, scan.time)
            meter.take(now, scan, config.vehicle.scanners[scan.scanner].position)

    def results(self, now: float) -> list[tuple[bool, str]]:
        """Return whether each check passes, and its name or problem; none until enough has been measured."""
        last, config = self._last, self.agent.config
        measured = Readiness(
            robot="",
            version="",
            text="",
            world="",
            odometer=self._odometry.measured(now),
            blind=self.agent.blind,
            charge=last.charge,
            vehicle=last.away,
            scanners=tuple([meter.measured(now) for meter in self._scanners]),
        )
        applies = {"odometry": True, "scanner": self._scanners, "vehicle": last.vehicle, "battery": last.charge}
        results = []
        for check in [name for name, given in applies.items() if given and now >= self._ready]:
            problems = [(not each.red, f"{check}: {each.words}") for each in CHECKS[check](measured, config)]
            results += problems or [(True, check)]
        return results
