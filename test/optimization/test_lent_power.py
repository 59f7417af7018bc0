"""The charger's limit: what a robot has promised to another, it does not use itself."""

import pytest

from swarm_consensus.optimization.loans import GUARD, Purse


def test_lent_power_is_used_again_only_after_the_promise_has_ended() -> None:
    purse = Purse(0, share=10.0, span=20)
    purse.lend(0, {1: 4.0}, kept=0.0)
    assert purse.use(20 + GUARD, 10.0) == pytest.approx(6.0)
    assert purse.use(21 + GUARD, 10.0) == pytest.approx(10.0)
