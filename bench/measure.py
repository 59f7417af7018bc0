"""Measures the figures of docs/benchmarks.md, stores them in bench/results/ and rewrites the page's tables.

    python bench/measure.py --data FOLDER     all results that are not from this code; resumes if it was interrupted
    python bench/measure.py doors relays      these results, again
    python bench/measure.py NAME --command "campaigns/doors.py 50"      a new result, or another command for one

Each result is stored when its benchmark ends, also if it has missed a target. A benchmark that is interrupted starts
again. One that lacks its data set or a program keeps its earlier result. The exit status is 1 if a benchmark has missed
a target or was not measured. Timings need an idle machine, and all results together take up to eight hours.
"""

from __future__ import annotations

import argparse
import json
import os
import platform
import re
import shlex
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from stored import BENCH, TABLE_FILE, Result, read_results, write_result
from tables import write_page

import swarm_consensus

ROOT = BENCH.parent
# What a measurement depends on, besides its own program: the product, its build, and the experiments and their judge.
SOURCE = ("swarm_consensus", "worlds", "config", "launch", "examples", "setup.py", "constraints", "test/support")
DATA = "DATA/"


def git(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["git", "-C", str(ROOT), *arguments], capture_output=True, text=True, check=False)


def is_checked_out(commit: str, program: Path, blob: str) -> bool:
    """Return whether the checkout has a commit's source, without edits or new files, and that version of a program."""
    new_files = git("ls-files", "--others", "--exclude-standard", "--", *SOURCE).stdout
    is_source = not new_files and git("diff", "--quiet", commit, "--", *SOURCE).returncode == 0
    return is_source and git("hash-object", str(program)).stdout.strip() == blob


def build() -> str:
    compiled = swarm_consensus.compiled
    return compiled.BUILD.split()[1] if compiled.RUNS else "source"


def processor() -> str:
    info = Path("/proc/cpuinfo")
    model = re.search(r"^model name\s*: (.+)", info.read_text() if info.exists() else "", re.MULTILINE)
    name = model[1] if model else platform.processor() or platform.machine()
    return " ".join(re.sub(r"\(R\)|\(TM\)|\bProcessor\b|\bCPU\b|@", "", name).split())


def is_current(result: Result) -> bool:
    """Return whether a result comes from this code and this build."""
    if result.changed:
        return False
    return result.build == build() and is_checked_out(result.commit, result.program, result.program_blob)


def measured(command: str, data: Path | None) -> tuple[Result | None, int]:
    """Run a benchmark. Return its result, or None if it has stored no table, and its exit status."""
    program, *arguments = shlex.split(command)
    for index, argument in enumerate(arguments):
        if argument.startswith(DATA):
            if data is None or not (folder := data / argument.removeprefix(DATA)).exists():
                print(f"skipped: it needs {argument}, where DATA is the folder given as --data")
                return None, 1
            arguments[index] = str(folder.resolve())
    # not HEAD, so that results and programs which are committed meanwhile do not separate the results of one source
    commit = git("log", "-1", "--format=%H", "--", *SOURCE).stdout.strip()
    blob = git("rev-parse", "--quiet", "--verify", f"HEAD:bench/{program}").stdout.strip()
    was_clean = is_checked_out(commit, BENCH / program, blob)
    with tempfile.TemporaryDirectory() as scratch:
        table = Path(scratch, "table.json")
        variables = os.environ | {TABLE_FILE: str(table)}
        began = time.monotonic()
        done = subprocess.run([sys.executable, str(BENCH / program), *arguments], cwd=ROOT, env=variables, check=False)
        rows = json.loads(table.read_text(encoding="utf-8")) if table.exists() else []
    if not rows:
        return None, 1
    changed = not (was_clean and is_checked_out(commit, BENCH / program, blob))
    result = Result(
        command=command,
        commit=commit,
        program_blob=blob,
        changed=changed,
        build=build(),
        processor=processor(),
        seconds=round(time.monotonic() - began),
        rows=rows,
    )
    return result, done.returncode


def asked_commands(parser: argparse.ArgumentParser, chosen: argparse.Namespace) -> dict[str, str]:
    """Return the command of each result to measure, by name."""
    results = read_results()
    if chosen.command is not None:
        if len(chosen.names) != 1 or not re.fullmatch(r"\w+", chosen.names[0]):
            parser.error("--command needs exactly one NAME, of letters, digits and underscores")
        if not (BENCH / chosen.command.partition(" ")[0]).is_file():
            parser.error(f"--command is '{chosen.command}', must begin with the path of a program below {BENCH}")
        return {chosen.names[0]: chosen.command}
    if unknown := [name for name in chosen.names if name not in results]:
        parser.error(f"there is no result '{unknown[0]}'; add --command, or name one of {', '.join(results)}")
    names = chosen.names or [name for name, result in results.items() if not is_current(result)]
    return {name: results[name].command for name in names}


def main() -> int:
    """Run the benchmarks in turn, and say which were not measured or have missed a target."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="files of bench/results/, without .json")
    parser.add_argument("--command", help="a program below bench/ and its arguments")
    parser.add_argument("--data", type=Path, metavar="FOLDER", help="has one folder for each public data set")
    parser.add_argument("--list", action="store_true", help="only print what would be measured")
    chosen = parser.parse_args()
    package = Path(swarm_consensus.__file__).resolve().parent
    if package.parent != ROOT or git("rev-parse", "HEAD").returncode:
        parser.error(
            f"the commit of {package} is unknown; install a git checkout with make install, and use its bench/"
        )
    unmeasured, missed = [], []
    for name, command in asked_commands(parser, chosen).items():
        print(f"== {name}: {command}", flush=True)
        if chosen.list:
            continue
        result, status = measured(command, chosen.data)
        if result is None:
            unmeasured.append(name)
            continue
        write_result(name, result)
        if status:
            missed.append(name)
    for what, names in (("Not measured", unmeasured), ("Stored, but failed or missed a target", missed)):
        if names:
            print(f"{what}: {', '.join(names)}")
    return 0 if chosen.list else write_page() or int(bool(unmeasured or missed))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        write_page()
        sys.exit("interrupted; the finished results are stored, and the same command resumes")
