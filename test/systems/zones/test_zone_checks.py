"""Bad zones are refused by name."""

import math

import pytest
from two_halls import box, halls, opening

from swarm_consensus import InputError
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options

EAST, DOOR = opening("east", 0.0, 1.0, direction_rad=0), opening("gate", 0.0, door=True)
CIRCLE = [[math.cos(step / 200), math.sin(step / 200)] for step in range(1025)]
DRONE = {"vehicles": {}, "robots": [{"name": "r0", "vehicle": "crazyflie", "position_m": [-4, 0, 1]}]}
WEST = EAST | {"name": "west", "direction_rad": 3.14}
SHELF = {"places": [{"name": "shelf", "at_m": [5, 0]}]}


@pytest.mark.parametrize(
    ("zones", "keys", "words"),
    [
        ([{"name": "bow", "polygon_m": [[2, 0], [4, 2], [4, 0], [2, 2]]}], {}, "'bow'.* must not cross"),
        ([{"name": "far", "polygon_m": box(8, 0, 9, 1)}], {}, "'far'.* outside the geofence"),
        ([EAST, WEST], {}, "'west'.* against the 0 of zone 'east'"),
        ([EAST, EAST], {}, "'east', which zones.0. already uses"),
        ([EAST | {"name": "a,b"}], {}, "without , and :"),
        ([EAST | {"direction_rad": 90}], {}, "'east'.* if you meant degrees"),
        ([EAST | {"speed_m_s": 0}], {}, "speed_m_s is 0"),
        ([EAST | {"polygon_m": "here"}], {}, "polygon_m is"),
        ([DOOR | {"capacity": 2}], {}, "'gate'.* must be 1 for a door"),
        ([DOOR], {"agreement": None}, "agreement is missing.*'gate'"),
        ([DOOR], {"doors": [{"zone": "gat"}]}, "did you mean 'gate'"),
        ([], {"doors": [{"zone": "gate"}]}, "no such zone"),
        ([DOOR], DRONE, "'gate'.* cannot wait in a door"),
        ([DOOR | {"polygon_m": box(-4, 0, 0, 1)}], {}, "position_m is in zone 'gate', which is a door"),
        ([DOOR], {"places": [{"name": "bay", "at_m": [0, 0], "parking": True}]}, "parking is true in zone 'gate'"),
        ([EAST | {"name": f"z{number}"} for number in range(129)], {}, "at most 128"),
        ([{"name": "round", "polygon_m": CIRCLE}], {}, "at most 1024"),
        ([EAST], SHELF, "'shelf'.* can be reached but not left.*'east'"),
        ([WEST], SHELF, "'shelf'.* cannot be reached.*'west'"),
        ([WEST], {"mission": {"behaviour": "go_to", "goal_m": [5, 0]}}, "goal_m has .* cannot be reached"),
    ],
)
def test_a_bad_zone_gets_one_sentence(zones, keys, words) -> None:
    with pytest.raises(InputError, match=words) as refusal:
        resolve(Options(halls([[-4, 0]], [], (0.0,), 1.0, zones=zones, **keys)))
    assert len(refusal.value.problems) == 1


def test_a_short_lane_in_a_thin_wall_is_one_way_too() -> None:
    with pytest.raises(InputError, match="can be reached but not left"):
        resolve(Options(halls([[-4, 0]], [], (0.0,), zones=[opening("east", 0.0, direction_rad=0)], **SHELF)))


def test_a_place_with_a_way_back_is_accepted() -> None:
    assert resolve(Options(halls([[-4, 0]], [], (0.0, 3.0), 1.0, zones=[EAST], **SHELF))).zones
