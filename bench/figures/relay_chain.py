"""Draws docs/images/relay_chain.png: the world relay_chain when its team has spread farthest from the base."""

from __future__ import annotations

import io
from pathlib import Path

import numpy as np
from PIL import Image

from swarm_consensus import Simulation
from swarm_consensus.evaluation.drawing import figure_of
from swarm_consensus.evaluation.explorer_account import who_saw_what
from swarm_consensus.evaluation.plots import BLACK, PALETTE, segments

TARGET = Path(__file__).resolve().parents[2] / "docs" / "images" / "relay_chain.png"
SEEN = 0.95  # share of the floor at which the picture is taken
COLOURS = 128


def main() -> None:
    """Run the world, and write the picture."""
    with Simulation("relay_chain") as simulation:
        state = simulation.step()
        while simulation.verdict().metrics["explored_share"] < SEEN:
            state = simulation.step()
        series, scenario = simulation.series(), simulation.scenario
    names, places = series["names"].tolist(), state.positions[:, :2]
    links = [(robot, names.index(other)) for robot, status in enumerate(state.status) for other in status.held]

    def draw(axes) -> None:
        who_saw_what(scenario, series, axes)
        axes.plot(*segments(places, links).T, color=BLACK, linewidth=1.2, linestyle="--", label="maintained link")
        axes.scatter(*places.T, c=np.array(PALETTE)[: len(names)], edgecolors=BLACK, s=70, zorder=3)
        axes.plot([], [], " ", label=f"at {state.time:.0f} s")

    image = io.BytesIO()
    with figure_of(draw, 8.4, 4.2) as figure:
        figure.savefig(image, format="png", dpi=110, bbox_inches="tight")
    Image.open(image).convert("RGB").quantize(COLOURS).save(TARGET, optimize=True)


if __name__ == "__main__":
    main()
