"""The fork server itself can fail to start."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.sim import children


@pytest.mark.skipif(sys.platform != "linux", reason="asks the Linux kernel")
def test_fork_server_failure_gives_a_clear_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(children, "_FORK_SERVER", (sys.executable, "-c", "raise SystemExit('no memory')"))
    crew = children.Children(tmp_path / "world.yaml", ["a"], "lockstep")
    with pytest.raises(
        SwarmError, match=r"cannot start robot processes: the fork server ended with exit status 1 \(no memory\)"
    ):
        crew.start(0, rejoin=False)
    crew.close()
    assert crew.ended() == []
