"""User-defined systems: a component on each robot, a device, an evaluator, and how their failures are reported."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.component import SystemComponent, VelocityConstraint
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.utilities.plugins import PluginError

MODULE = """
from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.robot.plugins.system import RobotPart, System
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.simulation.device import Device

class Tool(System):
    readings = 1
    def __init__(self, does="nothing", where="act"):
        self.does, self.where = does, where
    def check(self, scenario):
        return ["robots is too few"] if self.does == "complains" else []
    def part(self, config):
        return Held(self, config.index)
    def device(self, site):
        return Thermometer(self)
    def judge(self, scenario, names):
        if self.does == "fails" and self.where == "appointing":
            raise ValueError("appointing")
        return Watch(self)

class Held(RobotPart):
    def __init__(self, tool, index):
        self.tool, self.index, self.heard = tool, index, []
        self.go("part")
    def go(self, where):
        if self.tool.does == "fails" and self.tool.where == where:
            raise ValueError(where)
    def hear(self, sender, words):
        self.go("hear")
        self.heard.append((sender, words["at"]))
    def act(self, situation):
        self.go("act")
        self.read = situation.readings
    def reason_to_hold(self):
        self.go("hold")
        return "holds" if self.tool.does == "holds" else None
    def prefer(self, situation):
        self.go("prefer")
        if self.tool.does == "pulls":
            return PreferredVelocity([0.0, 0.3, 0.0][: len(situation.position)], arrived=False)
    def say(self):
        self.go("say")
        return {"at": "x" * 300 if self.tool.does == "shouts" else self.index}
    def status(self):
        self.go("status")
        return {"heard": len(self.heard), "last": str(self.heard[-1:]), "read": self.read[0]}

class Thermometer(Device):
    def __init__(self, tool):
        self.tool = tool
    def sense(self, position):
        if self.tool.does == "fails" and self.tool.where == "device":
            raise ValueError("device")
        return 20.0 + position[:, :1]

class Watch(Judge):
    def __init__(self, tool):
        self.tool, self.seen = tool, {}
    def look(self, record):
        if self.tool.does == "fails" and self.tool.where == "judge":
            raise ValueError("judge")
        self.seen = {i: dict(s.systems["tool"]) for i, s in enumerate(record.status) if s and s.systems}
    def metrics(self):
        return {"tool": self.seen}
"""
WORLD = """
file_version: 1
name: own
bounds_m: [[-9, -9], [9, 9]]
radio: {{range_m: 12}}
robots:
  - {{name: a, vehicle: rover, position_m: [-1, 0]}}
  - {{name: b, vehicle: multirotor, position_m: [1, 0, 1]}}
mission: {{behaviour: go_to, goals_m: {{a: [-4, 0], b: [4, 0]}}}}
systems: [{{use: "{}", options: {}}}]
expect: {{contacts: 0}}
duration_s: 4
"""


@pytest.fixture
def module(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest) -> str:
    """Write a user module under a name that no other test has imported."""
    name = f"tool_{abs(hash(request.node.name))}"
    (tmp_path / f"{name}.py").write_text(MODULE)
    monkeypatch.syspath_prepend(str(tmp_path))
    return name


def run(module: str, **options: Any) -> Verdict:
    return judged_run(parse(WORLD.format(f"{module}:Tool", options), ""), 0)


def moved(verdict: Verdict) -> float:
    return max(verdict.metrics["path_length_m"].values())


@pytest.mark.slow
def test_components_exchange_messages_and_the_evaluator_sees_their_status(module: str) -> None:
    verdict = run(module)
    seen = verdict.metrics["tool"]
    assert verdict.held
    assert min(each["heard"] for each in seen.values()) > 60  # 80 ticks, minus packet loss and latency
    assert [each["last"] for each in seen.values()] == ["[(1, 1)]", "[(0, 0)]"]
    assert moved(verdict) > 1.0
    assert {name: each["read"] < 19.0 for name, each in seen.items()} == {0: True, 1: False}  # a went west


@pytest.mark.slow
def test_component_can_stop_its_robot_or_override_its_velocity(module: str) -> None:
    assert moved(run(module, does="holds")) < 0.2
    led = run(module, does="pulls").metrics["path_length_m"]
    assert led["b"] == pytest.approx(0.3 * 4.0, abs=0.2)  # m/s times s; the goal would be 3 m away


@pytest.mark.slow
@pytest.mark.parametrize("where", ["hear", "act", "hold", "prefer", "say", "status"])
def test_failing_component_stops_its_robot_and_reports_the_source_line(module: str, where: str) -> None:
    verdict = run(module, does="fails", where=where)
    assert moved(verdict) < 0.2
    assert "system tool failed: " in verdict.notes[0]
    assert verdict.notes[0].endswith(f"{module}.py:28: ValueError: {where}")


def test_oversized_payload_stops_the_robot(module: str) -> None:
    verdict = run(module, does="shouts")
    assert "system tool sends 307 bytes, must be at most 200" in verdict.notes[0]


def test_failing_device_ends_the_run_and_reports_the_source_line(module: str) -> None:
    with pytest.raises(PluginError, match=r"device of system tool failed: .*\.py:\d+: ValueError: device"):
        run(module, does="fails", where="device")


@pytest.mark.parametrize("where", ["judge", "appointing"])
def test_failing_evaluator_ends_the_run_and_reports_the_source_line(module: str, where: str) -> None:
    with pytest.raises(PluginError, match=rf"evaluator of system tool failed: .*\.py:\d+: ValueError: {where}"):
        run(module, does="fails", where=where)


@pytest.mark.parametrize(
    ("use", "options", "says"),
    [
        ("nowhere:Tool", {}, "systems[0].use is 'nowhere:Tool', there is no module 'nowhere'"),
        ("{}:Tol", {}, "has no 'Tol'; did you mean 'Tool'?"),
        ("{}:Watch", {}, ":Watch is not a subclass of System"),
        ("{}:Tool", {"doze": 1}, "cannot be constructed from its options: "),
        ("{}:Tool", {"does": "complains"}, "robots is too few"),
        ("tool", {}, "must be package.module:name, or an installed entry point"),
    ],
)
def test_check_reports_why_a_system_cannot_run(module: str, use: str, options: dict[str, Any], says: str) -> None:
    with pytest.raises(InputError) as refused:
        parse(WORLD.format(use.format(module), options), "")
    (problem,) = refused.value.problems
    assert says in problem


RELAYED = """
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.systems.shared_log.relay import MeshChannel

class Greeting(System):
    def component(self, robot):
        return Greeter(robot)
    def judge(self, scenario, names):
        return Last()

class Greeter(SystemComponent):
    def __init__(self, robot):
        self.index, self.channel, self.got = robot.config.index, MeshChannel(robot, "greeting"), ""
    def observe(self, context):
        if self.index == 0 and context.tick % 20 == 0:
            self.channel.send([2], b"hello")
        for sender, payload in self.channel.receive():
            self.got = f"{sender} {payload.decode()}"
    def status(self):
        return {"got": self.got}

class Last(Judge):
    got = None
    def look(self, record):
        if all(record.status):
            self.got = [status.systems["greeting"]["got"] for status in record.status]
    def metrics(self):
        return {"got": self.got}
"""
CHAIN = """
file_version: 1
name: chain
bounds_m: [[-9, -9], [9, 9]]
radio: {range_m: 7}
robots:
  - {name: a, vehicle: rover, position_m: [-5, 0]}
  - {name: b, vehicle: rover, position_m: [0, 0]}
  - {name: c, vehicle: rover, position_m: [5, 0]}
mission: {behaviour: go_to, goals_m: {a: [-5, 0], b: [0, 0], c: [5, 0]}}
systems: [{use: "relayed_greeting:Greeting"}]
duration_s: 4
"""


@pytest.mark.slow
@pytest.mark.parametrize("log", ["", "agreement: {}"])
def test_a_mesh_channel_reaches_a_robot_out_of_radio_range(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, log: str):
    (tmp_path / "relayed_greeting.py").write_text(RELAYED)
    monkeypatch.syspath_prepend(str(tmp_path))
    assert judged_run(parse(CHAIN + log, ""), 0).metrics["got"] == ["", "", "0 hello"]


class Bounding(SystemComponent):
    def constraints(self) -> list[VelocityConstraint]:
        return [VelocityConstraint((4.0, 3.0), 0.1, "tool")]


def test_constraint_of_a_component_bounds_the_speed_along_its_direction(orders, at) -> None:
    agent = Agent(orders(count=1, redundancy=0, systems=(Equipment(lambda *_: Bounding(), None),)))
    place, speeds = (0.0, 0.0, 1.0), []
    for tick in range(20):
        agent.tick(at(tick, place))
        place, (east, north, _) = agent.parts.shield.setpoint, agent.parts.shield.velocity
        speeds.append(0.8 * east + 0.6 * north)
    assert max(speeds) == pytest.approx(0.1)  # the goal is due east


def test_a_component_that_is_added_after_the_start_gets_its_hooks_called() -> None:
    met = []

    class Greeter(SystemComponent):
        def meet(self, sender):
            met.append(sender)

    components = Components()
    components.make([], None)
    components.add(Greeter())
    components.meet(3)
    assert met == [3]
