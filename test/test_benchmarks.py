"""Every file in bench/ is either a documented benchmark that `swarm bench` runs, or a module that benchmarks share."""

from __future__ import annotations

import ast
import json
import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from experiments import records, standstill

from swarm_consensus.run import benchmarks

ROOT = Path(__file__).parents[1]
# shared modules, which print nothing themselves
SHARED = {
    "_animation",
    "_seeds",
    "_support",
    "autopilots",
    "gazebo_follower",
    "gazebo_judge",
    "gazebo_ros",
    "gazebo_server",
    "stopwatch",
}
SHARED |= {"compare_builds", "compare_worker", "grid_sites"}
PAGE = (ROOT / "docs" / "benchmarks.md").read_text(encoding="utf-8")
TOOLS = {"measure", "stored", "tables"}  # the files in bench/ itself, which store results and show them
RESULTS = sorted((ROOT / "bench" / "results").glob("*.json"))
FAILS: dict[str, int] = {}  # exit statuses other than 0, by name
FILES = sorted((ROOT / "bench").glob("*/*.py"))
SCRIPTS = {path.stem: path for path in FILES if path.stem not in SHARED}


@pytest.fixture
def started(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Record the names of the benchmarks that would run, without starting a process."""
    names: list[str] = []

    def run(command: list[str], check: bool) -> subprocess.CompletedProcess[bytes]:
        names.append(Path(command[1]).stem)
        return subprocess.CompletedProcess(command, FAILS.get(names[-1], 0))

    monkeypatch.setattr(benchmarks.subprocess, "run", run)
    return names


@pytest.mark.slow
def test_swarm_bench_runs_all_measurements_and_nothing_else(
    started: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert benchmarks.run_benchmarks([]) == 0
    assert started == [path.stem for path in FILES if path.stem not in SHARED | benchmarks.MADE]
    assert "== tick: One robot's tick and the filter alone" in capsys.readouterr().out


def test_failing_benchmark_does_not_stop_the_others(started: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(FAILS, "batch", 3)
    assert benchmarks.run_benchmarks(["log_queries", "batch", "tick"]) == 3
    assert started == ["log_queries", "batch", "tick"]


def test_generator_of_a_committed_file_runs_when_named(started: list[str]) -> None:
    assert benchmarks.run_benchmarks(["readme_animation"]) == 0
    assert started == ["readme_animation"]


def test_every_benchmark_is_in_one_of_the_four_folders_and_has_a_name_of_its_own() -> None:
    assert {path.stem for path in (ROOT / "bench").glob("*.py")} == TOOLS
    assert {path.parent.name for path in FILES} == {"campaigns", "external", "figures", "timing"}
    assert len(SCRIPTS) == sum(path.stem not in SHARED for path in FILES)


@pytest.mark.slow
def test_tests_do_not_import_from_bench() -> None:
    """What both need belongs in test/support. Three files start benchmarks as programs; no other knows the path."""
    assert not [entry for entry in sys.path if Path(entry).resolve().is_relative_to(ROOT.resolve() / "bench")]
    access = re.compile(r'/ "bench\b|"bench/|^\s*(from|import) bench\b', re.MULTILINE)
    found = {path.name for path in (ROOT / "test").rglob("*.py") if access.search(path.read_text(encoding="utf-8"))}
    assert found <= {"test_benchmarks.py", "test_compiled.py", "test_gazebo.py"}


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_every_file_has_a_docstring_and_every_benchmark_a_main(path: Path) -> None:
    tree = ast.parse(path.read_text(encoding="utf-8"))
    assert ast.get_docstring(tree)
    mains = [node for node in tree.body if isinstance(node, ast.FunctionDef) and node.name == "main"]
    assert len(mains) == (path.stem not in SHARED)
    assert all(ast.get_docstring(main) for main in mains)


@pytest.mark.release
@pytest.mark.parametrize(
    "name", ["file_distribution", "dock_reservations", "fuzz", "byzantine_agreement", "safety", "worlds"]
)
def test_invalid_argument_is_reported_without_a_traceback(name: str) -> None:
    command = [sys.executable, str(SCRIPTS[name]), "many"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 2, done.stderr
    assert "many" in done.stderr
    assert "Traceback" not in done.stderr


@pytest.mark.slow
def test_built_benchmarks_page_gives_the_command_and_purpose_of_every_benchmark() -> None:
    hook = runpy.run_path(str(ROOT / "docs" / "hooks.py"))["on_page_markdown"]
    built = hook(PAGE, SimpleNamespace(file=SimpleNamespace(src_uri="benchmarks.md")))
    assert re.findall(r"^\| `swarm bench (\w+)` \| `\w+` \| \S.+ \|$", built, re.MULTILINE) == list(SCRIPTS)


def run_tool(root: Path, name: str, *arguments) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, str(root / "bench" / f"{name}.py"), *map(str, arguments)]
    variables = os.environ | {"PYTHONPATH": str(root)}
    return subprocess.run(command, env=variables, capture_output=True, text=True, check=False)


def test_benchmarks_page_shows_the_stored_results_and_their_programs_exist() -> None:
    done = run_tool(ROOT, "tables", "--check")
    assert done.returncode == 0, done.stderr


def test_stored_commands_store_a_table_and_have_options_that_exist() -> None:
    assert RESULTS
    for path in RESULTS:
        program, _, arguments = json.loads(path.read_text(encoding="utf-8"))["command"].partition(" ")
        source = (ROOT / "bench" / program).read_text(encoding="utf-8")
        assert re.search(r"\bstore\(", source), path.name
        assert all(option in source for option in re.findall(r"--[\w-]+", arguments)), path.name


COUNTING = """
import sys
from pathlib import Path
sys.path.append(str(Path(__file__).parents[1]))
from stored import store
if sys.argv[1] != "nothing":
    store({"Runs": int(sys.argv[1]), "Failed": 0})
"""


def git(root: Path, *arguments: str) -> str:
    settings = ("-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false")
    return subprocess.check_output(["git", "-C", str(root), *settings, *arguments], text=True).strip()


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A repository with the real tools, one small benchmark, and its result on the page."""
    if shutil.which("git") is None:
        pytest.skip("needs git")
    package_that_claims(tmp_path, "default")
    for folder in ("bench/timing", "docs"):
        (tmp_path / folder).mkdir(parents=True)
    for name in TOOLS:
        shutil.copy(ROOT / "bench" / f"{name}.py", tmp_path / "bench")
    (tmp_path / "bench" / "timing" / "count.py").write_text(COUNTING)
    (tmp_path / "docs" / "benchmarks.md").write_text("Text.\n\n<!--result:count-->\n<!--end-->\n")
    (tmp_path / ".gitignore").write_text("__pycache__/\n")
    git(tmp_path, "init", "-q")
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "-qm", "First")
    done = run_tool(tmp_path, "measure", "count", "--command", "timing/count.py 1200")
    assert done.returncode == 0, done.stderr
    return tmp_path


@pytest.mark.slow
def test_result_is_shown_with_its_provenance_and_measured_again_only_after_the_code_changes(checkout: Path) -> None:
    page, commit = checkout / "docs" / "benchmarks.md", git(checkout, "rev-parse", "HEAD")[:8]
    assert f"1,200 | 0\n\n`timing/count.py 1200`: commit `{commit}`, default build, " in page.read_text()
    git(checkout, "add", ".")
    git(checkout, "commit", "-qm", "Store the result")
    (checkout / "bench" / "timing" / "other.py").touch()
    assert run_tool(checkout, "measure").stdout == ""
    (checkout / "swarm_consensus" / "new.py").touch()
    assert run_tool(checkout, "measure").stdout == "== count: timing/count.py 1200\n"
    assert f"commit `{commit}` with uncommitted changes" in page.read_text()


@pytest.mark.slow
def test_edited_program_is_measured_again_under_the_commit_of_the_source(checkout: Path) -> None:
    page, commit = checkout / "docs" / "benchmarks.md", git(checkout, "rev-parse", "HEAD")[:8]
    (checkout / "bench" / "timing" / "count.py").write_text(COUNTING.replace('"Failed": 0', '"Failed": 1'))
    run_tool(checkout, "measure")
    assert f"1,200 | 1\n\n`timing/count.py 1200`: commit `{commit}` with uncommitted changes" in page.read_text()
    git(checkout, "commit", "-qam", "Edit the program")
    run_tool(checkout, "measure")
    assert f"commit `{commit}`, default build" in page.read_text()
    assert run_tool(checkout, "measure").stdout == ""


@pytest.mark.slow
@pytest.mark.parametrize("argument", ["nothing", "DATA/absent"])
def test_benchmark_that_measures_nothing_keeps_its_result(checkout: Path, argument: str) -> None:
    stored = (checkout / "bench" / "results" / "count.json").read_text()
    done = run_tool(checkout, "measure", "count", "--command", f"timing/count.py {argument}")
    assert (done.returncode, done.stdout.splitlines()[-1]) == (1, "Not measured: count")
    assert (checkout / "bench" / "results" / "count.json").read_text() == stored


@pytest.mark.slow
def test_headlines_quote_the_results_and_state_a_common_provenance_once(checkout: Path) -> None:
    page, texts = checkout / "docs" / "benchmarks.md", checkout / "bench" / "results" / "headlines.yaml"
    page.write_text("<!--result:headlines-->\n<!--end-->\n<!--result:count other-->\n<!--end-->\n")
    texts.write_text('Counting: "{count[0][Failed]} of {other[0][Runs]}"')
    assert run_tool(checkout, "measure", "other", "--command", "timing/count.py 7").returncode == 0
    assert "Counting | 0 of 7\n\nAll tables: commit `" in page.read_text()
    assert "`timing/count.py 1200` | 1,200 | 0\n`timing/count.py 7` | 7 | 0\n" in page.read_text()
    texts.write_text('Counting: "{count[1][Failed]}"')
    assert "'Counting' quotes a cell that no result has" in run_tool(checkout, "tables").stderr


@pytest.mark.slow
def test_check_finds_an_edited_figure_and_a_missing_program(checkout: Path) -> None:
    page = checkout / "docs" / "benchmarks.md"
    page.write_text(page.read_text().replace("1,200", "1,300"))
    assert "outdated" in run_tool(checkout, "tables", "--check").stderr
    (checkout / "bench" / "timing" / "count.py").unlink()
    assert "count.py is missing" in run_tool(checkout, "tables", "--check").stderr


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "counts"), [("clusters", (50, 52)), ("worlds --world swap --physics kinematic", (2, 3))]
)
def test_campaign_in_two_processes_resumes_from_its_record(name: str, counts: tuple[int, int], tmp_path: Path) -> None:
    record = tmp_path / "record.jsonl"
    script, *options = name.split()
    for lines, count in enumerate(counts, start=1):
        given = [str(count), *options, "--jobs", "2", "--record", str(record)]
        done = subprocess.run(
            [sys.executable, str(SCRIPTS[script]), *given], capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stderr
        assert len(record.read_text().splitlines()) >= lines


@pytest.mark.release
def test_swap_record_round_trips(tmp_path: Path) -> None:
    run = standstill.crossed("code", "swap, 2 robots", 2, 0)
    records.add(tmp_path / "record.jsonl", run)
    assert records.read(tmp_path / "record.jsonl", records.Crossed) == [run]
    assert run.kept >= run.free > 0.0


def test_run_without_arrival_misses_the_target_even_if_the_baseline_does_not_arrive(tmp_path: Path) -> None:
    assert standstill.flown(standstill.swap(2, 0, duration=2.0), 0)[1] is None
    run = records.Crossed("code", "swap, 2 robots", 0, still=1.0, kept=None, free=None)
    records.add(tmp_path / "record.jsonl", run)
    assert records.read(tmp_path / "record.jsonl", records.Crossed) == [run]
    assert not standstill.row("swap, 2 robots", [run])[1]


def compare(*arguments) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, str(SCRIPTS["compare"]), *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def package_that_claims(folder: Path, build: str) -> Path:
    """Return a folder with a package that only says which form of it runs."""
    (folder / "swarm_consensus").mkdir(parents=True)
    text = f"class compiled:\n    RUNS = {build != 'source'}\n    BUILD = 'compiled, {build} build'\n"
    (folder / "swarm_consensus" / "__init__.py").write_text(text)
    return folder


@pytest.mark.slow
@pytest.mark.parametrize("builds", [("default", "source"), ("source", "default"), ("full", "default")])
def test_comparison_refuses_different_builds(builds: tuple[str, str], tmp_path: Path) -> None:
    done = compare(*(package_that_claims(tmp_path / build, build) for build in builds), "--cost")
    assert done.returncode == 2
    assert f"is '{builds[1]}', must be '{builds[0]}'" in done.stderr


@pytest.mark.slow
@pytest.mark.release
def test_comparison_finds_a_change_in_only_the_world_that_it_affects(tmp_path: Path) -> None:
    unwanted = shutil.ignore_patterns("*.so", "__pycache__")
    package = shutil.copytree(ROOT / "swarm_consensus", tmp_path / "swarm_consensus", ignore=unwanted)
    with (package / "run" / "memory.py").open("a") as file:
        file.write(
            "\n_finish = TickLoop.finish\n"
            "def _without_outputs(self, outputs):\n"
            "    is_changed = self.engine.scenario.name == 'swap' and self.engine.time > 1.2\n"
            "    _finish(self, [None] * len(outputs) if is_changed else outputs)\n"
            "TickLoop.finish = _without_outputs\n"
        )
    worlds = ("--world", "swap", "--world", "alone", "--physics", "kinematic", "--duration", 3)
    done = compare(tmp_path, ROOT, "--build", "source", *worlds)
    assert done.returncode == 1, done.stderr
    assert done.stdout.splitlines()[1:] == [
        "swap, kinematic: differs between 1 and 2 s",
        "2 runs: 1 identical, 1 different, 0 not compared",
    ]
