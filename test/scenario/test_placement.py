"""Start positions: separated, clear of obstacles, connected and reproducible; scaling of robot count and duration."""

from typing import Any

import msgspec
import numpy as np
import pytest
import shapely
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from swarm_consensus.errors import InputError
from swarm_consensus.graph import is_connected
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place, separation, start_links
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.refit import with_duration, with_robots

PILLAR = [[-0.5, -0.5], [0.5, -0.5], [0.5, 0.5], [-0.5, 0.5]]


def scenario(robots: list[dict[str, Any]], **parts: Any) -> Scenario:
    content = {
        "file_version": 1,
        "name": "small",
        "bounds_m": [[-6, -6], [6, 6]],
        "radio": {"range_m": 5},
        "robots": robots,
        "duration_s": 10,
    }
    return msgspec.convert(content | parts, Scenario)


def group(name: str, vehicle: str, count: int, spacing: float = 0.3, half: float = 4.0, **more: Any) -> dict[str, Any]:
    polygon = [[-half, -half], [half, -half], [half, half], [-half, half]]
    return {
        "group": name,
        "vehicle": vehicle,
        "count": count,
        "spawn": {"polygon_m": polygon, "spacing_m": spacing},
        **more,
    }


def drawn(world: Scenario, seed: int = 0) -> tuple[PlacedRobot, ...]:
    return place(world, np.random.default_rng(seed))


def test_explicit_position_is_used_bit_for_bit() -> None:
    (robot,) = drawn(scenario([{"name": "a", "vehicle": "multirotor", "position_m": [0.1, 1 / 3, 0.7]}]))
    assert robot.position.tolist() == [0.1, 1 / 3, 0.7]
    assert robot.reference.tolist() == robot.position.tolist()
    assert robot.speed == VEHICLES["multirotor"].speed


def test_rover_starts_on_the_ground_with_its_setpoint_at_the_lookahead_point() -> None:
    half_turn = np.pi
    (robot,) = drawn(scenario([{"name": "a", "vehicle": "rover", "position_m": [1, 2], "heading_rad": half_turn}]))
    model = VEHICLES["rover"]
    assert robot.position.tolist() == [1, 2, model.height]
    np.testing.assert_allclose(robot.reference, [1 - model.lookahead, 2, model.height], atol=1e-15)


def test_explicit_positions_consume_no_random_numbers() -> None:
    rng = np.random.default_rng(0)
    place(scenario([{"name": "a", "vehicle": "rover", "position_m": [1, 2]}]), rng)
    assert rng.random() == np.random.default_rng(0).random()


def test_placement_is_determined_by_the_seed() -> None:
    world = scenario([group("r", "rover", 5), group("d", "multirotor", 5)])
    first, again, other = drawn(world, 1), drawn(world, 1), drawn(world, 2)
    assert [robot.position.tobytes() for robot in first] == [robot.position.tobytes() for robot in again]
    assert [robot.position.tobytes() for robot in first] != [robot.position.tobytes() for robot in other]
    assert [robot.name for robot in first] == [f"r_{i}" for i in range(1, 6)] + [f"d_{i}" for i in range(1, 6)]


def test_robots_keep_the_order_of_the_file() -> None:
    middle = {"name": "m", "vehicle": "rover", "position_m": [0, 0]}
    assert [robot.name for robot in drawn(scenario([group("a", "rover", 2), middle, group("b", "rover", 1)]))] == [
        "a_1",
        "a_2",
        "m",
        "b_1",
    ]


@pytest.mark.release
@settings(deadline=None, max_examples=60)
@given(
    seed=st.integers(0, 2**32),
    rovers=st.integers(1, 8),
    drones=st.integers(1, 8),
    spacing=st.floats(0.1, 1.2),
    heading=st.floats(-4, 4),
    reach=st.floats(2.5, 8),
    walls=st.sampled_from(["pass", "block"]),
)
def test_a_drawn_start_is_inside_apart_clear_and_connected(
    seed: int, rovers: int, drones: int, spacing: float, heading: float, reach: float, walls: str
) -> None:
    world = scenario(
        [
            {"name": "m", "vehicle": "rover", "position_m": [2, 2], "heading_rad": -heading},
            group("r", "rover", rovers, spacing, heading_rad=heading),
            group("d", "multirotor", drones, spacing),
        ],
        obstacles=[{"polygon_m": PILLAR}],
        radio={"range_m": reach, "walls": walls},
    )
    try:
        robots = drawn(world, seed)
    except InputError:
        assume(False)
    assert len(robots) == 1 + rovers + drones
    pillar, area = shapely.Polygon(PILLAR), shapely.box(-4, -4, 4, 4)
    for robot in robots:
        model = VEHICLES[robot.vehicle]
        for point in (robot.position, robot.reference):
            assert pillar.distance(shapely.Point(point)) >= model.radius + model.reach
        assert area.contains(shapely.Point(robot.position))
    for i, first in enumerate(robots):
        for second in robots[:i]:
            same = first.name[0] == second.name[0]
            least = max(separation(first.model, second.model), spacing if same else 0.0)
            assert np.linalg.norm(first.position - second.position) >= least
            assert np.linalg.norm(first.reference - second.reference) >= least
    links = start_links(world, robots)
    assert is_connected(links)
    assert (links == links.T).all()
    assert not links.diagonal().any()
    # the world file in the run folder reproduces the same placement and passes the check
    placed = as_placed(world, robots)
    assert check(placed) == []
    again = drawn(parse(dump(placed), "world.yaml"), seed + 1)
    for one, other in zip(robots, again, strict=True):
        assert one.position.tobytes() == other.position.tobytes()
        assert (one.name, one.vehicle, one.heading, one.speed, one.sensors) == (
            other.name,
            other.vehicle,
            other.heading,
            other.speed,
            other.sensors,
        )


def test_spacing_rule_separates_robots_where_uniform_sampling_does_not() -> None:
    """Baseline: ten rovers drawn uniformly in 3 m x 3 m come closer than 0.72 m for each of these seeds."""
    least = separation(VEHICLES["rover"], VEHICLES["rover"])
    for seed in range(20):
        spots = np.random.default_rng(seed).uniform(-1.5, 1.5, (10, 2))
        assert shapely.STRtree(shapely.points(spots)).query(
            shapely.points(spots), predicate="dwithin", distance=least
        ).shape[1] > len(spots)
        nearest = [
            np.linalg.norm(a.position - b.position)
            for robots in [drawn(scenario([group("r", "rover", 10, half=1.7)]), seed)]
            for i, a in enumerate(robots)
            for b in robots[:i]
        ]
        assert min(nearest) >= least


@pytest.mark.parametrize("vehicle", ["rover", "multirotor"])
def test_longest_link_is_the_range_minus_margin_and_both_tracking_error_bounds(vehicle: str) -> None:
    longest = 5 - 0.1 - 2 * VEHICLES[vehicle].reach  # both lookahead points are offset in the same direction
    height = [1.0] if vehicle == "multirotor" else []

    def pair(distance: float) -> Scenario:
        return scenario(
            [
                {"name": name, "vehicle": vehicle, "position_m": [x, 0, *height]}
                for name, x in (("a", 0.0), ("b", distance))
            ]
        )

    near, far = pair(longest - 1e-9), pair(longest + 1e-9)
    assert start_links(near, drawn(near)).tolist() == [[False, True], [True, False]]
    assert not start_links(far, drawn(far)).any()


def test_rovers_back_to_back_are_linked_only_if_their_lookahead_points_are_in_range() -> None:
    # the centres are 4.5 m apart, below the longest link of 4.54 m; the lookahead points (0.10 m) are 4.7 m apart
    back_to_back = scenario(
        [
            {"name": "a", "vehicle": "rover", "position_m": [0, 0], "heading_rad": np.pi},
            {"name": "b", "vehicle": "rover", "position_m": [4.5, 0]},
        ]
    )
    assert not start_links(back_to_back, drawn(back_to_back)).any()


def test_a_wall_cuts_a_link_only_where_walls_block_and_only_below_its_top() -> None:
    def pair(walls: str, height: float) -> Scenario:
        return scenario(
            [{"name": name, "vehicle": "multirotor", "position_m": [x, 0, 1]} for name, x in (("a", -1), ("b", 1))],
            obstacles=[{"polygon_m": PILLAR, "height_m": height}],
            radio={"range_m": 5, "walls": walls},
        )

    linked = [
        bool(start_links(world, drawn(world)).any())
        for world in (pair("pass", 2), pair("block", 2), pair("block", 0.5))
    ]
    assert linked == [True, False, True]


def test_groups_clear_the_fence_even_where_their_area_does_not() -> None:
    world = scenario([group("r", "rover", 10, half=9.0)], radio={"range_m": 20})
    for robot in drawn(world):
        assert np.abs(robot.position[:2]).max() <= 6 - VEHICLES["rover"].radius - VEHICLES["rover"].reach


def test_no_group_starts_on_a_dock() -> None:
    docks = [{"name": "pad", "position_m": [0, 0], "reach_m": 2.5}]
    found = place(scenario([group("r", "rover", 9)], docks=docks), np.random.default_rng(0))
    assert min(np.hypot(*robot.position[:2]) for robot in found) > 2.5


def test_too_small_spawn_area_reports_its_capacity() -> None:
    with pytest.raises(InputError, match=r"group 'r' has count 30, but its spawn area holds only \d+, each clear"):
        drawn(scenario([group("r", "rover", 30, half=1.0)]))


def test_spawn_areas_out_of_radio_range_are_reported() -> None:
    corner = [[-5, -5], [-4, -5], [-4, -4], [-5, -4]]
    far = {"group": "f", "vehicle": "rover", "count": 1, "spawn": {"polygon_m": corner, "spacing_m": 1}}
    with pytest.raises(InputError, match=r"none of 60 starts drawn is connected at radio\.range_m 2"):
        drawn(scenario([{"name": "a", "vehicle": "rover", "position_m": [4, 4]}, far], radio={"range_m": 2}))


@pytest.mark.parametrize(
    ("counts", "total", "expected"),
    [
        ([6, 6], 12, [6, 6]),
        ([6, 6], 13, [7, 6]),  # a tie goes to the first
        ([4, 1], 10, [8, 2]),
        ([5, 3], 4, [3, 1]),  # exact shares 2.5 and 1.5: the remainders tie
        ([7, 2, 1], 5, [3, 1, 1]),  # exact shares 3.5, 1 and 0.5: a tie again
        ([20, 1, 1], 4, [2, 1, 1]),  # no group vanishes
    ],
)
def test_groups_scale_in_proportion(counts: list[int], total: int, expected: list[int]) -> None:
    world = scenario([group(f"g{i}", "rover", count) for i, count in enumerate(counts)])
    assert [robot.count for robot in with_robots(world, total).robots] == expected


def test_individually_named_robots_are_not_scaled() -> None:
    single = {"name": "a", "vehicle": "rover", "position_m": [5, 5]}
    world = with_robots(scenario([single, group("r", "rover", 2)]), 6)
    assert [robot.count for robot in world.robots] == [None, 5]


@pytest.mark.parametrize(
    ("count", "sentence"),
    [
        (1, "--robots is 1, must be at least 2 in this world"),
        (0, "--robots is 0, must be at least 2 in this world"),
        (300, "--robots 300: robots has 300 robots, must have at most 256; use fewer"),
        (3, "--robots 3: faults[0].robot is 'r_3', there is no such robot; did you mean 'r_2'?"),
    ],
)
def test_impossible_robot_count_is_reported(count: int, sentence: str) -> None:
    single = {"name": "a", "vehicle": "rover", "position_m": [5, 5]}
    world = scenario([single, group("r", "rover", 3)], faults=[{"robot": "r_3", "crash_s": 1}])
    with pytest.raises(InputError) as caught:
        with_robots(world, count)
    assert caught.value.problems == (sentence,)


def test_world_without_groups_cannot_be_scaled() -> None:
    world = scenario([{"name": "a", "vehicle": "rover", "position_m": [5, 5]}])
    assert with_robots(world, 1) is world
    with pytest.raises(InputError, match="--robots is 2, but this world names its 1 robots one by one"):
        with_robots(world, 2)


def test_shortened_run_drops_later_events_and_stays_valid() -> None:
    world = scenario(
        [group("r", "rover", 3)],
        radio={
            "range_m": 5,
            "partitions": [
                {"from_s": 1, "until_s": 9, "groups": [["r_1"]]},
                {"from_s": 5, "until_s": 9, "groups": [["r_1"]]},
            ],
        },
        faults=[{"robot": "r_1", "crash_s": 1, "restart_s": 8}, {"robot": "r_2", "crash_s": 5}],
        expect={"arrived_within_m": 1, "by_s": 9},
    )
    short = with_duration(world, 5)
    assert check(short) == []
    assert (len(short.faults), len(short.radio.partitions), short.expect.by_s) == (1, 1, 5.0)
    assert with_duration(world, 10) == world


@pytest.mark.parametrize("duration", [0.0, -1.0, 0.04, float("nan"), float("inf"), 1e7])
def test_invalid_duration_is_rejected(duration: float) -> None:
    with pytest.raises(InputError, match=r"--duration is .*, must be between 0.05 and 1000000 seconds"):
        with_duration(scenario([group("r", "rover", 3)]), duration)
