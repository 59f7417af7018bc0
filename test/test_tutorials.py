"""The manual: tutorials and job pages work as written, links resolve, and the site's hooks generate their pages.

A page's files are saved and its commands run in order, in memory and with kinematic physics to save time. A block
that starts with ``# name.ext`` is a file, ``bash`` and ``python`` blocks run, and a ``text`` block shows output of the
block before it. A command or a verdict may fail only if that text shows the failure.
"""

from __future__ import annotations

import json
import re
import runpy
import shlex
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from PIL import Image

import swarm_consensus as sc
from swarm_consensus.cli import main

ROOT = Path(__file__).parents[1]
TUTORIALS = sorted(page for page in (ROOT / "docs" / "tutorials").glob("*.md") if page.stem != "python")
JOBS = [
    ROOT / "docs" / "how-to" / f"{name}.md"
    for name in ("deliveries", "building", "survey", "explore", "patrol", "formation", "external", "learning")
]
AGREE = ROOT / "docs" / "how-to" / "agree.md"
PAGES = [ROOT / "README.md", *TUTORIALS, *JOBS, AGREE]  # test/run/api runs the Python tutorial
MANUAL = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
HOOKS = runpy.run_path(str(ROOT / "docs" / "hooks.py"))
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FILE = re.compile(r"# (\S+\.\w+)\n")
FASTER = {
    "run": ("--transport", "memory", "--physics", "kinematic"),
    "sweep": ("--jobs", "1", "--seeds", "0..0"),
}  # options added


def words(text: str) -> str:
    """Return a text without the frames and widths of tables."""
    return " ".join(re.sub(r"[│┃]", " ", text).split())


def anchor(heading: str) -> str:
    """Return the anchor of a heading, as GitHub makes it."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def shell(line: str) -> int:
    """Run one line of a page and return its exit status: `swarm` in this process, which is faster, else in a shell."""
    command, *arguments = shlex.split(line, comments=True)
    if command == "swarm":
        return main([*arguments, *FASTER.get(arguments[0], ())])
    script = f'python() {{ {shlex.quote(sys.executable)} "$@"; }}; set -o pipefail; {line}'
    done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=False)
    print(done.stdout, done.stderr)
    return done.returncode


def is_excerpt(part: object, whole: object) -> bool:
    """Return whether YAML data is `whole` with some keys, or the last entries of some lists, left out."""
    if isinstance(part, dict) and isinstance(whole, dict):
        return all(key in whole and is_excerpt(value, whole[key]) for key, value in part.items())
    if isinstance(part, list) and isinstance(whole, list):
        return len(part) <= len(whole) and all(map(is_excerpt, part, whole))
    return part == whole


def failed_runs() -> set[Path]:
    """Return the verdicts below the working directory that do not hold."""
    return {path for path in Path().rglob("verdict.json") if not json.loads(path.read_bytes())["held"]}


def follow(page: str, capsys: pytest.CaptureFixture[str]) -> None:
    """Do what the text of a page says in the working directory, and compare the output with what it shows."""
    blocks, names, output = BLOCK.findall(page), {}, ""
    for (kind, text), (next_kind, next_text) in zip(blocks, [*blocks[1:], ("", "")], strict=False):
        if name := FILE.match(text):
            Path(name[1]).write_text(text, encoding="utf-8")
        elif kind in ("bash", "python"):
            before, statuses = failed_runs(), set()
            if kind == "bash":
                statuses = {shell(line) for line in text.replace("\\\n", " ").splitlines()}
            else:
                exec(text, names)
            output = words("".join(capsys.readouterr()))
            shown = next_text if next_kind == "text" else ""
            if 1 in statuses or "FAILED" in output or failed_runs() - before:
                assert "FAILED" in shown, f"the page does not show that this fails:\n{text}{output}"
            if statuses - {0, 1}:
                assert statuses <= {0, 1, 2}, f"{text}{output}"
                assert "swarm: " in shown, f"the page does not show that this is refused:\n{text}{output}"
        elif kind == "text":
            for line in text.splitlines():
                pattern = ".*?".join(re.escape(words(part)) for part in line.split("…"))
                assert re.search(pattern, output), f"the page shows\n{line}\nbut the output was\n{output}"


@pytest.fixture
def checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in an empty folder that has the examples."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "250")
    monkeypatch.setenv("SWARM_KEYS", str(tmp_path / "keys"))
    monkeypatch.setattr("sys.path", [*sys.path])
    monkeypatch.setattr("swarm_consensus.run.run_record.write_report", lambda *_: None)  # plotting takes seconds
    Path("examples").symlink_to(ROOT / "examples")


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.usefixtures("checkout")
@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_a_tutorial_works_as_written(page: Path, capsys: pytest.CaptureFixture[str]) -> None:
    if page.stem == "learning":
        pytest.importorskip("pettingzoo")
    follow(page.read_text(encoding="utf-8"), capsys)


@pytest.mark.slow
@pytest.mark.usefixtures("checkout")
@pytest.mark.parametrize(
    ("kind", "code", "shown"),
    [
        ("bash", "swarm run swap --duration 0.2", "FAILED"),  # too short to arrive
        ("bash", "swarm check missing.yaml", "swarm: …missing.yaml"),
        ("python", "import swarm_consensus as sc\nprint(sc.Simulation('swap', duration=0.2).run())", "FAILED"),
    ],
)
def test_a_failure_on_a_page_is_accepted_only_if_the_page_shows_it(
    kind: str, code: str, shown: str, capsys: pytest.CaptureFixture[str]
) -> None:
    page = f"```{kind}\n{code}\n```\n"
    with pytest.raises(AssertionError, match="does not show"):
        follow(page, capsys)
    follow(f"{page}```text\n{shown}\n```\n", capsys)


@pytest.mark.parametrize("page", JOBS, ids=lambda page: page.stem)
def test_a_job_page_starts_with_a_world_and_a_picture_of_its_run(page: Path) -> None:
    start = page.read_text(encoding="utf-8").split("\n## ")[0]
    blocks = BLOCK.findall(start)
    assert [blocks[0][0], blocks[-1][0]] == ["yaml", "bash"]
    assert f"](../images/{page.stem}.png)" in start
    picture = ROOT / "docs" / "images" / f"{page.stem}.png"
    assert picture.stat().st_size < 80_000
    with Image.open(picture) as image:
        assert image.info["Source"] == "".join(text for _, text in blocks), "run bench/figures/job_pictures.py"


@pytest.mark.slow
@pytest.mark.usefixtures("checkout")
@pytest.mark.parametrize("page", JOBS, ids=lambda page: page.stem)
def test_the_keys_that_a_job_page_adds_fit_its_world(page: Path) -> None:
    world, *additions = (
        yaml.safe_load(text) for kind, text in BLOCK.findall(page.read_text("utf-8")) if kind == "yaml"
    )
    for addition in additions:
        sc.Simulation(world | addition).close()  # raises InputError if the world is invalid


@pytest.mark.parametrize("world", ["thermometer", "traitors", "policy"])
def test_the_page_on_agreement_shows_the_keys_of_a_shipped_world_and_a_picture_of_its_run(world: str) -> None:
    sections = AGREE.read_text(encoding="utf-8").split("\n## ")
    (section,) = (each for each in sections if f"](../images/{world}.png)" in each)
    blocks = dict(BLOCK.findall(section))
    shipped = (ROOT / "worlds" / f"{world}.yaml").read_text(encoding="utf-8")
    assert is_excerpt(yaml.safe_load(blocks["yaml"]), yaml.safe_load(shipped))
    picture = ROOT / "docs" / "images" / f"{world}.png"
    assert picture.stat().st_size < 80_000
    with Image.open(picture) as image:
        assert image.info["Source"] == blocks["bash"] + shipped, "run bench/figures/agreement_pictures.py"


def test_the_first_tutorial_shows_the_outages_of_its_example() -> None:
    page = (ROOT / "docs" / "tutorials" / "first-run.md").read_text(encoding="utf-8")
    shown = next(text for kind, text in BLOCK.findall(page) if kind == "yaml")
    assert shown in (ROOT / "examples" / "radio.yaml").read_text(encoding="utf-8")


def test_launch_arguments_that_tutorials_name_exist() -> None:
    launch = (ROOT / "launch" / "robot.launch.py").read_text(encoding="utf-8")
    page = (ROOT / "docs" / "tutorials" / "your-robot.md").read_text(encoding="utf-8")
    named = set(re.findall(r"(\w+):=", page))
    assert {"base", "odom"} <= named
    assert all(f'"{name}"' in launch for name in named)


def has_anchor(page: Path, place: str) -> bool:
    text = page.read_text(encoding="utf-8")
    headings = re.findall(r"^#+ (.*)$", text, re.MULTILINE)
    anchors = {anchor(re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", each)) for each in headings}
    return place in anchors


@pytest.mark.parametrize("page", MANUAL, ids=lambda page: page.relative_to(ROOT).as_posix())
def test_links_between_pages_lead_somewhere(page: Path) -> None:
    for target in re.findall(r"\]\((?!https?:)([^)\s]+)\)", page.read_text(encoding="utf-8")):
        name, _, place = target.partition("#")
        to = (page.parent / name).resolve() if name else page
        assert to.exists(), target
        assert not place or has_anchor(to, place), target


def test_the_site_hook_expands_the_command_line_reference() -> None:
    hook = HOOKS["on_page_markdown"]
    page = SimpleNamespace(file=SimpleNamespace(src_uri="command-line.md"))
    text = hook((ROOT / "docs" / "command-line.md").read_text(encoding="utf-8"), page)
    assert "\n## swarm run\n" in text
    assert "\n### swarm fleet make\n" in text
    assert "\n| `--seed S` | " in text


def test_the_site_hook_removes_only_links_that_leave_the_manual() -> None:
    hook = HOOKS["on_page_markdown"]
    page = SimpleNamespace(file=SimpleNamespace(src_uri="tutorials/first-run.md"))
    assert hook("[a](../worlds.md) [b](../../worlds/swap.yaml)", page) == "[a](../worlds.md) b"
