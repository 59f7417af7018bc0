"""Orders to a swarm with a base, which stays in place whatever the others do."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from systems.operators.desks import CONFIG

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.systems.operators.order_syntax import Behave, Fence, Form, Goto, OrderValidator, changed, order

COUNT = len(CONFIG.roster)
BASED = replace(CONFIG, task=Task("coverage", base=1))
GOTO, COVER = order("goto", Goto([1.0, 0.0])), order("behaviour", Behave("coverage"))


def test_a_base_of_the_mission_stays_one_whatever_is_ordered() -> None:
    for orders in ([GOTO], [COVER], [GOTO, COVER], [order("behaviour", Behave("explore", 0)), GOTO]):
        assert changed(BASED.task, orders, 1.0).base == 1


def test_a_base_that_was_ordered_is_one_while_the_swarm_explores() -> None:
    explore = order("behaviour", Behave("explore", 2))
    fence = order("fence", Fence([(0.0, 0.0), (1.0, 0.0), (1.0, 1.0)]))
    assert changed(CONFIG.task, [explore, fence], 1.0).base == 2
    assert changed(CONFIG.task, [explore, GOTO], 1.0).base is None


@pytest.mark.parametrize("places", [COUNT - 1, COUNT])
def test_a_formation_needs_no_place_for_the_base(places: int) -> None:
    form = order("formation", Form([[float(place), 0.0] for place in range(places)]))
    assert OrderValidator(BASED)(form) == ""
    assert (OrderValidator(CONFIG)(form) == "") == (places == COUNT)


def test_base_cannot_lead_or_be_fenced_out() -> None:
    assert "leader that moves" in OrderValidator(BASED)(order("behaviour", Behave("follow", 1)))
    assert OrderValidator(BASED)(order("behaviour", Behave("follow", 0))) == ""
    validator = OrderValidator(BASED, sites=np.array([[-4.0, -4.0]]))
    fence = order("fence", Fence([(-1.0, -1.0), (4.0, -1.0), (4.0, 4.0), (-1.0, 4.0)]))
    assert "leaves out the place [-4, -4]" in validator(fence)
