"""A request that a large fleet hears is proposed by few robots, and no robot waits for long."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw, msgpack

from swarm_consensus import Simulation
from swarm_consensus.network.frame import Note
from swarm_consensus.systems.operators import orders
from swarm_consensus.systems.operators.authority import FreshnessGate
from swarm_consensus.systems.operators.proposer_turns import HEEDED_S, PAUSE_S, TOPIC, WAVE_S, ProposerTurns

RATE, AUTHOR = 20, b"a" * 32


@settings(deadline=None, max_examples=50)
@given(st.integers(9, 256), st.integers(0, 255), st.integers(1, 2**45), st.sampled_from([0, 1, 7, 59]))
def test_a_robot_proposes_within_a_bound_whatever_is_announced(count: int, own: int, number: int, every: int) -> None:
    turns, key = ProposerTurns(own % count, RATE), (AUTHOR, number)
    false = Note(TOPIC, Raw(msgpack.encode((AUTHOR[:4], number))))
    bound = RATE * (3 * WAVE_S + (HEEDED_S + PAUSE_S if every else 0.0))
    turns.keep([key], 0)
    for tick in range(round(bound) + 1):
        turns.hear(Note(TOPIC, Raw(b"\xc0")), tick)
        if every and tick % every == 0:
            turns.hear(false, tick)
        if turns.take(key, count, tick):
            return
    pytest.fail(f"no proposal within {bound} ticks")


def halt(monkeypatch: pytest.MonkeyPatch, heard_by: list[str]) -> Counter[str]:
    """Halt 16 rovers at 3 s; return how many proposals and reads that took."""
    counts: Counter[str] = Counter()
    commands, asked = orders.OrderDesk._commands, FreshnessGate.asked
    monkeypatch.setattr(orders.OrderDesk, "_commands", lambda *args: counts.update(["proposals"]) or commands(*args))
    monkeypatch.setattr(FreshnessGate, "asked", lambda *args: counts.update(["reads"]) or asked(*args))
    area = {"polygon_m": [[-4, -4], [4, -4], [4, 4], [-4, 4]], "spacing_m": 1.2}
    world: dict[str, Any] = {
        "file_version": 1,
        "name": "crowd",
        "bounds_m": [[-6, -6], [6, 6]],
        "radio": {"range_m": 20, "loss": 0.1, "delay_s": 0.05},
        "control": {"rate_hz": 10},
        "robots": [{"group": "rover", "vehicle": "rover", "count": 16, "spawn": area}],
        "mission": {"behaviour": "rendezvous"},
        "agreement": {},
        "security": {"seal": "none"},
        "operators": [{"name": "ada", "role": "administrator"}],
        "commands": [{"at_s": 3, "operator": "ada", "order": "halt", "heard_by": heard_by}],
        "duration_s": 6,
    }
    with Simulation(world) as simulation:
        while not simulation.done:
            state = simulation.step()
    assert {(status.text, status.orders.lines) for status in state.status} == {("halted by ada", 1)}
    return counts


@pytest.mark.release
def test_few_of_the_robots_that_hear_a_request_propose_it(monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        counts = halt(patch, ["rover"])
    monkeypatch.setattr(orders, "FEW", 256)
    without = halt(monkeypatch, ["rover"])
    assert without["proposals"] >= 16
    assert counts["proposals"] <= 8  # the first two waves, at most
    assert without["reads"] >= 16
    assert counts["reads"] < 16  # only the proposers read before the commit, and a committed halt needs no read


@pytest.mark.release
def test_the_only_robot_that_hears_a_halt_proposes_it_in_its_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    assert halt(monkeypatch, ["rover_16"])["proposals"] == 1
