"""Checks that the initial network is robust enough for the Byzantine robots that a world file declares."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from numpy import bool_
from numpy.typing import NDArray

from swarm_consensus.scenario import Quantity, Scenario

if TYPE_CHECKING:
    from swarm_consensus.graph.robustness import Robustness


def link_problems(scenario: Scenario, links: NDArray[bool_]) -> Iterator[str]:
    """Report the quantities for which the initial links, (n, n), are not robust enough.

    The result is exact up to 20 robots, and a lower bound beyond (`graph.robustness`). Robots that move apart later may
    lose this robustness.
    """
    resilient = [(index, q) for index, q in enumerate(scenario.quantities) if q.law == "resilient" and q.liars]
    if not resilient:
        return
    from swarm_consensus.graph.robustness import robustness  # noqa: PLC0415 - few worlds need it

    found = robustness(links.astype(float))
    for index, quantity in resilient:
        tolerated = found.liars if quantity.among == "all" else found.liars_per_neighbourhood
        if tolerated < (quantity.liars or 0):
            yield f"quantities[{index}].liars is {quantity.liars}: {_needed(quantity, found)}: it tolerates {tolerated}"


def _needed(quantity: Quantity, found: Robustness) -> str:
    """Describe the condition, and what is known of the graph."""
    most = quantity.liars or 0
    known = f"{found.r}-robust" if found.exact else f"proved to be {found.r}-robust only"
    if quantity.among == "neighbours":
        return f"that many per neighbourhood need a {2 * most + 1}-robust network; the initial one is {known}"
    r = min(most + 1, len(found.s))
    if r == most + 1:
        known = f"({r},{found.s[r - 1]})-robust"
        known = known if found.exact else f"proved to be {known} only"
    return f"that many in the swarm need a ({most + 1},{most + 1})-robust network; the initial one is {known}"
