"""The directions of a scanner's beams, as a scan without ranges."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.safety.rules.scans.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel


def blank_scan(scanner: ScannerModel) -> Scan:
    """Return a scan that has the beams of a scanner, and no pose or ranges."""
    view = scanner.field_of_view
    is_cloud = scanner.cloud_heights is not None  # its beams are the centres of equal sectors
    step = view / (scanner.beams if view >= math.tau or is_cloud else scanner.beams - 1)
    return Scan(0, 0.0, np.zeros(scanner.beams), angle_min=0.5 * (step * is_cloud - view), angle_increment=step)
