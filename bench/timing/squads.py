"""Squads over the radio: commit throughput of one log and of several, compared with a model, and the barrier's cost.

Forty robots are stationary as in `mesh`, and all saturate their logs. The model is Amdahl's law for logs: S(k) = k
c(n/k) / c(n) * P / (P + T). Here c(m) is the throughput of one log of m robots on a private radio channel, found by
measuring each squad alone; P is the barrier period, and T the pause at a barrier. Squads do not pause, so T is 0. In
the variant with a pause, no robot writes from its squad's barrier mark until it adopts the new global state.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from dataclasses import replace
from pathlib import Path

import _support  # noqa: F401
import msgspec
import numpy as np
from experiments.campaign import carried_on, options
from experiments.records import Tally, fingerprint, read
from joblib import delayed
from log_load import FAR, SETTINGS
from matplotlib.axes import Axes
from mesh import RATE, in_range, square
from rich.console import Console
from rich.table import Table
from simulator.planted import PLANTED, planted
from simulator.squads import COARSE, play
from simulator.squads import __file__ as played

import swarm_consensus
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.evaluation.drawing import svg
from swarm_consensus.evaluation.plots import BLUE, RED
from swarm_consensus.network.frame import MTU, Parcels
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.squads.configuration import LEAST, form_squads
from swarm_consensus.systems.squads.global_state import SquadConfig, SquadLogConfig
from swarm_consensus.systems.squads.logs import log_config
from swarm_consensus.systems.squads.member import SquadMember
from swarm_consensus.utilities.arrays import Array

BEACON = 300  # bytes per frame that the mesh cannot use
BARRIER_S = 10  # s, P
PICTURE = Path("runs") / "squads.svg"
OFTEN = 4  # ticks between a robot's writes, once the last is committed; saturates any log
START_S = 12  # s, warm-up until the logs have started and the squads have synchronised
BATCH = 20  # clusters per recorded batch
_decoder = msgspec.msgpack.Decoder(Parcels)


class Field:
    """Stationary robots, each with its own mesh, that write to their squads' logs.

    `place` is their positions, (n, 2), in radio ranges, and `size` the number of robots per squad. With `pauses`, no
    robot writes while a barrier is open. `settings` applies to all logs.
    """

    def __init__(self, place: Array, size: int, pauses: bool = False, settings: Settings = SETTINGS) -> None:
        count = len(place)
        self.hears, self.pauses, self.tick = in_range(place), pauses, 1000
        squads = form_squads(place, np.asarray(self.hears, dtype=bool), size)
        delegates = frozenset([robot for squad in squads for robot in squad[: 2 if len(squad) > 4 else 1]])
        log = SquadLogConfig((), settings, MeshSettings(), OFTEN, replace=4 * settings.election_ticks)
        self.config = SquadConfig(squads, delegates, log, BARRIER_S * RATE, wait=3 * RATE)
        self.meshes = [Mesh(robot, count, log.mesh, RATE) for robot in range(count)]
        self.robots = [self._robot(robot) for robot in range(count)]
        self.air = [b""] * count
        self.waited = 0  # total ticks that robots spent paused
        self.settled: set[bytes] = set()
        self._seen = [0] * len(squads)

    def _robot(self, robot: int) -> SquadMember:
        squad = self.config.first_state().squads[robot]
        disk = MemoryStorage(log_config(self.config, squad).config(0), NUMBERED + robot)
        return SquadMember(robot, self.config, RATE, self.meshes[robot], disk, MemoryDisk())

    def step(self) -> None:
        self.tick += 1
        heard, self.air = self.air, [b""] * len(self.robots)
        for i, (robot, mesh) in enumerate(zip(self.robots, self.meshes, strict=True)):
            mesh.begin(self.tick)
            robot.begin(self.tick)
            for j in np.flatnonzero(self.hears[:, i]).tolist():
                mesh.meet(j)
                if heard[j]:
                    for origin, payload in mesh.unpack(j, _decoder.decode(heard[j])):
                        robot.take_in(origin, payload)
            holds = self.pauses and robot.log.ledger.summary.number > robot.state.number
            self.waited += holds
            robot.log._config = replace(robot.log._config, report=0 if holds else OFTEN)
            robot.act()
            self.air[i] = b"".join(map(bytes, mesh.take(MTU - BEACON)))
        for number, squad in enumerate(self.config.squads):
            log = self.robots[squad[-1]].log.state.log
            known = max(self._seen[number], log.base)
            self.settled |= {entry.data for entry in log.between(known + 1, log.commit) if entry.data}
            self._seen[number] = log.commit


def alone(place: Array, squads: int, seconds: int) -> float:
    """Return the total commits per second of all squads, each measured alone."""
    groups = Field(place, len(place) // squads).config.squads
    return sum([rate(place[list(group)], 1, seconds)[0] for group in groups])


def rate(
    place: Array, squads: int, seconds: int, pauses: bool = False, settings: Settings = SETTINGS
) -> tuple[float, float, float]:
    """Return commits per second, bytes/s per robot, and seconds of pause per barrier."""
    field = Field(place, len(place) // squads, pauses, settings)
    for _ in range(START_S * RATE):
        field.step()
    before, sent, field.waited = len(field.settled), sum(mesh.sent for mesh in field.meshes), 0
    for _ in range(seconds * RATE):
        field.step()
    bytes_s = (sum(mesh.sent for mesh in field.meshes) - sent) / seconds / len(place)
    pause = field.waited / RATE / len(place) / (seconds / BARRIER_S)
    return (len(field.settled) - before) / seconds, bytes_s, pause


def code() -> str:
    """Return a fingerprint of the squad and simulator code."""
    ours = Path(swarm_consensus.__file__).parent
    folders = [ours / "agreement", ours / "systems" / "squads", ours / "systems" / "shared_log"]
    return fingerprint([*sorted(path for folder in folders for path in folder.rglob("*.py")), Path(played)])


def batch(name: str, first: int, last: int) -> Tally:
    """Run minimal clusters with the seeds in [first, last) under packet loss, partitions and crashes."""
    began, counts, violations = time.process_time(), Counter[str](), list[str]()
    for seed in range(first, last):
        found = play(seed, pace=COARSE, barriers=14, most=4).found
        violations += [f"seed {seed}: {what}" for what in found.broken[:1]]
        counts["turns with docks"] += found.turns
        counts["of them with another squad's"] += found.abroad
        counts["jobs"] += found.effects
        counts["changes of squad"] += found.changes
        counts["global states"] += len(found.states) - 1
        counts["changes that concern all"] += len(found.changes_of_all)
    return Tally(name, first, last, time.process_time() - began, dict(counts), violations)


def check(chosen: argparse.Namespace) -> int:
    """Run the clusters that are not yet recorded, print the totals and return the number of violations."""
    name, wanted = code(), chosen.clusters
    done = [each for each in read(chosen.record, Tally) if each.code == name and each.last <= wanted]
    firsts = (first for first in range(0, wanted, BATCH) if first not in {tally.first for tally in done})
    jobs = (delayed(batch)(name, first, min(first + BATCH, wanted)) for first in firsts)
    tallies = [*done, *carried_on(jobs, chosen)]
    violations = [each for tally in tallies for each in tally.violations]
    ran, total = sum(tally.last - tally.first for tally in tallies), Counter[str]()
    table = Table("what", "number", title=f"{ran:,} of {wanted:,} clusters")
    for tally in tallies:
        total.update(tally.counts)
    for what, number in total.items():
        table.add_row(what, f"{number:,}")
    table.add_row("violations", str(len(violations)))
    table.add_row("minutes of one core", f"{sum(tally.seconds for tally in tallies) / 60:.1f}")
    Console().print(table, *violations[:20], sep="\n")
    return len(violations)


def show_planted(most: int) -> int:
    """Print the first of `most` seeds that detects each mutant, and return the number of undetected mutants."""
    missed = 0
    for bug in PLANTED:
        with planted(bug) as kind:
            clusters = ((seed, play(seed, kind, COARSE, barriers=14, most=4).found.broken) for seed in range(most))
            found = next(((seed, broken[0]) for seed, broken in clusters if broken), None)
        missed += found is None
        print(
            f"{bug}: " + (f"none of {most} found it" if found is None else f"seed {found[0]}: {found[1]}"), flush=True
        )
    return missed


def main() -> None:
    """Run the benchmark and print its results."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seconds", nargs="?", type=int, default=20, help="of each measurement, simulated (20)")
    parser.add_argument("--robots", type=int, default=40, help="in all (40)")
    parser.add_argument("--clusters", type=int, default=0, metavar="N", help="instead: check N simulated clusters")
    parser.add_argument("--planted", type=int, default=0, metavar="N", help="instead: plant bugs, N clusters for each")
    options(parser, jobs=1)
    chosen = parser.parse_args()
    if chosen.clusters:
        sys.exit(bool(check(chosen)))
    if chosen.planted:
        sys.exit(bool(show_planted(chosen.planted)))
    if chosen.seconds < 1 or chosen.robots < 8:
        parser.error("takes at least 1 second and 8 robots")
    count = chosen.robots
    table = Table("squads", "robots in each", "settled/s", "model", "with a pause", "model", "bytes/s a robot")
    place, found = square(count, np.random.default_rng(0)), []
    for squads in (1, 2, 4, 8):
        if count // squads < LEAST:
            break
        settled, sent, _ = rate(place, squads, chosen.seconds)
        paused, _, pause = rate(place, squads, chosen.seconds, pauses=True)
        model = alone(place, squads, chosen.seconds) if squads > 1 else settled
        found.append((squads, settled, model, paused, model * BARRIER_S / (BARRIER_S + pause)))
        figures = f"{settled:.1f} ({settled / found[0][1]:.1f}x)", *(f"{each:.1f}" for each in found[-1][2:])
        table.add_row(f"{squads}", f"{count // squads}", *figures, f"{sent:.0f}")
    settled, sent, _ = rate(place, 1, chosen.seconds, settings=FAR)
    table.add_row("1, longer times", f"{count}", f"{settled:.1f}", "", "", "", f"{sent:.0f}")
    Console(width=110).print(table)
    draw(np.array(found).T)


def draw(found: Array) -> None:
    """Plot throughput against the number of squads, measured and modelled, with and without a pause."""
    squads, settled, model, paused, slower = found

    def plot(axes: Axes) -> None:
        axes.plot(squads, model, "--", color=BLUE, label="model")
        axes.plot(squads, settled, "o", color=BLUE, label="measured")
        axes.plot(squads, slower, "--", color=RED, label="model, all pause at barriers")
        axes.plot(squads, paused, "s", color=RED, label="measured")
        axes.set(xlabel="squads", ylabel="commands committed per second", ylim=(0.0, None), xmargin=0.03)

    picture = svg(plot, 5.8, 3.1)
    head, _, rest = picture.partition(">")
    PICTURE.parent.mkdir(exist_ok=True)
    PICTURE.write_text(f'{head}><rect width="100%" height="100%" rx="8" fill="#f5f7fa"/>{rest}\n', encoding="utf-8")


if __name__ == "__main__":
    main()
