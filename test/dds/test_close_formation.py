"""Real nodes fly a part of the world `close_formation` from fleet folders, over each link."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest
import yaml
from dds.lab_site import lab_site
from dds.machines import DESK, ON_BOARD, ROOT

KEPT = ("cf1", "cf2", "cf4", "cf5")  # a square of the grid, which is as many nodes as two cores run in real time


@pytest.mark.release
@pytest.mark.parametrize("link", ["dds", "udp"])
def test_crazyflies_climb_and_drift_in_their_grid_and_their_records_replay(link: str, tmp_path: Path) -> None:
    world = yaml.safe_load((ROOT / "worlds" / "close_formation.yaml").read_text(encoding="utf-8"))
    world["robots"] = [each for each in world["robots"] if each["name"] in KEPT]
    goals = world["mission"]["goals_m"] = {name: world["mission"]["goals_m"][name] for name in KEPT}
    world["radio"]["emulate"] = True
    with lab_site(tmp_path) as site:
        (tmp_path / DESK / "lab.yaml").write_text(yaml.safe_dump(world))
        assert site.do(DESK, f"swarm fleet make lab.yaml link:={link}", "make") == 0, site.told()
        site.start_vehicles("ideal", {each["name"]: each["position_m"] for each in world["robots"]}, ON_BOARD)
        for robot in KEPT:
            site.start(DESK, f"exec sh fleet/{robot}/start", robot)
        site.until_passes("swarm preflight", "preflight")
        assert site.do(DESK, "swarm command arm", "arm") == 0, site.told()
        site.until(lambda: np.linalg.norm(site.positions()[-1] - [*goals.values()], axis=1).max() < 0.1)
        track = site.positions()
        assert 0.5 < site.least_distance() <= 0.7
        assert np.ptp(track[:, :, 2], axis=1).max() < 0.5  # they climb together, and not in turns
        for robot in KEPT:
            site.stop(robot)
        assert site.do(DESK, "swarm replay fleet/cf1/facts", "replay") == 0, site.told()
