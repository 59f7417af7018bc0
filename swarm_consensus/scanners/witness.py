"""Tests a robot's pose by comparing its scans with the known walls."""

from __future__ import annotations

from swarm_consensus.robot.admission.start_check import REPAIR, reported_place
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.scan import Scan
from swarm_consensus.scanners.scan_match import CONTRADICTED, ScanMatch, is_evidence

_NO_SCAN_YET = Hold(Reason.NO_SCAN, "waiting for a scan to compare with the map")


class ScanWitness(PoseWitness):
    def __init__(self, config: AgentConfig, perception: Perception) -> None:
        self._config = config
        self._perception = perception
        self._match = ScanMatch(config)
        self._faults: dict[int, str] = {}  # by scanner: that of its last scan since the last jump, or ''

    def confirms(self, since: int) -> bool:
        oldest = since * self._config.period
        return any(scan.time >= oldest and self._match.confirms(scan) for scan in self._perception.newest)

    def forget(self) -> None:
        self._faults = {}

    def objection(self, since: int) -> Hold | None:
        config = self._config
        if not config.walls:
            return None
        for scan in self._perception.newest:
            if scan.time >= (since - 0.5) * config.period:
                self._faults[scan.scanner] = self._fault(scan)
        for fault in self._faults.values():
            if fault:
                return Hold(Reason.MISPLACED, fault)
        if len(self._faults) < len(config.vehicle.scanners):
            return self._perception.fault or _NO_SCAN_YET
        return None

    def _fault(self, scan: Scan) -> str:
        """Return the status text for a scan in which too many beams pass through known walls, or ''.

        A short beam proves nothing, since something that is not on the map may have stopped it.
        """
        reached, passed = self._match.crossings(scan)
        least = CONTRADICTED * (0.5 if self._faults.get(scan.scanner) else 1.0)  # so that noise clears no fault
        if passed < least * reached or not is_evidence(passed, scan):
            return ""
        return (
            f"{reported_place(scan.position[0], scan.position[1])}, but {100 * passed / reached:.0f} % of the beams "
            f"that reach a known wall pass through it: {REPAIR}, the scanner's mounting pose or the map"
        )
