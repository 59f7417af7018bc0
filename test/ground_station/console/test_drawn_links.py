"""The map in the browser draws the same links as the report's map of paths."""

from __future__ import annotations

import json
from itertools import combinations
from typing import Any

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from ground_station.console.browser import CHROMIUM, Browser

from swarm_consensus.evaluation.plots import legible_links
from swarm_consensus.evaluation.replay import own_part

pytestmark = [pytest.mark.release, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]


def test_the_browser_thins_many_links_as_the_report_does(in_browser: Any) -> None:
    points = np.random.default_rng(0).uniform(0.0, 10.0, (50, 2))
    links = [(a, b) for a, b in combinations(range(50), 2) if np.linalg.norm(points[a] - points[b]) < 6.0]
    moment = json.dumps({"robots": [*points.tolist(), None], "links": [*links, (0, 50)]})  # the last has no position
    script = f"""(() => {{
      {own_part("scene.js")}
      const lines = [];
      drawNetwork({{ colours: {{}}, line: (ends) => lines.push(ends) }}, {moment}, []);
      return lines;
    }})()"""

    @in_browser
    async def _(browser: Browser) -> None:
        drawn = await browser.value(script)
        assert drawn == points[np.array(legible_links(points, links))].tolist()
        assert len(drawn) < 3 * len(points) < len(links)  # a Gabriel graph is planar
