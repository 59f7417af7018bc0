"""The package says which build runs, a failed build leaves a working installation, and the builds agree."""

from __future__ import annotations

import os
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import swarm_consensus
from swarm_consensus import compiled

ROOT = Path(__file__).parents[1]
PACKAGE = Path(swarm_consensus.__file__).parent
DEFAULT_BUILD = os.environ.get("SWARM_DEFAULT_BUILD")  # a folder with the unpacked default wheel; CI sets it
DIGESTS = f"{compiled.digest(b'x = 1')} module.py\n"
BAD_C = """
from setuptools import Extension
def mypycify(*arguments, **options):
    with open("build/bad.c", "w") as file:
        file.write("#error")
    return [Extension("swarm_consensus.robot__mypyc", ["build/bad.c"], include_dirs=["build"])]
"""


def python(*arguments: str | Path, folder: Path, **variables: str) -> str:
    """Run Python on the package in `folder`, and return its output as one line."""
    environment = os.environ | {"PYTHONPATH": str(folder), "SWARM_COMPILED": ""} | variables
    command = [sys.executable, *arguments]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return " ".join(done.stdout.split())


@pytest.mark.parametrize(
    ("note", "variable", "build"),
    [
        (None, "", "running from source; installed without compilation"),
        ("compilation failed: no gcc\n", "", "running from source; compilation failed: no gcc"),
        ("full\n0 module.py\n", "", "running from source; the source has changed since the build"),
        ("full\n0 deleted.py\n", "", "running from source; the source has changed since the build"),
        (f"full\n{DIGESTS}", "0", "running from source; SWARM_COMPILED=0"),
        (f"full\n{DIGESTS}", "", "compiled, full build"),
        (f"default\n{DIGESTS}", "full", "compiled, default build"),
    ],
)
def test_build_is_named_or_its_absence_is_explained(
    note: str | None, variable: str, build: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "module.py").write_text("x = 1")
    if note is not None:
        (tmp_path / compiled.NOTE).write_text(note)
    monkeypatch.setenv("SWARM_COMPILED", variable)
    monkeypatch.setattr(sys, "meta_path", list(sys.meta_path))
    found = runpy.run_path(str(shutil.copy(compiled.__file__, tmp_path)))
    assert (found["BUILD"], found["RUNS"]) == (build, build.startswith("compiled"))


@pytest.mark.release
@pytest.mark.parametrize(
    ("mypyc", "reason"),
    [("raise ImportError('100% absent')", "100% absent"), ("raise SystemExit(1)", "mypyc rejected"), (BAD_C, "failed")],
    ids=["no mypyc", "type error", "compiler error"],
)
def test_failed_build_replaces_the_previous_one_and_version_gives_the_reason(
    mypyc: str, reason: str, tmp_path: Path
) -> None:
    pytest.importorskip("setuptools", reason="setuptools is not installed")
    shutil.copytree(PACKAGE, tmp_path / PACKAGE.name, ignore=shutil.ignore_patterns("*.so"))
    for name in ("setup.py", "setup.cfg", "README.md"):
        shutil.copy(ROOT / name, tmp_path)
    (tmp_path / "mypyc").mkdir()
    (tmp_path / "mypyc" / "__init__.py").touch()
    (tmp_path / "mypyc" / "build.py").write_text(mypyc)
    python("setup.py", "build_ext", "--inplace", folder=tmp_path)
    version = python("-m", "swarm_consensus.cli", "--version", folder=tmp_path)
    start, _, detail = version.partition(" (running from source; compilation failed: ")
    assert start == f"swarm_consensus {swarm_consensus.__version__}"
    assert reason in detail


@pytest.mark.slow
@pytest.mark.skipif(DEFAULT_BUILD is None, reason="SWARM_DEFAULT_BUILD is not set")
@pytest.mark.parametrize("script", ["support/told.py", "support/random_digests.py", "simulation/flown.py"])
def test_default_build_gives_the_same_bits_as_the_full_build(script: str) -> None:
    outputs = []
    for build, folder in (("default", Path(str(DEFAULT_BUILD))), ("full", PACKAGE.parent)):
        assert f"compiled, {build} build" in python("-m", "swarm_consensus.cli", "--version", folder=folder)
        outputs.append(python(ROOT / "test" / script, folder=folder))
    assert outputs[0].startswith("compiled ")
    assert outputs[0] == outputs[1]
