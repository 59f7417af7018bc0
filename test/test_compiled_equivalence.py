"""The compiled package matches the source in random runs."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest
import random_digests
from source_marker import patches_compiled_code

from swarm_consensus import motion
from swarm_consensus.compiled import RUNS
from swarm_consensus.motion.planning import path_planner
from swarm_consensus.robot.peers.neighbours import Neighbours

compiled_only = pytest.mark.skipif(not RUNS, reason="the package is not compiled: pip install -e .")


def test_random_runs_cover_every_shipped_behaviour() -> None:
    sources = "".join(path.read_text(encoding="utf-8") for path in Path(motion.__file__).parent.rglob("*.py"))
    shipped = set(re.findall(r'^@(?:behaviour|law)\("(\w+)"\)', sources, re.MULTILINE))
    assert set(random_digests.MISSIONS) == shipped


@pytest.mark.release
@compiled_only
def test_random_runs_are_bit_identical_in_both_forms() -> None:
    def digests(form: str) -> list[str]:
        command, environment = [sys.executable, random_digests.__file__], os.environ | {"SWARM_COMPILED": form}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    compiled, source = digests("1"), digests("0")
    assert (compiled[0], source[0]) == ("compiled", "source")
    assert compiled[1:] == source[1:] != []


@compiled_only
@pytest.mark.parametrize(
    "target", [(Neighbours, "__init__"), (path_planner, "np"), (f"{path_planner.__name__}.np",)], ids=str
)
def test_unmarked_patch_of_compiled_code_fails(target: tuple[object, ...], monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(pytest.fail.Exception, match=r"mark\.source"):
        monkeypatch.setattr(*target, None)


@compiled_only
def test_unmarked_mock_of_compiled_code_fails() -> None:
    with pytest.raises(pytest.fail.Exception, match=r"mark\.source"), mock.patch.object(path_planner, "np"):
        pass


def test_plain_patch_of_compiled_code_is_found_at_collection() -> None:
    def mutant(monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(Neighbours, "__init__", None)

    def harmless(monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(os, "getpid", None)

    assert patches_compiled_code([mutant], __name__)
    assert not patches_compiled_code([harmless], __name__)
