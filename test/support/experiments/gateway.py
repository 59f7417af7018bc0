"""A small depot behind clients, and a warehouse system that retries blindly. See ``bench/campaigns/orders.py``."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from random import Random
from typing import Any

from swarm_consensus.ground_station.client.errors import BusyError, UnconfirmedError
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.gateway.simulated import SimulatedSwarm
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor
from swarm_consensus.systems.tasks.model.events import TaskEvent

ENDINGS = ("done", "failed", "cancelled")
ROLES = {"ada": "administrator", "wms": "operator", "guest": "viewer"}


def depot(robots: int = 3, **keys: Any) -> dict[str, Any]:
    """Return a world in which each robot has a row with a shelf and a belt."""
    ends = {"shelf": 1.5, "belt": 2.3}
    return {
        "file_version": 1,
        "name": "depot",
        "bounds_m": [[0, 0], [6, 2 * robots]],
        "vehicles": {"cart": {"kind": "rover", "radius_m": 0.2, "speed_m_s": 0.8}},
        "robots": [{"name": f"bot_{i}", "vehicle": "cart", "position_m": [1, 1 + 2 * i]} for i in range(robots)],
        "places": [{"name": f"{end}_{i}", "at_m": [x, 1 + 2 * i]} for i in range(robots) for end, x in ends.items()],
        "radio": {"range_m": 30, "loss": 0.1},
        "control": {"rate_hz": 10},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "security": {"seal": "group"},
        "operators": [{"name": name, "role": role} for name, role in ROLES.items()],
        "duration_s": 100_000,
    } | keys


def delivery(name: str, row: int = 0, **keys: Any) -> dict[str, Any]:
    stops = [{"place": f"shelf_{row}", "action": "load"}, {"place": f"belt_{row}", "action": "unload"}]
    return {"name": name, "stops": stops, **keys}


class Depot(SimulatedSwarm):
    """`actions` counts what the executor has really done, by task and action."""

    def __init__(self, world: dict[str, Any], seed: int = 0) -> None:
        options = Options(world, seed=seed, physics="kinematic")
        super().__init__(options, resolve(options))
        self.actions: Counter[tuple[str, str]] = Counter()
        executor = next(each for each in self.engine.devices if isinstance(each, TaskExecutor))
        at_once = executor.callback
        executor.callback = lambda asked: (
            self.actions.update([(asked.task, asked.action)] * (not asked.abort)) or at_once(asked)
        )

    def connect(self, operator: str = "") -> SwarmClient:
        """Add a client that follows the events, as that of a gateway does."""
        (client := super().connect(operator)).follow_events()
        return client

    def until(self, holds: Callable[[], object], limit: float = 120.0) -> None:
        end = self.engine.time + limit
        while not holds():
            assert self.engine.time < end
            self.step()

    def wait(self, seconds: float) -> None:
        end = self.engine.time + seconds
        self.until(lambda: self.engine.time >= end, seconds + 1.0)

    def result(self, future: Future[Any]) -> Any:
        self.until(future.done)
        return future.result()

    def submit(self, client: SwarmClient, content: dict[str, Any]) -> Any:
        return self.result(client.submit(client.validator.parse_live(content)))

    def events(self, client: SwarmClient, after: int = 0) -> list[TaskEvent]:
        """Return all events behind a number."""
        cursor, found = self.result(client.listen(after)), []
        self.until(lambda: found.extend(client.events(cursor)) or cursor.after >= cursor.end)
        return found

    @property
    def leader(self) -> int:
        nodes = {robot: each.part(LogComponent).log_node for robot, each in enumerate(self.loop.agents)}
        return max(nodes, key=lambda robot: (self.engine.alive[robot] and nodes[robot].leads, nodes[robot].state.term))


@dataclass
class Shift:
    acknowledged: set[str] = field(default_factory=set)
    events: list[TaskEvent] = field(default_factory=list)
    actions: Counter[tuple[str, str]] = field(default_factory=Counter)
    faults: Counter[str] = field(default_factory=Counter)
    repeats: int = 0  # submissions that were answered with an earlier task
    contacts: int = 0

    def problems(self, orders: int) -> list[str]:
        endings = Counter(each.task for each in self.events if each.kind in ENDINGS)
        runs = {name: (self.actions[name, "load"], self.actions[name, "unload"]) for name in self.acknowledged}
        numbers = [each.number for each in self.events]
        return [
            *[f"only {len(self.acknowledged)} are acknowledged"] * (len(self.acknowledged) != orders),
            *[f"{name} has loaded and unloaded {count} times" for name, count in runs.items() if count != (1, 1)],
            *[f"{name} has {endings[name]} endings" for name in self.acknowledged if endings[name] != 1],
            *[f"{each.task} {each.kind}: {each.detail}" for each in self.events if each.kind in ("gap", "failed")],
            *["the events' numbers are not consecutive"] * (numbers != list(range(1, len(numbers) + 1))),
            *["there was a contact"] * self.contacts,
        ]


def run_shift(orders: int, seed: int, fault_s: float = 20.0) -> Shift:
    """Submit orders through two gateways that share a key, and repeat any of them at random, however old.

    About every `fault_s`, a gateway restarts, the leader or another robot loses power, or radios are cut.
    """
    swarm, rng, shift = Depot(depot(4), seed), Random(f"{seed} shift"), Shift()
    swarm.lost = lambda _: rng.random() < 0.1
    swarm.connect("wms"), swarm.connect("wms")
    pending: dict[Future[Any], tuple[int, SwarmClient]] = {}
    listener, opening, next_fault, repair, ended = None, None, fault_s, None, 0
    while ended < orders and swarm.engine.time < 200.0 + 20.0 * orders:
        swarm.step()
        for future, (number, client) in list(pending.items()):
            if future.done() or client not in swarm.clients:
                del pending[future]
            if future.done() and not isinstance(future.exception(), UnconfirmedError | BusyError):
                shift.acknowledged.add(f"order_{number}")
                shift.repeats += not future.result().is_new
        known = len(shift.acknowledged)
        if len(pending) < 2 and swarm.engine.tick % 5 == 0:
            is_due = known < min(ended + 12, orders)
            number, client = known if is_due else rng.randrange(known), rng.choice(swarm.clients)
            task = client.validator.parse_live(delivery(f"order_{number}", number % 4))
            pending[client.submit(task)] = number, client
        if listener not in swarm.clients or (opening.done() and opening.exception()):
            listener = rng.choice(swarm.clients)
            opening = listener.listen(shift.events[-1].number if shift.events else 0)
        elif opening.done():
            shift.events += (new := listener.events(opening.result()))
            ended += sum(each.kind in ENDINGS for each in new)
        if swarm.engine.time >= next_fault:
            repair = repair() if repair else _disturb(swarm, rng, shift)
            next_fault += rng.uniform(1.0, 0.8 * fault_s if repair else 1.2 * fault_s)
    shift.actions, shift.contacts = swarm.actions, len(swarm.engine.world.contacts)
    return shift


def _disturb(swarm: Depot, rng: Random, shift: Shift) -> Callable[[], None] | None:
    """Begin a fault, and return what ends it."""
    kind, engine = rng.choice(["gateway", "leader", "robot", "radio"]), swarm.engine
    shift.faults[kind] += 1
    if kind == "gateway":
        swarm.clients.remove(rng.choice(swarm.clients))
        swarm.connect("wms")
        return None
    if kind == "radio":
        engine.radio_cut = frozenset(rng.sample(range(4), rng.choice([1, 2, 4])))
        return lambda: setattr(engine, "radio_cut", frozenset())
    robot = swarm.leader if kind == "leader" else rng.randrange(4)
    engine.switch_off(robot)
    return lambda: engine.switch_on(robot)
