"""The compiled package and its source give bit-identical results, and an edit to the source takes effect."""

from __future__ import annotations

import functools
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import swarm_consensus
from swarm_consensus.compiled import is_current

PACKAGE = Path(swarm_consensus.__file__).parent
TOLD = Path(__file__).parent / "support" / "told.py"
ASKED = """
import numpy as np, shapely
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.utilities.work import at_once
fence = np.array([[0.0, 0.0], [9.0, 0.0], [9.0, 9.0], [0.0, 9.0]])
ways = ShortestPaths(shapely.box(4.0, 0.0, 5.0, 6.0), fence, 0.5)
for each, top in ((ways, 6.0), (at_once(ways.adding(shapely.box(4.0, 6.0, 5.0, 7.0))), 7.0)):
    ahead = each.waypoint(np.array([1.0, 3.0]), np.array([8.0, 3.0]))
    print(round(float(np.linalg.norm(ahead - (4.0, top))), 2))
"""


@functools.cache
def told(package: Path, **environment: str) -> list[str]:
    """Run a fixed swarm on `package`; return the form that ran and a digest of the robots' outputs."""
    settings = os.environ | {"PYTHONPATH": str(package.parent)} | environment
    done = subprocess.run([sys.executable, str(TOLD)], env=settings, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


@pytest.mark.release
@pytest.mark.skipif(not is_current(), reason="not compiled: python setup.py build_ext --inplace")
def test_the_compiled_form_and_its_source_give_the_same_bits() -> None:
    form, digest = told(PACKAGE)
    assert form == "compiled"
    assert told(PACKAGE, SWARM_COMPILED="0") == ["source", digest]


@pytest.mark.slow
@pytest.mark.skipif(not is_current(), reason="not compiled: python setup.py build_ext --inplace")
def test_user_program_can_construct_a_compiled_path_planner() -> None:
    settings = os.environ | {"PYTHONPATH": str(PACKAGE.parent)}
    done = subprocess.run([sys.executable, "-c", ASKED], env=settings, capture_output=True, text=True, check=False)
    assert done.stdout.split() == ["0.5", "0.5"], done.stderr  # m, from the corner that the path goes around


@pytest.mark.release
def test_one_percent_gain_change_runs_from_source_and_changes_the_digest(tmp_path: Path) -> None:
    copied = shutil.copytree(PACKAGE, tmp_path / PACKAGE.name)
    before = told(PACKAGE)
    law = copied / "safety" / "separation.py"
    source = law.read_text(encoding="utf-8")
    changed = source.replace("gain * max(ahead, 0.0)", "1.01 * gain * max(ahead, 0.0)")
    assert changed != source
    law.write_text(changed, encoding="utf-8")
    form, digest = told(copied)
    assert form == "source"
    assert digest != before[1]


@pytest.mark.release
@pytest.mark.skipif(not is_current(), reason="not compiled: python setup.py build_ext --inplace")
@pytest.mark.parametrize("seed", range(4))
def test_a_random_sortie_is_the_same_in_both_forms(seed):
    command = [
        sys.executable,
        str(Path(__file__).parents[1] / "bench/campaigns/sorties.py"),
        "--seed",
        str(seed),
        "--log",
    ]
    compiled, source = (
        subprocess.run(command, env=os.environ | {"SWARM_COMPILED": form}, capture_output=True, text=True, check=False)
        for form in "10"
    )
    assert compiled.returncode == 0, compiled.stderr
    assert "taking_off" in compiled.stdout
    assert compiled.stdout == source.stdout


def test_the_changelog_and_the_ros_manifest_name_the_version_of_the_package() -> None:
    root, version = Path(__file__).parents[1], swarm_consensus.__version__
    assert f"<version>{version}</version>" in (root / "package.xml").read_text()
    releases = [line.split()[1] for line in (root / "CHANGELOG.md").read_text().splitlines() if line.startswith("## ")]
    assert releases[0] == version
    assert len(set(releases)) == len(releases)
