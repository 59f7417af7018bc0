"""Tasks from Python, with and without operators; and scripted orders, which the command line then lists."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from swarm_consensus import InputError, Simulation
from swarm_consensus.cli import main
from swarm_consensus.errors import SwarmError
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.model.actions import TaskAction

WORLD: dict[str, Any] = {
    "file_version": 1,
    "name": "depot",
    "bounds_m": [[-5, -5], [5, 5]],
    "origin": {"latitude_deg": 50.0, "longitude_deg": 8.0},
    "radio": {"range_m": 20},
    "obstacles": [{"polygon_m": [[3, 3], [4, 3], [4, 4], [3, 4]], "height_m": 1}],
    "robots": [
        {"name": name, "vehicle": "rover", "position_m": [0, y]} for name, y in zip("abc", (-2, 0, 2), strict=True)
    ],
    "mission": {"behaviour": "tasks"},
    "agreement": {"election_s": 1.0, "heartbeat_s": 0.2, "delay_s": 0.2},
    "control": {"rate_hz": 10, "lost_after_s": 2},
    "duration_s": 60,
}
SIGNED = WORLD | {
    "security": {"seal": "group"},
    "operators": [{"name": "vic", "role": "viewer"}, {"name": "ada", "role": "administrator"}],
}
SEARCH = {"polygon_m": [[-4, -4], [-1, -4], [-1, 4], [-4, 4]], "swath_m": 1}


def visit(name: str, x: float = 1.0, **stop: Any) -> dict[str, Any]:
    return {"name": name, "stops": [{"at_m": [x, 0], **stop}]}


def states(sim: Simulation) -> dict[str, str]:
    return {row.name: row.state for row in sim.tasks()}


def until(sim: Simulation, holds: Callable[[], object]) -> None:
    while not holds():
        sim.step()  # raises at the end of the duration


@pytest.mark.parametrize(
    ("task", "why"),
    [
        ("x", "task is 'x'"),
        ({"name": "x", "stops": object()}, "must be a dictionary of text, numbers and lists"),
        ({"name": "x", "stop": []}, "did you mean 'stops'"),
        (visit("x", float("nan")), r"task.stops\[0\].at_m\[0\]"),
        ({"name": "x", "stops": [{"at_m": (3.5, 3.5)}]}, r"inside obstacles\[0\]"),
        ({"name": "x", "stops": [{"at_m": {"latitude_deg": 8, "longitude_deg": 50}}]}, r"task.stops\[0\].*swapped"),
        (visit("first"), "the name 'first' is that of an open or recent task"),
        (visit("filed"), "a task in the world file"),
    ],
)
def test_a_bad_task_is_refused_at_once(task: Any, why: str) -> None:
    sim = Simulation(WORLD | {"tasks": [visit("filed") | {"at_s": 50}]})
    sim.submit({"name": "first", "stops": [{"at_m": np.array([1.0, 0.0])}]})
    with pytest.raises(InputError, match=why):
        sim.submit(task)
    assert states(sim) == {"first": "submitting"}


def test_other_mistakes_get_a_sentence() -> None:
    sim, plain = Simulation(WORLD), Simulation("swap")
    for call, why in [
        (lambda: sim.cancel("x"), "no open task is named 'x'"),
        (lambda: sim.report_find("z"), "robot is 'z', must be a robot's name"),
        (lambda: sim.report_find("a"), "knows of no open search"),
        (lambda: sim.report_find("a", "here"), "place is 'here'"),
        (plain.tasks, "needs mission.behaviour: tasks"),
        (lambda: Simulation("swap", executor=print), "needs mission.behaviour: tasks"),
        (lambda: Simulation(WORLD, executor=3), "executor is 3"),
    ]:
        with pytest.raises(InputError, match=why):
            call()
    sim.close()
    with pytest.raises(SwarmError, match="is closed"):
        sim.submit(visit("x"))


@pytest.mark.release
@pytest.mark.parametrize("world", [WORLD, SIGNED], ids=["unsigned", "signed"])
def test_tasks_are_done_failed_and_cancelled_and_a_reset_forgets_them(world: dict[str, Any]) -> None:
    asked: list[TaskAction] = []

    def executor(request: TaskAction) -> bool | None:
        asked.append(request)
        if len(asked) == 1:
            raise KeyError("the gripper is not ready")
        return request.action == "ring"

    sim = Simulation(world, executor=executor)
    for task in visit("good", action="ring"), visit("bad", -1, action="knock"), visit("long", 2, stay_s=500):
        sim.submit(task)
    sim.submit(visit("never"))
    sim.cancel("never")
    sim.submit(visit("later") | {"at_s": 59})
    with pytest.raises(KeyError, match="gripper"):
        sim.run()
    until(sim, lambda: states(sim)["long"] == "active")
    sim.cancel("long")
    expected = {"good": "done", "bad": "failed", "long": "cancelled", "never": "cancelled", "later": "submitting"}
    until(sim, lambda: states(sim) == expected)
    assert (len(asked), len({each.key for each in asked})) == (3, 2)
    assert sim.verdict().metrics["tasks_done"] == 1
    sim.reset()
    assert sim.tasks() == []
    sim.submit(visit("good", action="ring"))
    until(sim, lambda: len(asked) == 4)


@pytest.mark.slow
@pytest.mark.parametrize("ticks", [0, 1, 3])
def test_a_task_is_added_once_although_the_robot_that_got_it_crashes(ticks: int) -> None:
    sim = Simulation(WORLD)
    agents, engine = sim._loop.agents, sim._engine
    until(sim, lambda: any(each.part(LogComponent).log_node.leads for each in agents))
    sim.submit(visit("parcel", stay_s=500))
    sim._tasks.hand_over()
    leader = agents.index(sim._tasks._pending[0].holder)
    for _ in range(ticks):
        sim.step()
    assert states(sim) == {"parcel": "submitting"}
    engine.switch_off(leader)
    until(sim, lambda: states(sim) == {"parcel": "active"} and not sim._tasks._pending)
    assert agents[leader - 1].part(TasksComponent).board.submitted == 1


@pytest.mark.release
def test_a_find_ends_the_search_and_a_hidden_target_is_found() -> None:
    sim = Simulation(WORLD)
    sim.submit({"name": "keys", "search": SEARCH})
    until(sim, lambda: len(sim.tasks()[0].owners) > 1)
    assert sim.tasks()[0].polygon_m == SEARCH["polygon_m"]
    sim.report_find(owner := sim.tasks()[0].owners[0], (-2, 0.5))
    until(sim, lambda: states(sim) == {"keys": "done"})
    assert (sim.tasks()[0].robot, sim.tasks()[0].place_m) == (owner, (-2, 0.5))
    sim.submit({"name": "cat", "search": SEARCH | {"target_m": [-1.5, 0]}})
    until(sim, lambda: states(sim)["cat"] == "done")
    assert sim.tasks()[0].place_m == (-1.5, 0)


@pytest.mark.release
def test_scripted_orders_show_in_the_list_the_journal_and_the_log(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def command(operator: str, order: str, task: str | None, at: float = 0.0) -> dict[str, Any]:
        return {"at_s": at, "operator": operator, "order": order, "task": task, "heard_by": ["c" if task else "a"]}

    tasks = [visit("[b]filed"), visit("one", -1, stay_s=99), visit("two", -2, stay_s=99), visit("viewed")]
    commands = [command("ada", "task", "one"), command("ada", "task", "two"), command("vic", "task", "viewed")]
    commands += [command("ada", "resume", None), command("ada", "cancel", "two", 5)]  # the resume overtakes a task
    sim = Simulation(SIGNED | {"tasks": tasks, "commands": commands})
    until(sim, lambda: states(sim) == {"[b]filed": "done", "one": "active", "two": "cancelled"})
    for _ in range(10):
        sim.step()
    sim._record.save_world(tmp_path)  # `save` without the report, which takes seconds
    sim._record._disks.keep(tmp_path / "facts", sim.state.names)
    monkeypatch.setenv("COLUMNS", "200")

    def shown(*words: str) -> str:
        capsys.readouterr()
        assert main([*words, str(tmp_path)]) == 0
        return capsys.readouterr().out

    assert {row["name"]: row["state"] for row in json.loads(shown("task", "list", "--json"))} == states(sim)
    assert all(text in shown("task", "list") for text in ("[b]filed", "1 open, 1 done, 0 failed, 1 cancelled"))
    journal = shown("journal")
    assert all(
        text in journal for text in ("submitted [b]filed", "done [b]filed", "cancel two", "'task' takes operator")
    )
    assert all(text in shown("log") for text in ("signed order: task one", "submit [b]filed from the world file"))
    assert main(["journal", "verify", *map(str, (tmp_path / "facts").glob("*.sqlite"))]) == 0


@pytest.mark.parametrize(
    ("world", "words", "why"),
    [
        (WORLD, "add", "give either a file of tasks, or --name"),
        (WORLD, "add --name x --stop 3.5,3.5:load", "inside obstacles[0]"),
        (WORLD, "add --name x --stop 1,0 --to z", "task.robots"),
        (WORLD, "add tasks.json", "tasks.json[1]: the name 'x' is that of an open or recent task"),
        (WORLD, "add tasks.json", "tasks.json[2].at_s is only for a world file"),
        (WORLD, "add missing.yaml", "no such file"),
        (WORLD, "cancel x --robot z", "--robot is 'z'"),
        (WORLD, "cancel x --operator ada", "has no section operators"),
        (SIGNED, "add --name x --stop -1,0", "has no private key of an administrator: add --operator NAME"),
        (WORLD | {"mission": {"behaviour": "rendezvous"}}, "cancel x", "takes no tasks"),
        (
            SIGNED | {"commands": [{"at_s": 1, "operator": "ada", "order": "task", "task": "y", "heard_by": ["a"]}]},
            "cancel x",
            "commands[0].task is 'y'",
        ),
    ],
)
def test_swarm_task_checks_before_it_sends(
    world: dict[str, Any],
    words: str,
    why: str,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("world.yaml").write_text(json.dumps(world))
    Path("tasks.json").write_text(json.dumps([visit("x"), visit("x"), visit("y") | {"at_s": 3}]))
    assert main(["task", *words.split(), "--scenario", "world.yaml"]) == 2
    assert why in capsys.readouterr().err
