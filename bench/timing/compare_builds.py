"""The two sides of a comparison: folders that are already built, and commits, which are built in a cache."""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILDS = {"default": "1", "full": "full", "source": "0"}  # the value of SWARM_COMPILED for each
ONLY_BUILD = "compiled"  # releases before 0.4.0 have one compiled form
# Run with the package of a side, which may be of any age.
WHICH_BUILD = f"""
import swarm_consensus
compiled = getattr(swarm_consensus, "compiled", None)
if not getattr(compiled, "RUNS", False):
    print("source")
else:
    print(compiled.BUILD.split()[1] if hasattr(compiled, "BUILD") else "{ONLY_BUILD}")
"""


class ComparisonError(Exception):
    """The two sides cannot be compared. The message says why, and what to do."""


@dataclass(frozen=True)
class Side:
    name: str
    folder: Path
    build: str  # a key of `BUILDS`, or `ONLY_BUILD`

    @property
    def environment(self) -> dict[str, str]:
        """The variables with which this Python imports the side's package, and computes on one thread."""
        return _environment(self.folder, self.build)


def sides(names: list[str], build: str | None, cache: Path) -> list[Side]:
    """Return the side for each folder or commit. Without `build`, commits are built as the first folder is."""
    folders = {name: _side(name, Path(name).resolve(), build) for name in names if _is_checkout(Path(name))}
    commits = {name: _commit(name) for name in names if name not in folders}
    build = build or next((side.build for side in folders.values() if side.build in BUILDS), "default")
    _require_alike(list(folders.values()), build)
    built = {name: _side(name, _built(commit, build, cache), build) for name, commit in commits.items()}
    _require_alike(list(built.values()), build)
    return [(folders | built)[name] for name in names]


def git(*arguments: str) -> str:
    """Return the output of a git command in this checkout, or '' if it fails."""
    done = subprocess.run(["git", "-C", str(ROOT), *arguments], capture_output=True, text=True, check=False)
    return "" if done.returncode else done.stdout.strip()


def _is_checkout(folder: Path) -> bool:
    return (folder / "swarm_consensus" / "__init__.py").is_file()


def _commit(name: str) -> str:
    commit = git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}")
    if not commit:
        raise ComparisonError(f"'{name}' is neither a commit of {ROOT} nor a folder that contains swarm_consensus/")
    return commit


def _environment(folder: Path, build: str | None) -> dict[str, str]:
    variables = os.environ | {"PYTHONPATH": str(folder), "OPENBLAS_NUM_THREADS": "1"}
    return variables | {"SWARM_COMPILED": BUILDS[build]} if build in BUILDS else variables


def _side(name: str, folder: Path, build: str | None) -> Side:
    """Ask the package in a folder which form of it runs."""
    command, variables = [sys.executable, "-c", WHICH_BUILD], _environment(folder, build)
    done = subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True, check=False)
    if done.returncode:
        raise ComparisonError(f"the package of {name} cannot be imported: {done.stderr.strip().splitlines()[-1]}")
    return Side(name, folder, done.stdout.strip())


def _require_alike(found: list[Side], build: str) -> None:
    for side in found:
        if side.build != build and (side.build != ONLY_BUILD or build == "source"):
            raise ComparisonError(
                f"the build of {side.name} is '{side.build}', must be '{build}' on both sides. Compile its folder with"
                f" SWARM_COMPILED={BUILDS[build]}, name a commit instead, or add --build source"
            )


def _built(commit: str, build: str, cache: Path) -> Path:
    """Return a commit's folder in the cache. The folder gets its name only once the build has succeeded."""
    folder = cache / f"{commit}-{build}-{sys.implementation.cache_tag}"
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / f"{folder.name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another comparison may be building the same commit
        if not folder.exists():
            with tempfile.TemporaryDirectory(dir=cache) as scratch:
                tree = Path(scratch, "tree")
                tree.mkdir()
                archive = subprocess.run(["git", "-C", str(ROOT), "archive", commit], capture_output=True, check=True)
                subprocess.run(["tar", "-x", "-C", str(tree)], input=archive.stdout, check=True)
                if build != "source":
                    _compile(commit, tree, build)
                tree.rename(folder)
    return folder


def _compile(commit: str, tree: Path, build: str) -> None:
    print(f"Compiling {commit[:8]} with the {build} build, which takes some minutes, once", flush=True)
    command = [sys.executable, "setup.py", "build_ext", "--inplace"]
    done = subprocess.run(command, cwd=tree, env=_environment(tree, build), capture_output=True, text=True, check=False)
    if done.returncode or _side(commit[:8], tree, build).build == "source":
        errors = [line for line in done.stdout.splitlines() if ": error:" in line]  # those of mypyc
        why = "; ".join(errors[:2]) or done.stderr.strip()[-300:] or "it has no compiled form"
        raise ComparisonError(f"{commit[:8]} was not compiled ({why}). Add --build source to compare the sources")
    shutil.rmtree(tree / "build", ignore_errors=True)
