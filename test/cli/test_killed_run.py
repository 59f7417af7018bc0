"""The readers of a run folder say why it has none of the robots' files."""

from __future__ import annotations

from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.scenario.reading.find import find_world


@pytest.mark.parametrize(
    ("command", "world"),
    [("journal", "commanded"), ("log", "commanded"), ("task list", "warehouse"), ("decisions", "captured")],
)
def test_a_killed_run_is_named_as_the_cause(
    command: str, world: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "world.yaml").write_text(find_world(world).read_text())  # robots in one process have written nothing
    for _ in ("as it was killed", "after `swarm report` has judged it"):
        assert main([*command.split(), str(tmp_path)]) == 2
        assert "was killed" in capsys.readouterr().err
        (tmp_path / "verdict.json").touch()
