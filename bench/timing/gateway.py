"""How quickly the swarm answers a gateway, and how much a robot stores of many orders.

``python bench/timing/gateway.py [--orders N]``. Four simulated rovers tick at 20 Hz, with 10 % loss on all links, and
work meanwhile. Times are simulated, and leave out HTTP. The answer is the median of 50 submissions, one after the
other; the batch has 500 at once. An event's delay runs from the time that it states until the client has it.

Then 200,000 orders go through one task board and its history, with nine events each and without motion.
"""

from __future__ import annotations

import argparse
import statistics
import sys
import tracemalloc
from contextlib import closing
from random import Random

from _support import store
from experiments.gateway import Depot, delivery, depot

from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.history import NAMES, TaskHistory
from swarm_consensus.systems.tasks.model.commands import Bid, Submit, Update, pack
from swarm_consensus.systems.tasks.model.events import KINDS, Milestone
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop

_SERVED = {"arrived": "conveyor", "action_begun": "unload", "action_ended": "unload"}


def times() -> tuple[float, float, list[float]]:
    """Return the time of an answer, that of a batch, and the delays of events, s."""
    with closing(Depot(depot(4, control={"rate_hz": 20}))) as swarm:
        rng, client, answers, delays = Random(0), swarm.connect("wms"), [], []
        swarm.lost = lambda _: rng.random() < 0.1
        swarm.wait(8)
        cursor = swarm.result(client.listen(None))
        tasks = [client.validator.parse_live(delivery(f"order_{number}", number % 4)) for number in range(550)]
        for task in tasks[:50]:
            began, future = swarm.engine.time, client.submit(task)
            while swarm.engine.time < began + 1.0 or not future.done():
                was_done = future.done()
                swarm.step()
                answers += [swarm.engine.time - began] * (future.done() and not was_done)
                delays += [swarm.engine.time - each.time_s for each in client.events(cursor)]
        began, futures = swarm.engine.time, [client.submit(task) for task in tasks[50:]]
        swarm.until(lambda: all(each.done() for each in futures), 1000.0)
        assert all(each.result().is_new for each in futures)
        return statistics.median(answers), swarm.engine.time - began, delays


def sizes(orders: int) -> dict[str, str]:
    board, disk, stops = TaskBoard(), MemoryDisk(), (TaskStop(1, 1, "load"), TaskStop(2, 2, "unload"))
    milestones = tuple(Milestone(KINDS.index(kind), stop, 1, text) for stop in (0, 1) for kind, text in _SERVED.items())
    tracemalloc.start()
    history = TaskHistory(board, disk)
    for number in range(1, orders + 1):
        tick, task = 2**35 + number, StoredTask(f"order_{number}", stops, data='{"pallet":"P-0042"}')
        board.apply(0, pack(Submit((task,), tick=tick, checked=history.checked)))
        board.apply(0, pack(Update("bot_1", tick, (0, 0), bids=(Bid(number, 0, 2, 1),), milestones=())))
        board.apply(0, pack(Update("bot_1", tick, (0, 0), number, 2, milestones=milestones)))
        if number % 10 == 0:
            history.flush()
    memory = tracemalloc.get_traced_memory()[0]
    assert board.counts["done"] == orders
    assert history.objection(f"order_{max(orders - NAMES, 0) + 1}")
    found = {"Memory": memory / 1e6, "Disk": sum(map(len, disk.files.values())) / 1e6}
    return {name: f"{size:.1f} MB" for name, size in found.items()} | {"Snapshot": f"{len(board.snapshot())} B"}


def main() -> int:
    """Return 1 if a target is missed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--orders", type=int, default=200_000, help="number of orders for the sizes (200000)")
    orders, (answer, batch, delays) = parser.parse_args().orders, times()
    row = {"Answer": f"{answer:.2f} s", "Batch": f"{batch:.0f} s"}
    row |= {"Event, median": f"{statistics.median(delays):.1f} s", "Event, worst": f"{max(delays):.1f} s"}
    print(row := row | sizes(orders))
    store(row)
    return int(answer > 0.5 or batch > 30.0 or max(delays) > 1.0)


if __name__ == "__main__":
    sys.exit(main())
