"""The outcome that the console shows for each kind of order, on a simulated drone and rover."""

from __future__ import annotations

from contextlib import closing

import pytest

from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.options import Options

WORLD = {
    "file_version": 1,
    "name": "field",
    "bounds_m": [[-8, -6], [8, 6]],
    "altitude_m": [0.8, 4],
    "radio": {"range_m": 60},
    "control": {"rate_hz": 10},
    "vehicles": {"quad": {"kind": "multirotor", "like": "crazyflie"}},
    "robots": [
        {"name": "d", "vehicle": "quad", "position_m": [-4, 1, 1.2]},
        {"name": "r", "vehicle": "rover", "position_m": [-4, -1]},
    ],
    "mission": {"behaviour": "go_to", "goals_m": {"d": [-4, 1], "r": [7.5, -1]}},
    "armed": False,
    "sortie": {"boot_s": 0.5},
    "duration_s": 600,
}
GROUND = "on the ground, disarmed: waiting for an order to arm"
STEPS = [  # an order, and the outcomes that follow it in turn; a cause stands for "not carried out"
    ("goto -1 0", {GROUND: "d", "not armed yet": "r"}),
    ("fence -7,-5 5,-5 5,5 -7,5", {"obeyed": "dr"}),  # it leaves out the mission's goal, which `goto` has replaced
    ("arm", {"under_way": "d", "obeyed": "r"}, {"obeyed": "dr"}),
    ("halt", {"obeyed": "dr"}),
    ("route -3,2 -1,2", {"halted by player": "dr"}),
    ("behaviour go_to", {"halted by player": "dr"}),
    ("altitude 2.5", {"halted by player": "d"}),
    ("resume", {"obeyed": "dr"}),
    ("altitude 1.2", {"obeyed": "d"}),
    ("goto -1 0", {"under_way": "dr"}, {"obeyed": "dr"}),
    ("land", {"under_way": "d", "obeyed": "r"}, {"obeyed": "dr"}),
    ("goto 2 0", {GROUND: "d", "landed": "r"}),
    ("home", {GROUND: "d", "under_way": "r"}, {GROUND: "d", "obeyed": "r"}),
    ("disarm", {"obeyed": "dr"}),
    ("resume", {GROUND: "d", "disarmed by player": "r"}),
]


def newest(session: Session) -> dict[str, str]:
    line = session.station.lists()["orders"][0]
    robots = {kind: names for kind, names in line.items() if isinstance(names, list) and names} | line["hindered"]
    return {kind: "".join(names) for kind, names in robots.items()}


@pytest.mark.release
def test_an_order_is_obeyed_only_once_it_has_had_its_effect() -> None:
    with closing(Session(Options(WORLD, physics="kinematic"))) as session:
        session.advance(3.0)
        for words, *outcomes in STEPS:
            assert session.station.give(words.split(), []) == ""
            may_obey = "".join(each.get("obeyed", "") for each in outcomes)
            for expected in outcomes:
                end = session.engine.time + 30.0
                while (found := newest(session)) != expected:
                    assert session.engine.time < end, (words, found)
                    assert set(found.get("obeyed", "")) <= set(may_obey), (words, found)
                    session.advance(0.5)
