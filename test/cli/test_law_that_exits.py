"""`sys.exit` in a user's code is a failure of that code, like any exception."""

import sys
from pathlib import Path

import pytest

from swarm_consensus.cli import main

WORLD = """
file_version: 1
name: one
bounds_m: [[-3, -3], [3, 3]]
radio: {range_m: 20}
robots: [{name: a, vehicle: rover, position_m: [0, 0]}]
mission: {behaviour: "exiting:law"}
duration_s: 0.2
"""


@pytest.mark.slow
@pytest.mark.usefixtures("unrendered_plots")
@pytest.mark.parametrize(
    ("source", "status", "says"),
    [
        ("def law(situation): sys.exit(3)", 0, "its behaviour failed"),
        ("class law: __init__ = lambda *_: sys.exit(3)", 2, "cannot be constructed"),
        ("sys.exit(3)", 2, "can't be imported"),
    ],
)
def test_the_command_names_the_line_that_exits(source, status, says, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    Path("one.yaml").write_text(WORLD)
    Path("exiting.py").write_text(f"import sys\n{source}\n")
    try:
        assert main(["run", "one.yaml", "--transport", "memory", "--physics", "kinematic"]) == status
    finally:
        sys.modules.pop("exiting", None)
    printed = "".join(capsys.readouterr())
    assert says in printed
    assert "exiting.py:2: SystemExit: 3" in printed
