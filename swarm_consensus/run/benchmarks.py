"""Runs the benchmarks of a source checkout. Each script in a folder of ``bench/`` prints a table."""

from __future__ import annotations

import ast
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.run.terminal import terminal

# These rewrite committed files, so they run only when named.
MADE = {
    "agreement_pictures",
    "arena_picture",
    "console_screenshots",
    "deliveries_animation",
    "job_pictures",
    "law_pictures",
    "play_picture",
    "readme_animation",
    "swarm_animations",
}


def run_benchmarks(names: Sequence[str]) -> int:
    """Run the named scripts of ``bench/``, each in its own process. With no names, run all that measure.

    Returns 0 or the exit status of the first failure; later benchmarks still run. Raises `InputError` if there is no
    source checkout or a name is unknown.
    """
    folder = Path(__file__).resolve().parents[2] / "bench"
    if not folder.is_dir() and Path("resource", "swarm_consensus").is_file():  # installed, and called in a checkout
        folder = Path("bench").resolve()
    known = {path.stem: path for path in sorted(folder.glob("*/*.py")) if _is_benchmark(path)}
    if not known:
        raise InputError(["swarm bench runs the benchmarks of a source checkout, and this is an installed package"])
    unknown = [name for name in names if name not in known]
    if unknown:
        raise InputError(f"there is no benchmark '{name}'{nearest(name, known)}" for name in unknown)
    statuses, console = [], terminal()
    for name in names or (name for name in known if name not in MADE):
        console.print(f"== {name}: {_purpose(known[name])}", highlight=False)
        statuses.append(subprocess.run([sys.executable, str(known[name])], check=False).returncode)
    return next((status for status in statuses if status), 0)


def _purpose(path: Path) -> str:
    """Return the first line of a benchmark's docstring."""
    return (ast.get_docstring(ast.parse(path.read_text(encoding="utf-8"))) or "").partition("\n")[0]


def _is_benchmark(path: Path) -> bool:
    """Return whether a file is a benchmark. Shared helper modules have no main()."""
    return "\ndef main(" in path.read_text(encoding="utf-8")
