"""Four drones survey a field that is four radio ranges long, out of range of each other.

``python bench/campaigns/long_survey.py [CASE ...] [--seed N]`` flies variants of the world ``long_survey`` on simulated
autopilots, until all have landed. Exit status 1 if a verdict fails.

The drones are ``copter_450``, and the field is 120 m by 60 m with a swath of 8 m. The radio reaches 30 m and loses 10 %
of the packets. Times are simulated, from power-on. The lanes run `along` the field, with an ``apart_s`` of 180, or
`across` it, with 300. In `battery` they run along it, and one battery drops to 30 % at 50 s.

With lanes along the field the drones fly abreast, and so stay in range of each other. With lanes across, an ``apart_s``
of 180 leaves only seconds of work per round on the farthest lane.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path
from typing import Any

import yaml
from _support import store
from experiments.task_runs import unrecorded

WORLD = Path(__file__).parents[2] / "worlds" / "long_survey.yaml"
CASES = ("along", "across", "battery")
DOWN = ("landed", "preflight")  # the second after a landing with a low battery
TAKE_OFF_S, LONGEST_S = 20.0, 900.0


def variant(case: str) -> dict[str, Any]:
    world: dict[str, Any] = yaml.safe_load(WORLD.read_text()) | {"duration_s": LONGEST_S}
    survey = world["tasks"][0]["survey"]
    if case == "across":
        survey["angle_rad"], world["control"]["apart_s"] = 1.5708, 300
    elif case == "battery":
        world["sortie"]["faults"] = [{"robot": "drone_2", "kind": "low_battery", "at_s": 50, "charge": 0.3}]
    return world


def main() -> None:
    """Fly the cases, and print a table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", default=CASES, help=f"any of {', '.join(CASES)} (all)")
    parser.add_argument("--seed", type=int, default=0, help="of the radio's losses and the sensors' noise (0)")
    chosen, failures, rows = parser.parse_args(), 0, []
    if unknown := set(chosen.cases) - set(CASES):
        parser.error(f"there is no case {min(unknown)!r}; choose from {', '.join(CASES)}")
    print("case | done, s | all landed, s | covered, % | flown twice, % | longest out of contact, s | verdict")
    for case in chosen.cases:
        sim = unrecorded(variant(case), chosen.seed)
        while not sim.done:
            state = sim.step()
            if state.time > TAKE_OFF_S and all(each.state.value in DOWN for each in state.status if each):
                break
        verdict = sim.verdict()
        found, failed = verdict.metrics, [f"{each.name} {each.value}" for each in verdict.expectations if not each.held]
        failures += bool(failed)
        row = {
            "Case": case,
            "Done, s": f"{found['makespan_s']:.0f}",
            "Landed, s": f"{sim.state.time:.0f}",
            "Covered, %": f"{100 * found['covered_share']:.1f}",
            "Twice, %": f"{100 * found['repeated_share']:.1f}",
            "Out of contact, s": f"{found['out_of_contact_max_s']:.0f}",
        }
        print(*row.values(), ", ".join(failed) or "held", sep=" | ", flush=True)
        rows.append(row | ({"Failed": ", ".join(failed)} if failed else {}))
    store(*rows)
    sys.exit(bool(failures))


if __name__ == "__main__":
    main()
