"""Links among walls that are not on the map, in whole simulations that are judged by the true walls."""

import math
from types import SimpleNamespace
from typing import Any

import msgspec
import numpy as np
import pytest
import shapely
from experiments import line_of_sight
from msgspec import Raw

from swarm_consensus.motion.mapping.link_cells import mark
from swarm_consensus.motion.mapping.tiles import OCCUPIED
from swarm_consensus.network.decoded_frame import DecodedFrame, DecodedMessage
from swarm_consensus.network.frame import Heard, Note
from swarm_consensus.robot.peers import link_sight

WALL = shapely.box(-0.1, 0.8, 0.1, 5.0)  # ends between the two pairs of robots in `PAIRS`
PAIRS = [[-1.5, 0.0], [1.5, 0.0], [-3.0, 0.0], [3.0, 0.0]]
NORTH = np.array([0.0, 0.6])


def corner(count: int, seconds: float, scanner: dict[str, Any] | None = None, **changes: Any) -> line_of_sight.Judge:
    content = line_of_sight.world(
        [WALL], {"like": "rover", "scanner": scanner or {}}, {"loss": 0.3, "delay_s": 0.1}, seconds
    )
    content["robots"] = [
        robot | {"position_m": at} for robot, at in zip(content["robots"], PAIRS[:count], strict=False)
    ]
    return line_of_sight.Judge(content | changes, seed=0)


def driven(judge: line_of_sight.Judge, *velocities: Any) -> line_of_sight.Outcome:
    while not judge.simulation.done:
        judge.step(np.array(velocities))
    return judge.outcome()


@pytest.mark.release
def test_robots_that_pull_round_an_unknown_corner_keep_their_link_clear_of_it() -> None:
    outcome = driven(corner(2, 4.0), NORTH, NORTH)
    assert outcome.held
    assert 0.0 <= outcome.spare < 0.25  # a cell, the scanner's error and the age of a state


@pytest.mark.release_after(2)
@pytest.mark.slow
@pytest.mark.parametrize("mutant", ["", "unknown is free", "no fallback"])
def test_a_wall_that_neither_end_sees_cuts_only_the_link_of_a_mutant(
    mutant: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    rows_of = link_sight.rows_of
    if mutant == "no fallback":
        monkeypatch.setattr(link_sight, "rows_of", lambda *given: [row for row in rows_of(*given) if row[1] > 0.0])
    judge = corner(2, 3.5, {"range_m": 1.2})  # the wall is 1.4 m from either robot
    if mutant == "unknown is free":
        site = judge.agents[0].parts.planner.map
        monkeypatch.setattr(
            link_sight, "assemble", lambda _, *box: (site.own.window(*box) != OCCUPIED).astype(np.uint8)
        )
    assert driven(judge, NORTH, NORTH).held == (not mutant)


@pytest.mark.slow
def test_each_end_uses_what_the_other_has_seen() -> None:
    """Neither robot sees the other's surroundings, so without corridors both could only approach."""
    judge = corner(2, 3.0, {"range_m": 2.2})
    assert driven(judge, -NORTH, -NORTH).held
    assert (judge.positions[:, 1] < -0.7).all()


@pytest.mark.release
def test_robots_with_a_blind_sector_look_along_their_link() -> None:
    judge = corner(2, 15.0, {"field_of_view_rad": 1.5 * math.pi, "range_m": 2.2})  # both face east
    while judge.positions[0, 1] >= -0.7 and not judge.simulation.done:
        judge.step(np.array([-NORTH, 0.0 * NORTH]))
    assert judge.outcome().held
    assert judge.positions[0, 1] < -0.7


@pytest.mark.slow
def test_a_stopped_robot_does_not_turn_to_look_along_its_link() -> None:
    judge = corner(2, 4.0, {"field_of_view_rad": 1.5 * math.pi, "range_m": 2.2, "loss": 1.0})
    before = judge.simulation.state.headings
    driven(judge, -NORTH, 0.0 * NORTH)
    assert {status.reason.value for status in judge.simulation.state.status} == {"no_scan"}
    assert np.abs(judge.simulation.state.headings - before).max() < 0.05


@pytest.mark.release
def test_a_person_who_stops_on_a_link_does_not_hold_it() -> None:
    person = {"path_m": [[0.0, -2.5], [0.0, -0.4]], "speed_m_s": 1.5}
    judge = corner(2, 5.0, pedestrians=[person])
    while judge.simulation.state.time < 2.0:
        judge.step(np.zeros((2, 2)))
    assert driven(judge, -NORTH, -NORTH).held
    assert (judge.positions[:, 1] < -0.7).all()


@pytest.mark.release
def test_two_parts_of_a_swarm_link_up_again_after_a_restart_at_a_corner() -> None:
    control, faults = {"lost_after_s": 2.0}, [{"robot": "r0", "crash_s": 5.0, "restart_s": 5.5}]
    judge = corner(4, 16.0, control=control, faults=faults, radio={"range_m": 4.0, "walls": "block"})
    while judge.simulation.state.time < 5.0:
        judge.step(np.array([NORTH, NORTH, 0.0 * NORTH, 0.0 * NORTH]))
    graphs = []
    while not judge.simulation.done:
        judge.step(np.full((4, 2), 0.0))
        graphs.append(judge.simulation.state.status[2].lambda2)
    assert min(each for each in graphs if each is not None) < 1e-9
    assert graphs[-1] > 0.1
    assert judge.outcome().spare >= 0.0


@pytest.mark.release
def test_a_chain_of_four_passes_an_unknown_door_of_one_metre_and_a_corner() -> None:
    outcome = line_of_sight.chain(line_of_sight.office() | {"duration_s": 40.0}, route=line_of_sight.ROUTE[:3])
    assert outcome.arrived
    assert outcome.held
    assert outcome.spare >= 0.0


@pytest.mark.parametrize(
    "words",
    [
        b"\xc1",
        msgspec.msgpack.encode([[15, 0], [-15, 0], b"\xff"]),  # too few slices
        msgspec.msgpack.encode([[10**7, 0], [-15, 0], b"\xff"]),  # its cells would not fit into memory
        msgspec.msgpack.encode([[10**30 % 2**63, 0], [-15, 0], b""]),
        msgspec.msgpack.encode([[0.5, 0], [-15, 0], b""]),
    ],
)
def test_a_malformed_corridor_frees_nothing(words: bytes) -> None:
    judge = corner(2, 1.0)
    judge.step(np.zeros((2, 2)))
    sensed, frame = (
        judge.agents[0].neighbours.sensed,
        DecodedFrame(Heard(1, 0, 0, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False)),
    )
    frame.remarks = [DecodedMessage(Note(link_sight.TOPIC, Raw(words)))]
    sensed.hear(frame, True)
    assert not sensed._told.get(1)


@pytest.mark.slow
@pytest.mark.parametrize(("row", "clear"), [(20, False), (35, True)], ids=["on the link", "1.5 m beside it"])
def test_one_unseen_cell_obstructs_a_link_only_where_it_lies(row: int, clear: bool) -> None:
    judge = corner(3, 1.0, radio={"range_m": 6.0, "walls": "block"})
    for _ in range(4):
        judge.step(np.zeros((3, 2)))
    agent, tiles, free = judge.agents[0], {}, np.ones((60, 40), bool)  # from (-5, -2) to (1, 2) m
    free[27, row] = False
    mark(tiles, -50, -20, free)
    site = SimpleNamespace(own=SimpleNamespace(ever_free=tiles.get), ever_free=tiles.get)
    sight = link_sight.SensedSight(agent.config, agent.parts.shield.peers, site)
    assert sight.is_clear(2, 0.1) == clear
