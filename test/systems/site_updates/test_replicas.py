"""The state of a replica follows from the log alone, whatever the robot's folder has."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from site_updates import delivery, depot, restart_with_folder, settle, started, versions
from two_halls import OPERATED, box, halls, order, until

from swarm_consensus import Simulation
from swarm_consensus.agreement.premises import PremiseError
from swarm_consensus.agreement.sessions import Sessions
from swarm_consensus.robot.agent import Agent
from swarm_consensus.scenario import identities
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.identities import simulated_key
from swarm_consensus.systems.operators.commands import UNEXPLAINED, Commands, Objection, bring
from swarm_consensus.systems.operators.order_syntax import Fence, Goto, OrderValidator, fleet_of
from swarm_consensus.systems.operators.order_syntax import order as order_of
from swarm_consensus.systems.operators.roles import ruling_of, sign
from swarm_consensus.systems.operators.world_objections import WorldObjections
from swarm_consensus.systems.shared_log.component import LogComponent

WEST = box(-8, -5, 0, 5)
BATTERY = {"capacity_j": 1e4, "idle_w": 1, "motion_j_m": 5, "charge_w": 40, "start": {"r0": 0.05}}


def command(at, action, **keys):
    return {"at_s": at, "operator": "ada", "order": action, "heard_by": ["r0"], **keys}


def machines_of(agent):
    return agent.part(LogComponent).log_node._machines


def replayed(sim, world):
    """Return the snapshot of a new robot with the folder of a world, after the entries that the first has applied."""
    agent = Disks().making(Agent)(agent_configs(Simulation(world).scenario, sim._engine.robots)[0])
    log, sessions = sim._loop.agents[0].part(LogComponent).log_node.state.log, Sessions(machines_of(agent))
    for index, entry in enumerate(log.between(1, log.applied), 1):
        sessions.apply(index, entry.data)
    return msgspec.msgpack.decode(machines_of(agent).snapshot())[2]


@pytest.mark.slow
def test_every_state_machine_ends_alike_with_folders_that_differ_in_all_of_the_site():
    room = {"name": "room", "polygon_m": box(-4.8, -5, -4.4, 5), "capacity": 1}
    work = {"zones": [room], "docks": [{"name": "west", "position_m": [-2.5, -3]}], "agreement": {"permits": {}}}
    commands = [
        command(1, "fence", polygon_m=box(-8, -5, 7, 5), altitude_m=[0.5, 3]),
        command(1.5, "fence", polygon_m=box(-8, -5, 9, 5)),
        command(2, "goto", goal_m=[-6, -4], to=["r1"]),
        command(2.5, "task", task="order"),
        order(9, "close", "room"),
    ]
    keys = OPERATED | {"battery": BATTERY, "tasks": [delivery("order")]}
    sim = started(depot(**work, **keys, commands=commands), 10.0)
    own = msgspec.msgpack.decode(machines_of(sim._loop.agents[0]).snapshot())[2]
    assert all(msgspec.msgpack.decode(own[name])[0] for name in ("zones", "permit", "tasks"))  # tokens, or submissions
    other = {"bounds_m": [[-7, -3.8], [10, 4.5]], "altitude_m": [0.3, 2], "places": [], "tasks": []}
    hall = {"name": "hall", "polygon_m": box(1, 1, 3, 3), "capacity": 2}
    docks = {"docks": [{"name": "east", "position_m": [8.5, 0]}], "agreement": {"permits": {}}, "battery": BATTERY}
    assert replayed(sim, depot(**OPERATED, **other)) == own
    assert replayed(sim, depot(**OPERATED, **other, **docks, zones=[hall])) == own


@pytest.mark.slow
def test_a_robot_with_a_new_disk_and_the_updated_folder_keeps_to_an_earlier_fence():
    world = halls([[-6, 2], [-6, 0], [-2, -2]], [], mission={"behaviour": "external"}, **OPERATED)
    sim = started(world | {"commands": [command(1, "fence", polygon_m=WEST)]})
    settle(sim, sim.update_site(smaller := world | {"bounds_m": [[-8, -5], [8, 4.5]]}))
    restart_with_folder(sim, [2], smaller, new_computer=True)
    until(sim, lambda _: versions(sim) == [2] * 3)
    reached = max(sim.step(commands={"r2": [0.8, 0, 0, 0]}).positions[2, 0] for _ in range(90))
    assert -1.5 < reached < 0.0


BOB = {"name": "bob", "role": "administrator"}


def fenced_by_ada():
    world = halls([[-6, 2], [-6, 0], [-2, -2]], [], mission={"behaviour": "external"}, **OPERATED)
    return world, started(world | {"commands": [command(1, "fence", polygon_m=WEST)]})


@pytest.mark.parametrize("changes", [{"operators": [BOB]}, {"operators": []}, {"name": "renamed"}], ids=str)
def test_a_robot_does_not_start_on_a_log_that_other_keys_have_signed(changes):
    world, sim = fenced_by_ada()
    with pytest.raises(PremiseError, match=r"differs from the log in the .*initial operators.*restore the folder"):
        restart_with_folder(sim, [2], world | changes)


def test_a_robot_with_a_new_disk_and_another_key_of_an_operator_stands_and_says_why(monkeypatch):
    world, sim = fenced_by_ada()
    own = identities.SimulatedKeys.identity
    monkeypatch.setattr(
        identities.SimulatedKeys, "identity", lambda keys, kind, name: own(keys, kind, name.replace("ada", "new ada"))
    )
    restart_with_folder(sim, [2], world, new_computer=True)
    states = [sim.step(commands={"r2": [0.8, 0, 0, 0]}) for _ in range(60)]
    assert states[-1].positions[2, 0] == pytest.approx(-2.0, abs=0.01)
    assert "differs from the log in the initial operators" in states[-1].status[2].text


def test_an_operator_without_an_initial_role_may_be_added_to_the_folder():
    world, sim = fenced_by_ada()
    restart_with_folder(sim, range(3), world | {"operators": [*OPERATED["operators"], {"name": "bob"}]})
    reached = max(sim.step(commands={"r2": [0.8, 0, 0, 0]}).positions[2, 0] for _ in range(90))
    assert -1.5 < reached < 0.0


class Replica:
    """The orders' state machine in a hall that ends at x = 8 m, with the mission's goal at [4, 0]."""

    def __init__(self) -> None:
        self.config = Simulation(halls([[-6, 0]], [], **OPERATED))._loop.agents[0].config
        rules = OrderValidator(self.config, np.array([[4.0, 0.0]]))
        self.machine = Commands(dict(self.config.trust.people), b"halls", rules)
        self.stated = msgspec.structs.replace(fleet_of(self.config), proposers_check_world=True)

    def why(self, given, fleet, objection=None) -> str:
        number = self.machine.count + 1
        request = sign(simulated_key(b"halls", "operator", "ada"), number, given, b"halls")
        return ruling_of(self.machine.apply(number, bring(0, number, request, fleet, objection))).why


def test_an_entry_of_0_6_0_is_still_judged_by_the_folder_and_a_later_one_by_its_objection():
    replica, wide = Replica(), order_of("fence", Fence([*map(tuple, box(-8, -5, 9, 5))]))
    stored = msgspec.msgpack.decode(msgspec.msgpack.encode([1, 1, None, 0.6, 1.5]), type=type(replica.stated))
    assert replica.why(wide, stored, Objection("no")) == "the fence leaves the bounds of the scenario"
    assert replica.why(wide, replica.stated) == ""
    assert replica.why(wide, None, Objection("")) == UNEXPLAINED
    assert replica.why(order_of("halt"), None, Objection("no")) == ""


def test_an_objection_for_the_goal_of_the_mission_ends_with_an_order_to_go_elsewhere():
    replica, west = Replica(), order_of("fence", Fence([*map(tuple, WEST)]))
    objection = WorldObjections(replica.config, np.array([[4.0, 0.0]]))(west, replica.stated)
    assert replica.why(west, replica.stated, objection) == "the fence leaves out the goal [4, 0]"
    assert replica.why(order_of("goto", Goto([-4.0, 0.0])), None) == ""
    assert replica.why(west, None, objection) == ""
