"""The median and the longest tick of one robot, as thread CPU time, beside the median tick of ``swap``.

Each case runs in a new process, so that an import in a tick counts. The first tick counts too. Every robot decodes its
own frames, and reports its status in every tenth tick. As on a node, garbage is collected between ticks. The last
column has the longest collection, which covers the objects of all robots and of the simulator.

Cases: each shipped world by its name; ``obstacles``, 20,000 posts; ``signed``, 50 signing robots in range of each
other; ``furnished``, four explorers in a room; and, with ``--maps``, three rovers on each Nav2 map of that folder and
``explorers``, four in Willow Garage. A map's name with ``+block`` has walls that block the radio, and with ``+lost`` a
robot that fails. ``fleet`` has 50 delivering rovers.

Runs are deterministic, so ``--repeat`` removes the noise of a busy machine.

With a scanner, mapping a scan, a path search and a frontier search can fall into one tick, and each has its own budget.
An order that changes the behaviour constructs it within one tick, without a budget.
"""

from __future__ import annotations

import argparse
import cProfile
import gc
import multiprocessing
import pstats
import sys
import time
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
from _support import store
from experiments.large_fleets import depot
from start_up import world_of

from swarm_consensus import compiled
from swarm_consensus.errors import InputError
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Fault, Scenario
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.scenario.reading.find import find_world, load, worlds
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.utilities.arrays import Array

TARGET_MS = 15.0
REPORTED = 10  # ticks between status reports, as over ROS
JACKAL = {
    "kind": "rover",
    "like": "jackal",
    "localisation_m": [0.05, 0],
    "scanner": {"range_m": 10, "field_of_view_rad": 4.71, "beams": 540},
}


def post(x: float, y: float, radius: float) -> list[list[float]]:
    return [[x - radius, y], [x, y - radius], [x + radius, y], [x, y + radius]]


def obstacles() -> dict[str, Any]:
    """Three rovers cross a field of 200 by 100 posts, 3 m apart."""
    return {
        "bounds_m": [[-3, -3], [600, 300]],
        "obstacles": [{"polygon_m": post(3.0 * i, 3.0 * j, 0.3)} for i in range(200) for j in range(100)],
        "radio": {"range_m": 50},
        "robots": [{"name": f"r{k}", "vehicle": "rover", "position_m": [1.5, 1.5 + 3 * k]} for k in range(3)],
        "mission": {"behaviour": "go_to", "goals_m": {f"r{k}": [592.5, 286.5 + 3 * k] for k in range(3)}},
        "duration_s": 30,
    }


def signed() -> dict[str, Any]:
    """Fifty rovers gather, each in range of all others."""
    spawn = {"polygon_m": [[-7, -7], [7, -7], [7, 7], [-7, 7]], "spacing_m": 1.0}
    return {
        "bounds_m": [[-10, -10], [10, 10]],
        "radio": {"range_m": 30},
        "robots": [{"group": "r", "vehicle": "rover", "count": 50, "spawn": spawn}],
        "security": {"seal": "identity"},
        "duration_s": 5,
    }


def explorers(bounds: Any, walls: list[Any], x: float, y: float, duration: float) -> dict[str, Any]:
    """Four Jackals start in a row from (x, y), m, and know none of the walls."""
    return {
        "bounds_m": bounds,
        "obstacles": [{"polygon_m": wall, "known": False} for wall in walls],
        "vehicles": {"bot": JACKAL},
        "radio": {"range_m": 20, "loss": 0.1},
        "robots": [{"name": f"bot_{k}", "vehicle": "bot", "position_m": [x + 1.4 * k, y]} for k in range(4)],
        "mission": {"behaviour": "explore"},
        "duration_s": duration,
    }


def furnished() -> dict[str, Any]:
    places = [(i, j) for i in range(9) for j in range(7) if (i, j) not in {(4, 3), (3, 3)}]
    posts = [post(1.2 + 2.3 * i + 0.5 * (j % 2), 1.2 + 2.3 * j, 0.45) for i, j in places]
    return explorers([[0, 0], [22, 16.5]], posts, 7.7, 8.1, 30)


def willow_explorers(path: Path) -> dict[str, Any]:
    site = parse(imported(path, 0.1)[0], str(path))
    spawn = site.robots[0].spawn
    assert spawn is not None
    x, y = np.mean(spawn.polygon_m, axis=0).tolist()  # the middle of the widest room
    return explorers(site.bounds_m, [each.polygon_m for each in site.obstacles], x - 2.1, y, 300)


GENERATED = {"obstacles": obstacles, "signed": signed, "furnished": furnished, "fleet": lambda: depot(50, 0.1, 30.0)}
VARIANTS = "block", "lost"


def nav2_maps(folder: Path | None) -> dict[str, Path]:
    """Return the maps of a folder by the first word of their names, without keep-out masks."""
    paths = sorted(folder.glob("*.yaml")) if folder else []
    return {path.stem.partition("-")[0]: path for path in paths if "keepout" not in path.stem}


def scenario_of(case: str, maps: dict[str, Path]) -> Scenario:
    name, _, variant = case.partition("+")
    if name in maps and variant:
        site = scenario_of(name, maps)
        if variant == "block":
            return msgspec.structs.replace(site, radio=msgspec.structs.replace(site.radio, walls="block"))
        return msgspec.structs.replace(site, faults=[Fault(robot_names(site)[-1], crash_s=2.0)])
    if case in maps:
        try:
            return parse(world_of(maps[case]), case)
        except InputError:  # too narrow for three rovers far apart: run the world as it is imported
            return parse(imported(maps[case], 0.1)[0], case)
    if case in GENERATED or case == "explorers":
        content = willow_explorers(maps["willow"]) if case == "explorers" else GENERATED[case]()
        return parse_values({"file_version": 1, "name": case, **content})
    return load(find_world(case))


def tick_times(scenario: Scenario, profiled: tuple[int, int] | None = None) -> tuple[Array, float]:
    """Return each robot's CPU time in each tick, (ticks, n) ms, NaN without power, and the longest collection, ms.

    With `profiled`, a tick and a robot, print the profile of that tick and stop there.
    """
    engine = make_engine(Options(scenario), scenario)
    loop = TickLoop(engine)
    times = np.full((engine.last_tick, len(loop.agents)), np.nan)
    gc.collect()
    gc.freeze()
    collections: list[float] = []  # their starts and ends, s
    gc.callbacks.append(lambda *_: collections.append(time.thread_time()))
    while not engine.done:
        tick, outputs = engine.tick, []
        for robot, given in enumerate(loop.begin()):
            if given is None:
                outputs.append(None)
                continue
            agent, report = loop.agents[robot], tick % REPORTED == 0
            agent.parts.radio.inbox.shares = False
            if (tick, robot) == profiled:
                with cProfile.Profile(time.thread_time) as profile:
                    agent.tick(given, report=report)
                pstats.Stats(profile).sort_stats("cumulative").print_stats(40)
                return times, 0.0
            gc.disable()
            modules, began = len(sys.modules), time.thread_time()
            outputs.append(agent.tick(given, report=report))
            times[tick, robot] = 1e3 * (time.thread_time() - began)
            gc.enable()
            if len(sys.modules) > modules:
                print(f"tick {tick} of robot {robot} imports {list(sys.modules)[-1]}", flush=True)
        loop.finish(outputs)
    return times, 1e3 * float(np.diff(collections)[::2].max(initial=0.0))


def in_new_process(scenario: Scenario, profiled: tuple[int, int] | None = None) -> tuple[Array, float]:
    with multiprocessing.get_context("spawn").Pool(1) as pool:
        result = pool.apply(tick_times, (scenario, profiled))
        pool.close()
        pool.join()
    return result


def build() -> str:
    """Name the build that runs."""
    if not compiled.RUNS:
        return "source"
    return f"{len(Path(compiled.__file__).with_name(compiled.NOTE).read_text().splitlines())} compiled modules"


def main() -> None:
    """Print one row per case, and exit with status 1 if a tick exceeds the target."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", help="default: all; 'shipped' stands for all shipped worlds")
    parser.add_argument("--maps", type=Path, help="a folder of Nav2 maps, with Willow Garage as willow*.yaml")
    parser.add_argument("--duration", type=float, help="simulate at most this many seconds of each case")
    parser.add_argument("--repeat", type=int, default=1, help="if a tick is late: the least of this many runs")
    parser.add_argument("--profile", action="store_true", help="run again, and profile the longest tick")
    parser.add_argument("--after", type=int, default=0, metavar="TICK", help="ignore earlier ticks (0)")
    options = parser.parse_args()
    maps, shipped = nav2_maps(options.maps), [path.stem for path in worlds()]
    known = [*shipped, *GENERATED, *maps, *(["explorers"] if "willow" in maps else [])]
    known += [f"{name}+{variant}" for name in maps for variant in VARIANTS]
    cases = [case for name in options.cases or known for case in (shipped if name == "shipped" else [name])]
    if unknown := [case for case in cases if case not in known and not Path(case).is_file()]:
        parser.error(f"{unknown[0]} is neither a world file nor one of {', '.join(known)}")
    swap = np.nanmedian(in_new_process(msgspec.structs.replace(scenario_of("swap", {}), duration_s=10.0))[0])
    print(f"Build: {build()}. Median tick of swap: {swap:.2f} ms.")
    print("case | robots | s | median, ms | longest, ms | times swap | at tick | robot | late ticks | collection, ms")
    late, rows = 0, []
    for case in cases:
        scenario = scenario_of(case, maps)
        duration = min(scenario.duration_s, options.duration or scenario.duration_s)
        scenario = msgspec.structs.replace(scenario, duration_s=duration)
        times, collection = in_new_process(scenario)
        for _ in range(options.repeat - 1):
            if np.nanmax(times[options.after :]) > TARGET_MS:
                times = np.minimum(times, in_new_process(scenario)[0])
        times[: options.after] = np.nan
        tick, robot = map(int, np.unravel_index(np.nanargmax(times), times.shape))
        longest, over = times[tick, robot], int((times > TARGET_MS).sum())
        figures = f"{np.nanmedian(times):.2f} | {longest:.1f} | {longest / swap:.0f}"
        print(
            f"{case} | {times.shape[1]} | {duration:g} | {figures} | {tick} | {robot} | {over} | {collection:.0f}",
            flush=True,
        )
        late += over
        row = {"Case": case, "Run, s": f"{duration:g}", "Median, ms": f"{np.nanmedian(times):.1f}"}
        rows.append(row | {"Longest, ms": f"{longest:.1f}"})
        if options.profile:
            in_new_process(scenario, (tick, robot))
    store(*rows)
    raise SystemExit(late > 0)


if __name__ == "__main__":
    main()
