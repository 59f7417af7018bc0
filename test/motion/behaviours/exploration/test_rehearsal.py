"""The rehearsal of a joint plan: relays, changes of links and queues follow from one rule."""

from __future__ import annotations

import numpy as np

from swarm_consensus.motion.behaviours.exploration.rehearsal import BROKEN, GOOD, TIGHT, LinkGrades, Rehearsal
from swarm_consensus.safety.sight.wall_count import FreeCells, LinkReach

LONGEST = 6.0  # m; the rehearsal keeps 0.7 m from that


def line(start, end):
    return np.linspace(start, end, round(abs(end - start) / 0.5) + 1).astype(complex).tolist()


def ends(routes, queues=None, grades=None):
    rehearsal = Rehearsal(grades or LinkGrades(LONGEST, 1.0, None), [route[0] for route in routes], 1.0)
    progress, _ = rehearsal.run(routes, queues or [[robot] for robot in range(len(routes))], 60)
    return [route[done] for route, done in zip(routes, progress[-1], strict=True)]


def test_a_robot_waits_at_the_end_of_its_link():
    assert ends([[0j], line(1, 20)]) == [0, 5]


def test_robots_that_leave_a_base_together_form_a_chain():
    assert ends([[0j], line(1, 20), line(2, 20), line(3, 20)], [[0], [3, 2, 1]]) == [0, 5, 10, 15]


def test_another_link_takes_over():
    assert ends([[0j], [4 + 0j], [8 + 0j], line(1j, 20 + 1j)])[3] == 13 + 1j  # within 5.3 m of the last relay


def test_a_queue_keeps_its_gap():
    assert ends([line(2, 4), line(0, 4)], [[0, 1]]) == [4, 3]


def test_a_broken_link_may_only_become_shorter():
    assert ends([[0j], line(9, 20)]) == [0, 9]
    assert ends([[0j], line(9, 2)]) == [0, 2]


def test_a_wall_shortens_a_link_by_what_the_shield_counts():
    free = np.ones((300, 60), np.uint8)
    free[100:104] = free[200:204] = 0  # walls at x = 10 and 20 m
    reach = LinkReach(30.0, (17.5, 10.2, 5.9, 3.5), 0.3)
    grades = LinkGrades(29.4, 1.0, (reach, FreeCells(free, 0, -30)))
    # The ranges through one and two walls, less 0.6 m of margins and 0.7 m to spare, are 16.2 and 8.9 m.
    assert [grades.grade(2, 2 + x) for x in (8.8, 9.2, 16.0, 16.4)] == [GOOD, TIGHT, TIGHT, BROKEN]
    assert grades.grade(9.0, 21.5) == BROKEN
