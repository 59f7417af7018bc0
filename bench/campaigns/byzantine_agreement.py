"""Byzantine agreement: message counts, bytes, mutants and a random campaign.

``python bench/campaigns/byzantine_agreement.py N``: N seeds of each.
"""

from __future__ import annotations

import sys
import time
from collections import Counter

from _support import store
from experiments.arguments import number
from experiments.byzantine_agreement import (
    BROADCASTS,
    DECIDERS,
    count_broadcast,
    count_decision,
    first_violation,
    killing_play,
)
from rich.console import Console
from rich.markup import escape
from rich.table import Table
from simulator import broadcasts, captured
from simulator.checks import Violation

from swarm_consensus.agreement.byzantine.votes import KeyRing, KeySigner
from swarm_consensus.agreement.quorum import max_byzantine_faults
from swarm_consensus.network.keys import PrivateKey

SEEDS = 1000  # default, per protocol
SIZES = (4, 7, 10)


# Tables


def costs(console: Console) -> None:
    """Print the cost of one broadcast and one decision with Ed25519 signatures."""
    table = Table("n", "f", "broadcast", "n + 2n^2", "bytes", "ms", "decision", "2n(n-1)", "bytes", "steps", "ms")
    table.title = "Messages when nobody fails; time of all members together in one process"
    rows = []
    for members in SIZES:
        keys = [PrivateKey(bytes((number + 1,)) * 32) for number in range(members)]
        ring = KeyRing(tuple(key.public for key in keys))
        began = time.perf_counter()
        one = count_broadcast(members, lambda i, keys=keys: KeySigner(keys[i]), ring)  # type: ignore[misc]
        middle = time.perf_counter()
        other = count_decision(members, lambda i, keys=keys: KeySigner(keys[i]), ring)  # type: ignore[misc]
        times = 1e3 * (middle - began), 1e3 * (time.perf_counter() - middle)
        table.add_row(
            *map(str, (members, max_byzantine_faults(members), one[0], members + 2 * members**2, one[1])),
            f"{times[0]:.1f}",
            *map(str, (other[0], 2 * members * (members - 1), other[1], other[2])),
            f"{times[1]:.1f}",
        )
        rows.append({"Members": members, "Signed messages": other[0], "Bytes": other[1]})
    console.print(table)
    store(*rows)


def campaign(console: Console, seeds: int) -> list[str]:
    """Run seeds of both protocols, print the totals and return the violations."""
    began, total, violations = time.perf_counter(), Counter[str](), []
    for seed in range(seeds):
        try:
            one = captured.run(seed)
            total.update({f"decisions: {name}": number for name, number in one.tally.items()})
            total["decisions: messages"] += sum(one.sent.values())
        except Violation as violation:
            violations.append(str(violation))
        try:
            other = broadcasts.run(seed)
            total["broadcasts: messages of honest members"] += other.sent
            total["broadcasts: delivered"] += next(iter(other.honest.values())).delivered is not None
            total["broadcasts: with a proof of a lie"] += any(m.poll.conflicts for m in other.honest.values())
        except Violation as violation:
            violations.append(str(violation))
    table = Table(
        "quantity", "number", title=f"{seeds} decisions and {seeds} broadcasts, with the most Byzantine members"
    )
    for name, times in sorted(total.items()):
        table.add_row(name, f"{times:,}")
    table.add_row("violations", str(len(violations)))
    table.add_row("minutes", f"{(time.perf_counter() - began) / 60:.1f}")
    console.print(table)
    return violations


def main() -> None:
    """Print the tables; exit status 1 on a violation."""
    seeds = number(__doc__, "seeds", SEEDS)
    console = Console()
    costs(console)
    table = Table("mutant", "play", "first violation in 300 seeds", title="Decisions")
    for name, parts in DECIDERS.items():
        found = first_violation(lambda seed, parts=parts: captured.run(seed, parts), range(300))  # type: ignore[misc]
        table.add_row(name, killing_play(parts), escape(found))
    console.print(table)
    table = Table("mutant", "first violation in 300 seeds", title="Broadcasts")
    for name, planted in BROADCASTS.items():
        found = first_violation(lambda seed, p=planted: broadcasts.run(seed, p), range(300))  # type: ignore[misc]
        table.add_row(name, escape(found))
    console.print(table)
    violations = campaign(console, seeds)
    for violation in violations[:20]:
        console.print(violation)
    sys.exit(bool(violations))


if __name__ == "__main__":
    main()
