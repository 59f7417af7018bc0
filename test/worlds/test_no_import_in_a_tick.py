"""No robot imports a module inside a tick: SciPy alone takes eight control periods."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.release

# A new interpreter, which forks for each world, so that no world finds the modules of another one.
PROGRAM = """
import os, sys, traceback
from pathlib import Path
from msgspec import convert, structs
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.reading.find import load

def imports(scenario, seconds):
    loop, inside, found = TickLoop(make_engine(Options(scenario), scenario)), [], []
    sys.addaudithook(lambda event, given: found.append(given[0]) if inside and event == "import" else None)
    while loop.engine.time < seconds:
        inputs = loop.begin()
        inside.append(True)
        outputs = [agent.tick(each) if each else None for agent, each in zip(loop.agents, inputs)]
        inside.clear()
        loop.finish(outputs)
    return found, {agent.parts.guidance.mission.topic for agent in loop.agents}

def check(path, behaviour):
    scenario = load(path)
    if behaviour:
        order = {"at_s": 3, "operator": "bob", "order": "behaviour", "behaviour": behaviour, "heard_by": ["rover_1"]}
        order["robot"] = "rover_1" if behaviour == "explore" else None
        scenario = structs.replace(scenario, commands=[convert(order, type(scenario.commands[0]))])
    found, topics = imports(scenario, 5 if behaviour else 0.6)
    assert not behaviour or topics == {behaviour}, topics
    print(path.stem, found[:1], flush=True)

folder = Path(sys.argv[1])
ordered = [(folder / "dismissed.yaml", behaviour) for behaviour in ("coverage", "explore")]
for case in [*[(path, "") for path in sorted(folder.glob("*.yaml"))], *ordered]:
    if not os.fork():
        try:
            check(*case)
        except BaseException:
            traceback.print_exc()
        os._exit(0)
    os.wait()
"""


def test_no_shipped_world_and_no_ordered_behaviour_imports_in_a_tick() -> None:
    folder = Path(__file__).parents[2] / "worlds"
    result = subprocess.run([sys.executable, "-c", PROGRAM, folder], capture_output=True, text=True, check=True)
    names = [*sorted(path.stem for path in folder.glob("*.yaml")), "dismissed", "dismissed"]
    assert result.stdout.splitlines() == [f"{name} []" for name in names], result.stderr
