"""The law of the tutorial "Reproduce a paper" runs unchanged from fleet folders, on real nodes that emulate a radio."""

from __future__ import annotations

import math
import re
from pathlib import Path

import numpy as np
import pytest
import yaml
from dds.lab_site import lab_site
from dds.machines import DESK, ON_BOARD, ROOT

from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.network.frame import decode
from swarm_consensus.network.kinds import ORDER
from swarm_consensus.network.seal import inside

PAGE = (ROOT / "docs" / "tutorials" / "paper.md").read_text(encoding="utf-8")
RANGE_M, SCALE = 6.0, 2.5  # with a formation this much larger, only neighbours on the ring are in range


def block(start: str) -> str:
    (found,) = (text for text in re.findall(r"^```\w*\n(.*?)^```$", PAGE, re.M | re.S) if text.startswith(start))
    return str(found)


def sent_and_received(folder: Path) -> tuple[dict[int, np.ndarray], set[tuple[int, int]]]:
    """Return a robot's positions in its frames by tick, and the sender and tick of each frame that its agent got."""
    ((session,), _) = read_sessions(folder)
    sent, received = {}, set()
    for tick in session.ticks():
        frames = [decode(inside(packet)) for packet in tick.input.frames if not packet.startswith(ORDER)]
        received |= {(frame.sender, frame.tick) for frame in frames}
        if tick.frame:
            frame = decode(inside(tick.frame))
            sent[frame.tick] = np.array(frame.position)
    return sent, received


@pytest.mark.release
@pytest.mark.parametrize("link", ["dds", "udp"])
def test_the_tutorials_law_forms_its_shape_and_the_records_replay(link: str, tmp_path: Path) -> None:
    world = yaml.safe_load(block("# agree.yaml"))
    world["radio"] |= {"range_m": RANGE_M, "emulate": True}
    slots = world["mission"]["slots_m"] = (SCALE * np.array(world["mission"]["slots_m"])).tolist()
    starts = {each["name"]: each["position_m"] for each in world["robots"]}
    desk = tmp_path / DESK
    with lab_site(tmp_path) as site:
        (desk / "paper").mkdir()
        (desk / "paper/agree.py").write_text(block("# agree.py"))
        (desk / "paper/agree.yaml").write_text(yaml.safe_dump(world))
        make = f"swarm fleet make paper/agree.yaml link:={link} && rm -r paper && swarm fleet check"
        assert site.do(DESK, make, "make") == 0, site.told()
        site.start_vehicles("ideal", starts, ON_BOARD)
        for robot in starts:
            site.start(DESK, f"exec sh fleet/{robot}/start", robot)
        said = site.until_passes("cd fleet/ground-station; swarm preflight world.yaml", "preflight")
        assert "(range 6 m, loss 20 %)" in said
        assert site.do(DESK, "swarm command arm", "arm") == 0, site.told()
        site.until(lambda: np.ptp(site.positions()[-1, :, :2] - slots, axis=0).max() < 0.1)
        assert site.least_distance() > 1.0
        for robot in starts:
            site.stop(robot)
        assert site.do(DESK, "swarm replay fleet/a/facts --allow agree", "replay") == 0, site.told()

    records = [sent_and_received(desk / "fleet" / robot / "facts") for robot in starts]
    near, far = [], []  # for each frame and receiver, whether it has arrived
    for receiver, (own, received) in enumerate(records):
        for sender, (sent, _) in enumerate(records):
            for tick in sorted(sent.keys() & own.keys())[20:-20] if sender != receiver else ():
                beyond = np.linalg.norm(sent[tick] - own[tick]) - RANGE_M
                if abs(beyond) > 0.2:  # the receiver judges by a frame that may be some ticks older or newer
                    (far if beyond > 0.0 else near).append((sender, tick) in received)
    assert far
    assert not any(far)
    assert np.mean(near) == pytest.approx(0.8, abs=5.0 * math.sqrt(0.8 * 0.2 / len(near)))
