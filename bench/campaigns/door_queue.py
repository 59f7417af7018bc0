"""Eight robots that shuttle through one door in both directions.

``python bench/campaigns/door_queue.py [RUNS] [--first SEED]`` runs 3 seeds of 400 s by default. The door is 1.4 m wide
and opens in 3 s. The robots are Jackals at 0.85 m/s and 10 Hz, with 10 % loss and kinematic physics. A wait is the time
from a robot's first ``waiting`` for the door until its centre has passed, or the run has ended.
"""

from __future__ import annotations

import numpy as np
from _seeds import chosen_seeds
from _support import store
from two_halls import halls, judged, opening

from swarm_consensus import Simulation

DURATION_S = 400.0


def shuttle(seed: int) -> tuple[int, float]:
    """Return the number of passages and the longest wait, s."""
    starts = [[x, y] for x in (-7.0, 7.0) for y in (-3.9, -1.3, 1.3, 3.9)]
    routes = {f"r{index}": [[-x, y], [x, y]] for index, (x, y) in enumerate(starts)}
    mission = {"behaviour": "go_to", "routes_m": routes, "repeat": True}
    world = halls(starts, [], (0.0,), zones=[opening("door", 0.0, door=True)], mission=mission)
    sim = Simulation(world, seed=seed, duration=DURATION_S)
    sides, since, passages, longest = np.sign(sim.state.positions[:, 0]), np.full(len(starts), np.inf), 0, 0.0
    while not sim.done:
        state = sim.step()
        waits = [status.detail == "zone door" for status in state.status]
        since[waits] = since[waits].clip(max=state.time)
        longest = max(longest, state.time - since.min())
        has_passed = state.positions[:, 0] * sides < -0.1
        sides[has_passed] *= -1.0
        since[has_passed] = np.inf
        passages += int(has_passed.sum())
    judged(sim)
    return passages, float(longest)


def main() -> None:
    """Run the seeds."""
    passages, waits = zip(*map(shuttle, chosen_seeds(__doc__, 3)), strict=True)
    interval = round(DURATION_S * len(passages) / sum(passages), 1)
    row = {"Runs": len(passages), "Time per passage, s": interval, "Longest wait, s": round(max(waits))}
    print(row)
    store(row)


if __name__ == "__main__":
    main()
