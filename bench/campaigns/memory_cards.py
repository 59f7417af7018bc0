"""Whether ``swarm geotag`` gives any image a wrong position, how many it leaves out, and how its CPU time grows.

``python bench/campaigns/memory_cards.py 1000`` generates cards with misfires, test shots, missing files, other flights
and drifting clocks; ``--first`` selects other seeds. Every 20th card is written as JPEG files and passed to the
command. No image may get a wrong position, and at most 5 % may be left without one. Ten times the images may cost at
most 12 times the CPU, both as ten times the flights and as one flight of ten times the length.
"""

from __future__ import annotations

import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from _seeds import chosen_seeds
from _support import store
from experiments.memory_cards import Card, Outcome, matched, outcome, run_command, sized, write
from joblib import Parallel, delayed

LEFT_OUT, GROWTH = 0.05, 12.0  # the targets
SMALL, LARGE, REPEATS = 300, 3000, 5


def cpu(work: Callable[[], object]) -> float:
    start = time.process_time()
    work()
    return time.process_time() - start


def costs(card: Card) -> tuple[float, float]:
    """Return the least CPU time of the command, without the start of Python, and of the matching alone; s."""
    with tempfile.TemporaryDirectory() as scratch:
        write(card, folder := Path(scratch))
        spent = []
        for _ in range(REPEATS):
            spent.append(cpu(partial(run_command, folder)))
            shutil.rmtree(folder / "images")
    return min(spent), min(cpu(partial(matched, card)) for _ in range(REPEATS))


def share(outcomes: list[Outcome]) -> float:
    return sum(each.unplaced for each in outcomes) / max(sum(each.own for each in outcomes), 1)


def main() -> int:
    """Match the cards and time the command; return 1 if a figure misses its target."""
    seeds, outcomes = chosen_seeds(__doc__, 1000), []
    for seed, found in zip(seeds, Parallel(-1, return_as="generator")(map(delayed(outcome), seeds)), strict=True):
        outcomes.append(found)
        if found.wrong:
            print(f"seed {seed}: {found}", flush=True)
    wrong = sum(each.wrong for each in outcomes)
    figures: dict[str, object] = {
        "Cards": len(outcomes),
        "Images of pictures": sum(each.own for each in outcomes),
        "Images with a wrong position": wrong,
        "Left without a position": f"{share(outcomes):.1%}",
        "Of fields": f"{share([each for each in outcomes if each.kind == 'field']):.1%}",
        "Of corridors": f"{share([each for each in outcomes if each.kind == 'corridor']):.1%}",
    }
    small, growths = costs(sized(SMALL, SMALL)), []
    for name, per_flight in (("ten flights", SMALL), ("one flight", LARGE)):
        large = costs(sized(LARGE, per_flight))
        growths.append(large[0] / small[0])
        figures[f"Command, {LARGE:,} images of {name}"] = f"{large[0]:.2f} s, {growths[-1]:.1f} times {SMALL} images"
        figures[f"Its matching, {name}"] = f"{large[1]:.2f} s, {large[1] / small[1]:.1f} times"
    for name, value in figures.items():
        print(f"{name}: {value}")
    store(*({"Figure": name, "Value": value} for name, value in figures.items()))
    return int(wrong > 0 or share(outcomes) > LEFT_OUT or max(growths) > GROWTH)


if __name__ == "__main__":
    sys.exit(main())
