"""Mutation tests: removing any rule of Raft is detected by a scripted scene or a seed. About 5 s."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from experiments import raft_mutants
from simulator.host import Components
from simulator.scenes import SCENES


@pytest.mark.parametrize("scene", SCENES, ids=lambda scene: scene.__name__)
def test_unmutated_raft_passes_the_scene(scene: Callable[[Components], None]) -> None:
    scene(Components())


@pytest.mark.parametrize("name", raft_mutants.MUTANTS)
def test_a_planted_bug_is_found(name: str) -> None:
    parts = raft_mutants.MUTANTS[name]
    assert raft_mutants.killing_scene(parts) or raft_mutants.killing_seed(parts, range(100))


@pytest.mark.slow
def test_each_scene_detects_a_mutant() -> None:
    found = {
        scene.__name__: any(raft_mutants.killing_scene(parts, (scene,)) for parts in raft_mutants.MUTANTS.values())
        for scene in SCENES
    }
    assert [name for name, any_found in found.items() if not any_found] == []
