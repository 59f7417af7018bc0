"""The board flies gaps and the pictures of a lost drone again, and names the gaps that remain."""

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.model.commands import Bid, Submit, SurveyGap, Update, pack
from swarm_consensus.systems.tasks.model.task import EXTENT, StoredTask, SurveyArea
from swarm_consensus.systems.tasks.surveys.flight.gaps import Gaps
from swarm_consensus.systems.tasks.surveys.flight.lane_pass import LanePass
from swarm_consensus.systems.tasks.surveys.flight.shutter import Shutter
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes

AREA = SurveyArea(((0, 0, 10_000, 0, 0, 10_000, -10_000, 0),), 2000, 0, trigger_cm=1000)
LANES = Lanes(AREA, AREA.shape.buffer(5.0))


def surveyed() -> TaskBoard:
    board = TaskBoard()
    board.apply(1, pack(Submit((StoredTask("field", area=AREA),))))
    return board


def update(board, robot, **fields):
    token = board.held[robot][1].token if robot in board.held else 0
    board.apply(2, pack(Update(robot, 1, (0, 0), token, **fields)))


def fly(board, robot, start, end, gap=None):
    update(board, robot, bids=(Bid(1, start, end, 1),))
    update(board, robot, progress=end, gap=gap)


def free(board):
    return [(part.start, part.end) for part in board.open[1].parts if not part.robot]


def test_missed_picture_is_flown_again_before_the_survey_is_done():
    board = surveyed()
    fly(board, "a", 0, EXTENT, SurveyGap(100, 300, (0, 0), (0, 0)))
    assert free(board) == [(100, 300)]
    fly(board, "b", 100, 300)
    assert [(each.ending, each.why, each.has_gaps) for each in board.outcomes] == [("done", "", False)]


def test_gap_that_is_blocked_twice_is_named():
    board, gap = surveyed(), SurveyGap(100, 300, (1200, 500), (3400, 500), is_blocked=True)
    fly(board, "a", 0, EXTENT, gap)
    fly(board, "a", 100, 300, gap)
    (outcome,) = board.outcomes
    assert (outcome.ending, outcome.why, outcome.has_gaps) == ("done", "a gap from [12, 5] to [34, 5] is blocked", True)


def test_survey_with_gaps_of_over_a_tenth_fails():
    board, gap = surveyed(), SurveyGap(0, EXTENT // 10 + 1, (0, 0), (900, 0), is_blocked=True)
    fly(board, "a", 0, EXTENT, gap)
    fly(board, "a", 0, gap.end, gap)
    assert board.outcomes[0].ending == "failed"


def test_pictures_of_a_lost_drone_keep_the_survey_open_also_in_the_last_update():
    board = surveyed()
    fly(board, "a", 0, 20_000)
    board.restore(board.snapshot())
    update(board, "b", bids=(Bid(1, 20_000, EXTENT, 1),))
    update(board, "b", progress=EXTENT, lost=("a",))
    assert free(board) == [(0, 20_000)]


def test_drone_that_comes_back_has_its_pictures_unless_they_are_being_flown():
    board = surveyed()
    fly(board, "a", 0, 20_000)
    update(board, "b", bids=(Bid(1, 0, 5000, 1),), lost=("a",))
    assert free(board) == [(5000, 20_000), (20_000, EXTENT)]
    update(board, "a")
    assert free(board) == [(20_000, EXTENT)]
    assert board.open[1].taken == {"a": [(5000, 20_000)]}


def test_final_gaps_that_touch_are_named_as_one():
    board = surveyed()
    fly(board, "a", 0, EXTENT, SurveyGap(100, 300, (1200, 500), (3400, 500), is_blocked=True))
    fly(board, "a", 200, 300, SurveyGap(200, 300, (2300, 500), (3400, 500), is_blocked=True))
    fly(board, "a", 100, 200, SurveyGap(100, 200, (1200, 500), (2300, 500), is_blocked=True))
    assert board.outcomes[0].why == "a gap from [12, 5] to [34, 5] is blocked"


def test_final_gap_is_flown_again_when_a_lost_drone_answers():
    board, gap = surveyed(), SurveyGap(100, 300, (0, 0), (0, 0), is_blocked=True)
    update(board, "a", lost=("b",))
    fly(board, "a", 0, 20_000, gap)
    fly(board, "a", 100, 300, gap)
    assert free(board) == [(20_000, EXTENT)]
    update(board, "b")
    assert (free(board), board.open[1].gaps) == ([(100, 300), (20_000, EXTENT)], [])


def detour(aside, is_confirmed=True):
    """Return the gap of a pass that takes its pictures from 25 to 65 m beside the lane, at a distance in m."""
    gaps, shutter = Gaps(LANES), Shutter("field", None, needs_confirmation=not is_confirmed)
    lane = LanePass(AREA, LANES, 0, 0, shutter, gaps)
    lane.leave_out(0.0, 25.0)
    for distance in range(25, 66, 5):
        x, y = lane.point(distance)
        lane.photograph_beside(65.0, np.array([x, y + aside, 30.0]), lane.heading)
    lane.leave_out(25.0, 65.0)
    for start, end in shutter.begin(60.0):
        gaps.add(start, end, False)
    _, gap = gaps.report(lane.progress_at(25.0), EXTENT, EXTENT)
    return gap and (round(lane.distance_at(gap.start)), round(lane.distance_at(gap.end)))


def test_pictures_beside_a_lane_replace_its_own_only_if_they_exist_and_show_its_whole_strip():
    # The strip reaches 8.3 m to each side of the lane, and a picture's cell 12 m with its tolerance.
    assert detour(3.0) is None
    assert detour(6.0) == (25, 65)
    assert detour(3.0, is_confirmed=False) == (25, 65)


@given(st.lists(st.tuples(st.integers(0, EXTENT - 1000), st.integers(1, 900)), max_size=12))
def test_every_gap_of_a_robot_reaches_the_board(spans):
    board, gaps = surveyed(), Gaps(LANES)
    update(board, "a", bids=(Bid(1, 0, EXTENT, 1),))
    for start, length in spans:
        gaps.add(start, start + length, False)
    for _ in range(len(spans) + 1):
        if "a" in board.held:
            progress, gap = gaps.report(board.held["a"][1].start, EXTENT, EXTENT)
            update(board, "a", progress=progress, gap=gap)
    left = {each for start, end in (free(board) if board.open else ()) for each in range(start, end)}
    assert left == {each for start, length in spans for each in range(start, start + length)}
