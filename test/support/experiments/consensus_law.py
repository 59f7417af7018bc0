"""The shipped consensus law from random connected starts, with and without its barrier potential and the shield.

See ``bench/campaigns/consensus.py``.
"""

from __future__ import annotations

import math
import re
from pathlib import Path

import numpy as np
import yaml

from experiments import baselines
from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.sweep import judged_run

COUNT = 12
RANGE_M = 4.0
NEAREST_M = 1.2  # between two starts
FARTHEST_M = 3.0  # from a start to the one that it is joined to; a link may be 3.5 m long
GOAL_M = 12.0  # from the centroid of the starts
GATHERED_M = 3.5  # a hexagonal cluster of 12 is about 2.7 m across, and the informed robot may be at its rim
TOWED = {"gain": 0.5, "feedforward": 0}  # the links alone move the followers
# the options of the law, and the agent
CONTROLLERS = {
    "attraction": (TOWED | {"barrier": 0}, baselines.deaf),
    "attraction and barrier": (TOWED, baselines.deaf),
    "both and the shield": (TOWED, Agent),
}


# for the five robots of the tutorial; neither half of the switching graph is connected
GRAPHS = {
    "ring": "ring",
    "star": "star",
    "directed ring": {"edges": "ring", "directed": True},
    "switching": {
        "switch_s": 1,
        "graphs": [{"edges": [["a", "b"], ["c", "d"]]}, {"edges": [["b", "c"], ["d", "e"], ["e", "a"]]}],
    },
}


def saved_tutorial(folder):
    """Save the law of docs/tutorials/paper.md in a folder, and return its world."""
    page = (Path(__file__).parents[3] / "docs/tutorials/paper.md").read_text(encoding="utf-8")
    files = dict(re.findall(r"^```\w+\n# (\S+)\n(.*?)^```", page, re.M | re.S))
    (folder / "agree.py").write_text(files["agree.py"], encoding="utf-8")
    return yaml.safe_load(files["agree.yaml"])


def random_start(rng):
    """Grow a random tree of positions, (n, 2) m, about the origin. Most such starts are sparse, and some are chains."""
    points = [np.zeros(2)]
    while len(points) < COUNT:
        angle = rng.uniform(0.0, math.tau)
        step = rng.uniform(NEAREST_M, FARTHEST_M) * np.array([math.cos(angle), math.sin(angle)])
        point = points[rng.integers(len(points))] + step
        if min(math.dist(point, other) for other in points) >= NEAREST_M:
            points.append(point)
    return np.array(points) - np.mean(points, axis=0)


def world(seed, options=None, loss=0.2, delay=0.0, duration=90.0, vehicle="multirotor"):
    """Return a world in which one random robot knows a goal in a random direction."""
    rng = np.random.default_rng(seed)
    starts, angle = random_start(rng).tolist(), rng.uniform(0.0, math.tau)
    altitude = [1.0] if vehicle == "multirotor" else []
    return {
        "file_version": 1,
        "name": "consensus",
        "bounds_m": [[-30, -30], [30, 30]],
        "radio": {"range_m": RANGE_M, "loss": loss, "delay_s": delay},
        "robots": [{"name": f"r{i}", "vehicle": vehicle, "position_m": at + altitude} for i, at in enumerate(starts)],
        "mission": {
            "behaviour": "consensus",
            "options": options or {},
            "goal_m": [GOAL_M * math.cos(angle), GOAL_M * math.sin(angle)],
            "informed": [f"r{rng.integers(COUNT)}"],
        },
        "expect": {"connected": True, "contacts": 0, "arrived_within_m": GATHERED_M},
        "duration_s": duration,
    }


def failed(values, seed, physics="kinematic", make_agent=Agent):
    """Run a world, and return the names of the expectations that fail, with those of broken assumptions."""
    verdict = judged_run(parse_values(values), seed, physics, make_agent)
    missed = {each.name for each in verdict.expectations if not each.held}
    return missed | {breach.assumption for breach in verdict.breaches}


def compared(controller, seed, loss, delay, duration):
    """Run one of the `CONTROLLERS` without assistance, and return what `failed`."""
    options, make_agent = CONTROLLERS[controller]
    values = world(seed, options, loss, delay, duration)
    values["mission"]["assist"] = False
    return failed(values, seed, make_agent=make_agent)
