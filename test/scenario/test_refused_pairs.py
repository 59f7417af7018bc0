"""The table of refused pairs of features says what the checks of world files do."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

GENERATOR = runpy.run_path(str(Path(__file__).parents[2] / "docs" / "refused_pairs.py"))


@pytest.mark.parametrize("feature", GENERATOR["FEATURES"])
def test_each_feature_alone_is_accepted(feature: str) -> None:
    assert GENERATOR["problems"](feature) == []


def test_each_listed_pair_is_refused_with_the_message_on_the_page() -> None:
    page = GENERATOR["PAGE"].read_text(encoding="utf-8")
    assert GENERATOR["updated"](page) == page, "run `python docs/refused_pairs.py`"


def test_a_pair_that_is_accepted_cannot_be_listed() -> None:
    with pytest.raises(ValueError, match="a world with tasks and door is accepted"):
        GENERATOR["row"]("tasks", "door")
