"""``swarm fleet make`` can be repeated wherever it was interrupted, and a full disk changes no folder."""

from __future__ import annotations

import errno
import os
import shutil
from pathlib import Path

import pytest

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.scenario.reading.find import load

WORLD = """\
file_version: 1
name: site
bounds_m: [[0, 0], [12, 6]]
robots: [{name: a, vehicle: rover, position_m: [1, 1]}]
radio: {range_m: 40}
mission: {behaviour: wait}
duration_s: 30
"""


def contents(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.fixture
def world(tmp_path: Path) -> str:
    (tmp_path / "site.yaml").write_text(WORLD)
    return str(tmp_path / "site.yaml")


@pytest.mark.slow
def test_a_kill_at_any_step_leaves_a_fleet_that_a_repetition_completes(
    world: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A copy of the folder before each call to the system is what a kill at that moment leaves."""
    fleet, left = tmp_path / "fleet", []

    def copying(call):
        def copy_and_call(*arguments, **options):
            if fleet.exists():
                left.append(tmp_path / f"killed_{len(left)}")
                shutil.copytree(fleet, left[-1])
            return call(*arguments, **options)

        return copy_and_call

    with monkeypatch.context() as patch:
        for name in ("fsync", "link", "replace"):
            patch.setattr(os, name, copying(getattr(os, name)))
        make(world, fleet, Starting())
    assert len(left) > 30
    for each in left:
        assert not any(load(path).armed for path in each.glob("*/world.yaml"))
        private = {path: path.read_bytes() for path in each.glob("*/keys/*.key")}
        make(world, each, Starting())
        assert not any(check(each, 0).values())
        assert private.items() <= contents(each).items()


@pytest.mark.parametrize("room", [0, 2, 4])
def test_a_full_disk_changes_no_folder_and_names_the_file(
    world: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, room: int
) -> None:
    make(world, fleet := tmp_path / "fleet", Starting())
    before, writes = contents(fleet), iter(range(100))

    def fsync(_: int) -> None:
        if next(writes) >= room:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    Path(world).write_text(WORLD.replace("40", "30"))
    monkeypatch.setattr(os, "fsync", fsync)
    with pytest.raises(SwarmError, match=rf"{fleet}/\S+: cannot be written: No space left on device"):
        make(world, fleet, Starting(domain=3, user="pi"))
    assert contents(fleet) == before
