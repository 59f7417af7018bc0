"""Alters signed orders, log entries and stored files so that most still parse. See ``bench/campaigns/inputs.py``.

Each function raises the first exception that a robot has met, also one that it has survived, and returns counts.
"""

from __future__ import annotations

from collections import Counter
from contextlib import closing, suppress
from typing import Any

import msgspec
import numpy as np

from experiments.altered_frames import WORLDS, Rng, altered_value
from experiments.awkward_inputs import DOOR, SURVEY
from experiments.gateway import Depot, delivery, depot
from swarm_consensus.errors import UNREADABLE, SwarmError
from swarm_consensus.robot.failures import INTERNAL_ERROR
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.systems.operators import order_syntax as syntax
from swarm_consensus.systems.operators.roles import Order, Ruling
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.board.signed import cancellation, redirection, submission
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.model import commands
from swarm_consensus.systems.tasks.model.events import Milestone
from swarm_consensus.systems.tasks.model.task import StoredTask

CORRIDOR = {"axis_m": [[1, 3], [3, 3], [4, 4]], "width_m": 1.0, "swath_m": 0.5}
WITH_FILES = ("warehouse", "docks", "commanded", "second_day", "captured", "dead_spot", "long_survey")
_ARGUMENTS = {
    "goto": syntax.Goto([3.0, 3.0]),
    "route": syntax.Waypoints([[200, 200], [300, 400]]),
    "altitude": syntax.Altitude(2.0),
    "behaviour": syntax.Behave("follow", 1),
    "formation": syntax.Form([[0.0, 0.0], [0.0, 2.0], [2.0, 0.0]]),
    "fence": syntax.Fence([(0.0, 0.0), (6.0, 0.0), (6.0, 6.0), (0.0, 6.0)], (1.0, 5.0)),
    "release": syntax.TerritoryRelease("bot_1", 1),
    "empty": syntax.OnlyTask("a"),
    "close": syntax.ZoneArgs("gate", (), 5),
    "free": syntax.ZoneArgs("gate", ("bot_1",), 5),
}


def altered_bytes(rng: Rng, data: bytes) -> bytes:
    """Return MessagePack or JSON with up to three values replaced, and anything else cut short."""
    for codec in (msgspec.json, msgspec.msgpack):
        with suppress(*UNREADABLE, TypeError):
            content = codec.decode(data)
            for _ in range(int(rng.integers(1, 4))):
                content = altered_value(rng, content)
            return codec.encode(content)
    return data[: int(rng.integers(len(data) + 1))]


def _step(loop: TickLoop, step: Any, ticks: int) -> None:
    for _ in range(ticks):
        step()
        for agent in loop.agents:
            if (error := agent.parts.systems.errors.latest) is not None:
                raise error


def _task(rng: Rng, validator: TaskValidator, name: str) -> StoredTask:
    contents = [delivery(name, data={"n": 1}), {"survey": SURVEY}, {"search": SURVEY}, {"survey": CORRIDOR}]
    return validator.parse_live(contents[rng.integers(len(contents))] | {"name": name})


def altered_orders(seed: int, count: int) -> Counter[str]:
    """Sign orders whose arguments are altered, as a faulty ground station with an administrator's key would."""
    rng, outcomes = np.random.default_rng([seed, 1]), Counter[str]()
    with closing(Depot(depot(zones=[DOOR]), seed)) as swarm:
        client = swarm.connect("ada")
        rulings: set[Ruling] = set()
        client.orders.on_reply = rulings.add
        swarm.wait(5.0)
        for number in range(count):
            task, moved = _task(rng, client.validator, f"t{number}"), {"name": f"t{number - 1}", "at_m": [3, 3]}
            others = [syntax.order(*each) for each in _ARGUMENTS.items()]
            others += [redirection(client.validator.redirection(moved)), cancellation(f"t{number - 1}")]
            valid = submission(task) if rng.random() < 0.5 else others[rng.integers(len(others))]
            client.orders.send(Order(valid.action, altered_bytes(rng, valid.data)[:1000]))
            _step(swarm.loop, swarm.step, 8)
            if valid.action in ("goto", "route", "behaviour", "formation"):
                client.orders.send(syntax.order("behaviour", syntax.Behave("tasks")))
                _step(swarm.loop, swarm.step, 8)
    assert not [each for each in rulings if INTERNAL_ERROR in each.why]
    outcomes.update("allowed" if each.allowed else "denied" for each in rulings if each.index)
    return outcomes


def altered_entries(seed: int, count: int) -> Counter[str]:
    """Append altered commands of the task board to the log, as a faulty robot would, and restart robots meanwhile."""
    rng = np.random.default_rng([seed, 2])
    with closing(Depot(depot(), seed)) as swarm:
        swarm.wait(5.0)
        for number in range(count):
            agent = swarm.loop.agents[swarm.leader]
            command = _command(rng, agent.part(TasksComponent), number, swarm.engine.tick)
            agent.part(LogComponent).submit(commands.TASKS, altered_bytes(rng, commands.pack(command)))
            _step(swarm.loop, swarm.step, 4)
            if number % 25 == 24:
                swarm.engine.switch_off(robot := int(rng.integers(3)))
                swarm.step()
                swarm.engine.switch_on(robot)
        board = swarm.loop.agents[swarm.leader].part(TasksComponent).board
        return Counter(submitted=board.submitted, **board.counts)


def _command(rng: Rng, tasks: TasksComponent, number: int, tick: int) -> commands.Command:
    task, held = _task(rng, tasks.validator, f"t{number}"), list(tasks.board.held.values())
    if not held or rng.random() < 0.4:
        return commands.Submit((task,), tick=tick)
    entry, part = held[rng.integers(len(held))]
    bids, gap = (commands.Bid(entry.number, part.start, part.end, 1),), commands.SurveyGap(1, 2, (0, 0), (9, 9))
    state = part.robot, tick, part.place, part.token, part.start + 1, "working", 0, bids, "", 0, "", 0
    choices = [
        *[commands.Update(*state, (Milestone(2, 0, 1),), gap, ("bot_2",))] * 3,
        commands.Redirect(entry.task.name, tasks.validator.parse(delivery("a")).stops[0], tick),
        commands.Expire(part.token, part.renewed, tick, (1, 1)),
        commands.Find(entry.number, part.robot, (1, 1)),
        commands.Fail(entry.number, "why", part.token),
    ]
    return choices[rng.integers(len(choices))]


def altered_files(seed: int, count: int) -> Counter[str]:
    """Restart robots of a shipped world with one altered file each. A robot may refuse to start, with a sentence."""
    rng, outcomes, disks = np.random.default_rng([seed, 3]), Counter[str](), Disks()
    options = Options(str(WORLDS / f"{WITH_FILES[seed % len(WITH_FILES)]}.yaml"), seed=seed, physics="kinematic")
    loop = TickLoop(make_engine(options, resolve(options)), disks=disks)
    engine, rate = loop.engine, loop.agents[0].config.rate
    with closing(engine.world):
        _step(loop, loop.step, 10 * rate)
        for _ in range(count):
            robot = int(rng.integers(len(loop.agents)))
            files = disks.files[robot].files
            if engine.done or not files or not engine.alive[robot]:
                _step(loop, loop.step, 0 if engine.done else 4)
                continue
            engine.switch_off(robot)
            loop.step()
            name = sorted(files)[rng.integers(len(files))]
            original, files[name] = files[name], altered_bytes(rng, files[name])
            try:
                loop._boot(loop._rejoin_configs[robot])
                outcomes[name.partition("-")[0]] += 1
            except SwarmError:
                files[name] = original
                outcomes["refused"] += 1
            engine.switch_on(robot)
            _step(loop, loop.step, 4)
    return outcomes
