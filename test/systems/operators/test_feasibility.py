"""Impossible orders: refused by the station, and denied alike by all replicas of the log."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import replace
from functools import cache

import msgspec
import numpy as np
import pytest

from swarm_consensus.agreement.machines import unpack
from swarm_consensus.errors import InputError
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.ledger import Ledger, Seat, Stage
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.operators.commands import Brought, Objection, bring
from swarm_consensus.systems.operators.configuration import orders_of
from swarm_consensus.systems.operators.feasibility import Feasibility
from swarm_consensus.systems.operators.order_syntax import Behave, Form, OrderValidator, order
from swarm_consensus.systems.operators.orders import OrderDesk, packet_of
from swarm_consensus.systems.operators.roles import Order, Ruling, ruling_of, sign
from swarm_consensus.systems.operators.station import OperatorStation, body_from, desk
from swarm_consensus.systems.operators.status import RecentRulings, read

NAMES = ("rover", "drone")
WORLD = {
    "file_version": 1,
    "name": "yard",
    "bounds_m": [[-10, -10], [10, 10]],
    "altitude_m": [0.3, 3],
    "radio": {"range_m": 30},
    "obstacles": [
        {"polygon_m": [[2, -1], [4, -1], [4, 1], [2, 1]], "height_m": 1},
        {"polygon_m": [[2, 4], [4, 4], [4, 6], [2, 6]], "keep_out": True},
        {"polygon_m": [[-7, -11], [-6, -11], [-6, 11], [-7, 11]], "height_m": 1},  # closes off the west for rovers
    ],
    "robots": [
        {"name": "rover", "vehicle": "rover", "position_m": [0, 0]},
        {"name": "drone", "vehicle": "multirotor", "position_m": [0, 2, 1]},
    ],
    "agreement": {},
    "security": {"seal": "identity"},
    "operators": [{"name": "ada", "role": "administrator"}],
    "duration_s": 10,
}
LONGEST = "route " + " ".join(f"{1 + step / 100},-5.67,1.23" for step in range(16))


def parsed(**changes: object) -> Scenario:
    return parse(json.dumps(WORLD | changes), "yard")


def configs_of(scenario: Scenario) -> Sequence[AgentConfig]:
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)), equipped=False)


@cache
def station() -> OperatorStation:
    return desk(parsed(), "ada", (), "simulated")


def body(words: str, to: Sequence[str] = ()) -> Order:
    """Parse an order without checking it."""
    found = body_from(words.split(), NAMES, lambda _: pytest.fail("no key is needed"), to)
    assert isinstance(found, Order)
    return found


class Replica:
    """A robot's desk. `propose` returns its log entry for an order, and `apply` rules on any entry."""

    def __init__(self, retired: bool = False, **changes: object) -> None:
        config = configs_of(parsed(**changes))[0]
        assert config.trust is not None
        first = Seat(stage=Stage.LEFT, retired=True) if retired else Seat()
        self.desk = OrderDesk(config, config.trust, 480, fleet=Ledger([first, Seat()]))
        self.index = 0

    def propose(self, given: Order, number: int = 1) -> bytes:
        self.desk.take_request(packet_of(sign(station().key, number, given, station().swarm)), number)
        commands, _ = self.desk.wanted(number)
        assert all(len(command) + 24 <= 480 for command in commands)  # with the log's own fields
        found = unpack(commands[-1])
        assert found is not None
        return found[1]

    def apply(self, entry: bytes) -> Ruling:
        self.index += 1
        return ruling_of(self.desk.machine.apply(self.index, entry))


# A rover keeps 0.18 + 0.18 + 0.02 m from walls, a multirotor 0.07 + 0.2 + 0.02 m, and 0.2 m from the band's ends.
@pytest.mark.parametrize(
    ("words", "to", "why"),
    [
        ("goto 3 0", [], "the goal [3, 0] is inside an obstacle: rover must stay 0.38 m from it"),
        ("goto 1.7 0 2", [], "the goal [1.7, 0] is 0.30 m from an obstacle: rover must stay 0.38 m from it"),
        (
            "goto 3 0 1.2",
            ["drone"],
            "the goal [3, 0] is inside an obstacle: drone must stay 0.29 m from it, or fly at 1.29 m",
        ),
        ("goto 3 5", ["drone"], "the goal [3, 5] is inside a keep-out zone: drone must stay 0.29 m from it"),
        ("goto 9.7 0", ["rover"], "the goal [9.7, 0] is 0.30 m from the fence, must be 0.38 m for rover"),
        ("goto 0 0 2.9", [], "the altitude is 2.9 m, must be 0.5 to 2.8 m for drone"),
        ("route 0,3 3,0 5,0", ["rover"], "the waypoint [3, 0] is inside an obstacle: rover must stay 0.38 m from it"),
        ("route 0,3 11,0", [], "the waypoint [11, 0] is outside of the fence"),
        (LONGEST + " 0,0", [], "the route has 17 waypoints, must have 1 to 16"),
        (LONGEST.replace("1.15,-5.67", "3,5"), [], "the waypoint [3, 5] is inside a keep-out zone"),
        ("altitude 0.4", [], "the altitude is 0.4 m, must be 0.5 to 2.8 m for drone"),
        ("altitude 2", ["rover"], "it addresses only ground robots, which have no altitude: choose a multirotor"),
        ("behaviour patrol", [], "there is nothing to patrol: the world file needs mission.points_m"),
    ],
)
def test_the_station_and_the_log_deny_an_impossible_order(words: str, to: list[str], why: str) -> None:
    with pytest.raises(InputError, match=re.escape(why)):
        station().asked(words.split(), to)
    entry = Replica().propose(body(words, to))
    ruling = Replica().apply(entry)
    assert not ruling.allowed
    assert ruling.why.startswith(why)
    assert Replica(obstacles=[]).apply(entry) == ruling  # as when the log is replayed with an edited world file


@pytest.mark.parametrize(
    ("words", "to"),
    [
        ("goto 3 0", ["drone"]),
        ("goto 3 0 1.29", ["drone"]),
        ("goto 1.62 0 9", ["rover"]),
        ("goto -8 0", ["drone"]),
        ("altitude 2.8", []),
        (LONGEST, []),
    ],
)
def test_orders_at_the_bounds_are_allowed(words: str, to: list[str]) -> None:
    assert station().asked(words.split(), to) == body(words, to)
    assert Replica().apply(Replica().propose(body(words, to))).allowed


@pytest.mark.parametrize(
    ("words", "why"),
    [
        ("route 0,3 -8,0", "the waypoint [-8, 0] is closed off from rover"),
        ("route 0,nan", "'nan' must be a number between -1000000 and 1000000"),
        ("route 1", "'1' must be X,Y or X,Y,Z"),
        ("altitude", "'altitude' takes Z, m"),
    ],
)
def test_the_station_refuses(words: str, why: str) -> None:
    with pytest.raises(InputError, match=re.escape(why)):
        station().asked(words.split(), [])


def test_a_route_that_is_too_long_for_the_log_is_refused_with_the_bound() -> None:
    with pytest.raises(InputError, match=r"at most agreement\.message_bytes, 240"):
        desk(parsed(agreement={"message_bytes": 240}), "ada", LONGEST.split(), "simulated")


def test_retired_robots_and_the_base_take_no_goal_but_a_stop_is_never_denied() -> None:
    replica = Replica(retired=True)
    why = [
        replica.apply(replica.propose(body(words, to), number)).why
        for number, (words, to) in enumerate(
            [("arm", ["rover"]), ("behaviour follow rover", []), ("land", ["rover"]), ("goto 3 0", [])], 1
        )
    ]
    assert why == [
        "it addresses only retired robots, such as rover: choose others",
        "rover is retired: choose another robot",
        "",
        "",  # only the drone is left, which flies above that wall
    ]
    halt = sign(station().key, 9, order("halt"), station().swarm)
    assert replica.apply(bring(0, 9, halt, None, Objection("no"))).allowed
    config = configs_of(parsed())[0]
    based = Feasibility(replace(config, task=replace(config.task, base=0)))
    assert based(body("goto 0 3", ["rover"])) == "rover is the base, which does not move: choose another robot"


@pytest.mark.parametrize(
    ("earlier", "words", "changes"),
    [
        (["goto 0 3"], "fence -5,-5 5,-5 5,5 -5,5", {"mission": {"goal_m": [8, 8]}}),
        ([], "goto 3 0", {"control": {"starts": "anywhere"}}),  # too low for the rover, which is retired
        ([], "formation 0,0", {"control": {"starts": "anywhere"}}),
    ],
)
def test_the_station_sends_what_the_log_allows_in_some_state(
    earlier: list[str], words: str, changes: dict[str, object]
) -> None:
    side, replica = desk(parsed(**changes), "ada", (), "simulated"), Replica(retired="control" in changes)
    for number, each in enumerate([*earlier, words], 1):
        given = side.asked(each.split(), [])
        assert isinstance(given, Order)
        assert replica.apply(replica.propose(given, number)).why == ""


def test_the_command_line_knows_who_is_pulled_along() -> None:
    def followers(words: str, to: list[str], **changes: object) -> Sequence[str]:
        return desk(parsed(**changes), "ada", words.split(), "simulated", to=to).followers

    assert followers("goto 0 3", ["rover"]) == ["drone"]
    assert followers("goto 0 3", []) == followers("halt", ["rover"]) == []
    assert followers("goto 0 3", ["rover"], mission={"goal_m": [8, 8]}) == []


def test_an_objection_that_rests_on_a_geofence_lapses_with_it() -> None:
    current, lagging = Replica(), Replica()
    low = current.propose(body("fence -5,-5 1,-5 1,5 -5,5 0.3..1.5"))
    assert current.apply(low).allowed
    assert lagging.apply(low).allowed
    assert current.apply(current.propose(body("altitude 2"), 2)).why.endswith("must be 0.5 to 1.3 m for drone")
    assert "0.10 m from the fence" in current.apply(current.propose(body("goto 0.9 3"), 3)).why
    assert current.apply(current.propose(body("fence -5,-5 1,-5 1,5 -5,5"), 4)).allowed
    assert current.apply(lagging.propose(body("altitude 2"), 5)).allowed


def test_a_geofence_must_contain_the_end_of_a_route() -> None:
    replica = Replica()
    assert replica.apply(replica.propose(body("route 8,8 0,8"))).allowed
    ruling = replica.apply(replica.propose(body("fence -5,-5 5,-5 5,5 -5,5"), 2))
    assert ruling.why == "the fence leaves out the goal [0, 8]"
    assert replica.apply(replica.propose(body("fence -5,-5 5,-5 5,9 -5,9"), 3)).allowed


def test_an_entry_of_a_released_version_keeps_its_ruling() -> None:
    """Versions up to 0.2.0 wrote `Brought`, and allowed a goal in a wall. They also decode every entry as one."""
    request = sign(station().key, 1, body("goto 3 0"), station().swarm)
    assert Replica().apply(msgspec.msgpack.encode(Brought(0, 1, request))).allowed
    assert msgspec.msgpack.decode(Replica().propose(body("goto 3 0")), type=Brought) == Brought(0, 1, request)


def test_external_robots_know_the_missions_own_behaviour() -> None:
    scenario = parsed(
        mission={"behaviour": "swarm_consensus.motion.behaviours.rendezvous:rendezvous"}, external={"robots": ["rover"]}
    )
    given, settings = order("behaviour", Behave(scenario.mission.behaviour)), orders_of(scenario)
    configs = configs_of(scenario)
    assert configs[0].task.behaviour == "external"
    assert [OrderValidator(config, behaviour=settings.behaviour)(given) for config in configs] == ["", ""]


def test_a_status_reports_each_new_ruling_for_two_seconds() -> None:
    replica = Replica()
    recent = RecentRulings(replica.desk.machine, rate=20)
    assert recent.reports(0) == ()
    rulings = tuple([replica.apply(replica.propose(body(f"goto {x} 0"), x)) for x in (1, 3)])
    (report,) = recent.reports(10)
    assert report.rulings == rulings
    assert [*read(report.entries())] == [*recent.reports(50)] == [report]
    assert recent.reports(51) == ()


@pytest.mark.parametrize(
    ("stacked", "slots", "is_refused"),
    [(False, [[0, 0, 0], [0, 0, 2]], True), (True, [[0, 0, 0], [0, 0, 2]], False), (False, [[0, 0], [3, 0, 2]], False)],
)
def test_slots_above_each_other_need_stacked_flight(stacked: bool, slots: list[list[float]], is_refused: bool) -> None:
    drones = [{"name": name, "vehicle": "copter_450", "position_m": [0, y, 3]} for name, y in (("a", -4), ("b", 4))]
    scenario = parsed(robots=drones, altitude_m=[1, 9], control={"stacked_flight": stacked})
    assert (
        "control.stacked_flight" in Feasibility(configs_of(scenario)[0])(order("formation", Form(slots)))
    ) == is_refused


def test_slots_of_an_order_are_not_compared_if_no_fleet_has_so_many_robots(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Feasibility, "_columns", lambda *_: pytest.fail("it compares all pairs"))
    with pytest.raises(InputError, match="257 places for 2 robots"):
        station().asked(["formation", *["1,1"] * 257], [])
