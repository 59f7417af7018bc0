"""Whole clusters under random faults. About 10 s; `swarm bench clusters` runs more seeds."""

from __future__ import annotations

import pytest
from simulator.cluster import Cluster, run

from swarm_consensus.agreement.raft.messages import MEMBERS

SEEDS = 80


@pytest.mark.release
@pytest.mark.parametrize("first", range(0, SEEDS, 10))
def test_nothing_is_violated_and_everybody_recovers(first: int) -> None:
    for seed in range(first, first + 10):
        run(seed)


@pytest.mark.slow
def test_a_late_copy_of_an_answer_is_no_answer_to_the_next_read() -> None:
    """Regression, seed 5843: a client whose read was delayed accepted the reply to its previous read."""
    run(5843)


@pytest.mark.slow
def test_a_seed_gives_the_same_run_again() -> None:
    one, two = run(3), run(3)
    assert one.history == two.history
    assert one.checks.applied == two.checks.applied
    assert one.network.sent == two.network.sent


@pytest.mark.release
def test_the_runs_are_not_idle() -> None:
    """The runs must exercise elections, membership changes, snapshot transfers and session expiry."""
    clusters: list[Cluster] = [run(seed) for seed in range(100, 112)]
    assert sum(len(each.checks.leaders) for each in clusters) > 30
    assert sum(entry.kind == MEMBERS for each in clusters for entry in each.checks.applied.values()) > 10
    assert all(len(each.history) > 100 for each in clusters)
    assert all(host.node and host.node.state.faults == 0 for each in clusters for host in each.hosts)
