"""The tutorial "Use it from Python" and the examples in `help` work as written."""

from __future__ import annotations

import doctest
import re
import textwrap
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.run.api import simulation

PAGE = Path(__file__).parents[3] / "docs" / "tutorials" / "python.md"


@pytest.mark.release
def test_the_cells_of_the_tutorial_print_what_the_page_shows(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    page = PAGE.read_text(encoding="utf-8")
    cells = re.findall(r"^```python\n(.*?)^```\n\n```text\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
    assert len(cells) == page.count("```python") > 0
    notebook: dict[str, Any] = {}
    for code, shown in cells:
        exec(compile(code, PAGE.name, "exec"), notebook)
        assert capsys.readouterr().out == shown
    assert "crossing, seed 3" in Path("runs/crossing/report.html").read_text(encoding="utf-8")


@pytest.mark.release
def test_the_example_in_the_help_of_the_package_arrives() -> None:
    code = textwrap.dedent(re.findall(r"::\n\n((?:    .*\n|\n)+)", sc.__doc__)[0])
    assert len(code.strip().splitlines()) <= 10
    names: dict[str, Any] = {}
    exec(code, names)
    assert names["sim"].verdict().held
    assert np.abs(names["state"].positions - names["goal"]).max() < 0.05
    assert names["paths"].shape == (600, 4, 3)  # 30 s at 20 Hz


@pytest.mark.slow
def test_the_example_of_the_class_works() -> None:
    failed, attempted = doctest.testmod(simulation)
    assert (failed, attempted > 0) == (0, True)
