"""The code blocks of docs/specification/optimization.md run in order and print what the page shows."""

from __future__ import annotations

import re
from pathlib import Path

import numpy as np
import pytest

PAGE = (Path(__file__).parents[2] / "docs/specification/optimization.md").read_text(encoding="utf-8")
BLOCKS = re.findall(r"```python\n(.*?)```", PAGE, re.DOTALL)
PRINTED = [
    "[2.5] [3.]\n",
    "1.5 [-2.5 -0.5  3. ]\n",
    "[3.] [1. 1. 1. 9.]\n[4.] [4. 4. 4. 4.]\n",
    None,  # positions, checked below
    "[[ 1. -2.]\n [ 1. -2.]\n [ 1. -2.]\n [ 1. -2.]]\n",
    "[8.0, 0.0, 1.0]\n",
]


@pytest.mark.release
def test_examples_print_the_documented_output(capsys: pytest.CaptureFixture[str]) -> None:
    assert len(BLOCKS) == len(PRINTED)
    names: dict[str, object] = {}
    for block, wanted in zip(BLOCKS, PRINTED, strict=True):
        exec(compile(block, "docs/specification/optimization.md", "exec"), names)
        output = capsys.readouterr().out
        if wanted is not None:
            assert output == wanted
            for line in wanted.splitlines():
                assert f"`{line}`" in PAGE or line.strip(" []") in PAGE
    places = np.array(eval(printed_peaks(names)))
    assert (places == places[0]).all()
    assert np.linalg.norm(places[0] - [1.2, -0.7]) < 0.2


def printed_peaks(names: dict[str, object]) -> str:
    return repr([names["basis"].peak(node.point).round(1).tolist() for node in names["nodes"].values()])  # type: ignore[attr-defined]


@pytest.mark.parametrize("block", BLOCKS)
def test_example_has_at_most_ten_lines(block: str) -> None:
    assert len([line for line in block.splitlines() if line.strip() and "import" not in line]) <= 10
