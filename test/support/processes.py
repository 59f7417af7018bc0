"""Finds running processes, so that tests can check that a run leaves none behind."""

from __future__ import annotations

from pathlib import Path


def processes_that_name(text: str) -> list[str]:
    """Return the command lines of running processes that contain a text."""
    found = []
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit():
            try:
                command = (entry / "cmdline").read_text()
            except OSError:
                continue  # it has just ended
            if text in command:
                found.append(command)
    return found
