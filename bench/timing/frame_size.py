"""Mean bytes of the frames of signed Jackals with a log, while they move, by fleet size and content.

The robots drive side by side, 5 m apart: in a row with a radio range of 80 m, or in a square with one of 15 m. The
first 6 s hold the start-up and the formation of the log, and have their own column.

No packets are lost. Authentication takes 81 bytes of each frame. Only the fleets of 100 span several hops. Real nodes
add a few bytes for their larger tick numbers, and ``starts: anywhere`` adds the note ``members``.
"""

from __future__ import annotations

import argparse
import math
from collections import Counter
from typing import Any

from _support import store
from msgspec.structs import replace
from rich.console import Console
from rich.table import Table

import swarm_consensus as sc
from swarm_consensus.network.frame import COMPACT, Note, decode, encode, message_in
from swarm_consensus.network.seal import inside

PARTS = ("seal", "beacon", "trails", "claims", "wants", "echo", "mesh", "other")
SETTLED, COUNTED = 120, 120  # ticks


def world(count: int, layout: str, loss: float) -> dict[str, Any]:
    rows = count if layout == "row" else math.ceil(math.sqrt(count))
    starts = {f"r{robot}": [5.0 * (robot // rows), 5.0 * (robot % rows)] for robot in range(count)}
    return {
        "file_version": 1,
        "name": "frame_size",
        "bounds_m": [[-20, -20], [150, 5 * rows + 20]],
        "radio": {"range_m": 80 if layout == "row" else 15, "loss": loss},
        "security": {"seal": "identity"},
        "agreement": {"voters": list(starts)[:: max(count // 5, 1)][: 5 if count > 4 else 3]},
        "robots": [{"name": name, "vehicle": "jackal", "position_m": start} for name, start in starts.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [x + 70.3, y + 7.7] for name, (x, y) in starts.items()}},
        "duration_s": 13,
    }


def parts_of(packet: bytes) -> Counter[str]:
    """Return the bytes of a packet by content."""
    frame = decode(inside(packet))
    beacon = len(encode(replace(frame, messages=()), COMPACT))
    parts = Counter(seal=len(packet) - len(inside(packet)), beacon=beacon)
    for raw in frame.messages:
        message = message_in(raw)
        name = message.topic if isinstance(message, Note) else str(message and message.__struct_config__.tag)
        parts[name if name in PARTS else "other"] += len(encode(replace(frame, messages=(raw,)), COMPACT)) - beacon
    return parts


def main() -> None:
    """Run the benchmark and print its results."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--robots", type=int, nargs="+", default=[4, 12, 100])
    parser.add_argument("--layouts", nargs="+", choices=["row", "square"], default=["row", "square"])
    parser.add_argument("--loss", type=float, default=0.0)
    options = parser.parse_args()
    table = Table("layout", "robots", "start-up", "mean", *PARTS, title="Bytes per frame; target 200", box=None)
    rows = []
    for layout in options.layouts:
        for count in options.robots:
            engine = sc.Simulation(world(count, layout, options.loss))._loop
            ticks = [[output.frame for output in engine.step()] for _ in range(SETTLED + COUNTED)]
            packets = [packet for tick in ticks[SETTLED:] for packet in tick]
            total = sum(map(parts_of, packets), Counter[str]())
            means = [sum(map(len, packets)), *[total[part] for part in PARTS]]
            start = sum(len(packet) for tick in ticks[:SETTLED] for packet in tick) / (SETTLED * count)
            table.add_row(layout, str(count), f"{start:.0f}", *[f"{size / len(packets):.0f}" for size in means])
            sizes = {"First 6 s, bytes": f"{start:.0f}", "Then, bytes": f"{means[0] / len(packets):.0f}"}
            rows.append({"Layout": layout, "Robots": count} | sizes)
    Console(width=120).print(table)
    store(*rows)


if __name__ == "__main__":
    main()
