"""A full disk is reported with the name of the file."""

import errno
import os
import sys
from pathlib import Path
from typing import Any, NoReturn

import pytest

from swarm_consensus.cli import main
from swarm_consensus.utilities.whole_file import create_durably, naming, replacing, write_durably

FULL = "no space left on device; free space, and repeat the command"


def fail(*_: Any, **__: Any) -> NoReturn:
    """Fail as a write to an open file does, without its name."""
    raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


@pytest.mark.parametrize("write", [write_durably, create_durably])
def test_durable_write_names_its_file(write: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "fsync", fail)
    with pytest.raises(OSError, match="No space") as caught:
        write(tmp_path / "key", b"secret", 0o600)
    assert caught.value.filename == str(tmp_path / "key")
    assert not list(tmp_path.iterdir())


def test_failed_copy_names_its_target_and_not_its_source(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="No space") as caught, replacing(tmp_path / "copy") as partial:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), "source", None, str(partial))  # as `shutil.copyfile`
    assert caught.value.filename == str(tmp_path / "copy")


def test_error_of_another_file_keeps_its_name(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError, match="missing"), naming(tmp_path / "out"):
        (tmp_path / "missing").read_bytes()


def test_command_names_its_file_and_can_be_repeated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    docks, out = tmp_path / "docks.yaml", tmp_path / "places.yaml"
    docks.write_text("docks: {home: {type: charger, frame: map, pose: [0.0, 0.0, 0.0]}}")
    with monkeypatch.context() as patch:
        patch.setattr(Path, "write_text", lambda path, *_, **__: fail(path.touch()))
        assert main(["import", str(docks), "--out", str(out)]) == 2
    assert capsys.readouterr().err.endswith(f"swarm: {out}: {FULL}\n")
    assert main(["import", str(docks), "--out", str(out)]) == 0


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs the device /dev/full")
def test_full_standard_output_is_named(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    with Path("/dev/full").open("w") as full, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", full)
        assert main(["check", "rendezvous"]) == 2
    assert capsys.readouterr().err == f"swarm: standard output: {FULL}\n"
