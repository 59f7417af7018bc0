"""For large swarms, tracking one eigenvalue from graph to graph matches a full eigendecomposition."""

from __future__ import annotations

import numpy as np

from swarm_consensus.evaluation.radio_graph import spectra
from swarm_consensus.graph import components, laplacian, proximity


def test_a_network_that_falls_apart_and_joins_again_is_measured_as_each_graph_alone() -> None:
    rng = np.random.default_rng(0)
    robots = np.flatnonzero(np.arange(82) % 40)
    position = rng.uniform(-6.0, 6.0, (82, 2))
    apart = np.concatenate([np.linspace(0.0, 5.0, 30), np.zeros(2), np.linspace(5.0, 0.0, 10)])  # also at once
    side = np.sign(position[:, :1]) * [1.0, 0.0]
    adjacency = proximity([position + each * side for each in apart], 3.0)
    graph, first, second = np.nonzero(np.triu(adjacency))
    there = np.isin(first, robots) & np.isin(second, robots)
    lambda2, parts = spectra(len(apart), graph[there], np.stack((first, second))[:, there], robots)
    alone = adjacency[:, robots][:, :, robots]
    values = np.linalg.eigvalsh(laplacian(alone))[:, 1]
    np.testing.assert_allclose(lambda2, values, atol=1e-9)
    assert parts.tolist() == [components(each).max() + 1 for each in alone]
    assert {1, 2} <= {*parts.tolist()}
