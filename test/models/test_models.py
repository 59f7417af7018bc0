"""Spin checks each protocol's model exhaustively, and finds the fault in each of its mutants."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path
from pkgutil import resolve_name

import pytest

MODELS = sorted(Path(__file__).parent.glob("*.pml"))
needs_spin = pytest.mark.skipif(not (shutil.which("spin") and shutil.which("cc")), reason="needs spin and cc")


def listed(model: Path, label: str) -> list[str]:
    return re.findall(rf"^ \* {label}: (\S+)", model.read_text(encoding="utf-8"), re.MULTILINE)


def searched(model: Path, folder: Path, *options: str) -> str:
    """Return the report of a breadth-first search for a violated assertion."""
    subprocess.run(["spin", *options, "-a", model], cwd=folder, check=True, capture_output=True)
    subprocess.run(["cc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-DBFS", "-o", "pan", "pan.c"], cwd=folder, check=True)
    return subprocess.run(["./pan", "-w24"], cwd=folder, check=True, capture_output=True, text=True).stdout


@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.stem)
def test_model_has_a_mutant_and_names_the_functions_that_it_abstracts(model: Path) -> None:
    assert listed(model, "Mutant")
    assert listed(model, "Abstracts")
    assert all(callable(resolve_name(name)) for name in listed(model, "Abstracts"))


@needs_spin
@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.stem)
def test_model_keeps_its_claims_in_every_state(model: Path, tmp_path: Path) -> None:
    report = searched(model, tmp_path)
    assert "errors: 0" in report, report
    assert "not completed" not in report, report


@needs_spin
@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("model", "mutant"),
    [pytest.param(model, name, id=f"{model.stem}-{name}") for model in MODELS for name in listed(model, "Mutant")],
)
def test_mutant_violates_a_claim(model: Path, mutant: str, tmp_path: Path) -> None:
    assert "pan:1: assertion violated" in searched(model, tmp_path, f"-D{mutant}")
