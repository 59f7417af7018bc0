"""`swarm graph`: reading worlds, the tables and the plot, and errors for bad input."""

from __future__ import annotations

from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.cli.graph_source import read_graph

TRAP = "\n".join(
    ["# two K4 and a matching"]
    + [f"{base + i} {base + j}" for base in (0, 4) for i in range(4) for j in range(i)]
    + [f"{i}, {i + 4}, 1.0" for i in range(4)]
)


@pytest.fixture
def trap(tmp_path: Path) -> Path:
    path = tmp_path / "trap.csv"
    path.write_text(TRAP)
    return path


def test_the_graph_of_a_world_is_that_of_its_start() -> None:
    graph = read_graph("swap")
    assert len(graph.names) == 4
    assert graph.position is not None
    assert graph.adjacency.shape == (4, 4)
    assert not (read_graph("rendezvous", 1).position == read_graph("rendezvous", 2).position).all()


def test_report_shows_that_a_well_connected_graph_is_not_robust(trap: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["graph", str(trap)]) == 0
    lines = capsys.readouterr().out.splitlines()

    def row(name: str) -> str:
        return next(line for line in lines if name in line)

    assert "8, 16" in row("nodes, links")
    assert "0, 1, 2, 3 | 4, 5, 6, 7" in row("weakest two groups")
    assert " 0 " in row("Byzantine nodes tolerated, in total")
    assert "0.333333" in row("fastest")  # lambda 2, 4, 6 of the product: best of two weights has norm 1/3


@pytest.mark.release_after(2)
@pytest.mark.slow
@pytest.mark.parametrize(("ending", "start"), [("svg", b"<?xml"), ("png", b"\x89PNG"), ("pdf", b"%PDF")])
@pytest.mark.parametrize("source", ["list", "swap"])
def test_plot_is_written(source: str, ending: str, start: bytes, trap: Path, tmp_path: Path) -> None:
    out = tmp_path / f"graph.{ending}"
    assert main(["graph", str(trap) if source == "list" else source, "--draw", str(out)]) == 0
    assert out.read_bytes().startswith(start)


@pytest.mark.parametrize(
    ("text", "words"), [("a b\nc d", "has 2 connected components"), ("a b c d", "has 4 fields"), ("\xff\xfe", "")]
)
def test_a_file_that_is_no_graph_ends_with_2(
    text: str, words: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "bad.txt"
    path.write_bytes(text.encode("latin-1"))
    assert main(["graph", str(path)]) == 2
    shown = capsys.readouterr().err
    assert words in shown
    assert "Traceback" not in shown


@pytest.mark.slow
def test_a_missing_file_and_a_missing_folder_end_with_2(
    trap: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["graph", str(tmp_path / "trpa.csv")]) == 2
    assert "did you mean 'trap.csv'?" in capsys.readouterr().err
    assert main(["graph", str(trap), "--draw", str(tmp_path / "no" / "graph.svg")]) == 2
    assert "no such file or directory" in capsys.readouterr().err


def test_names_of_nodes_are_any_words(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "names.txt"
    path.write_text("a/[/b] [r1]\n[r1] 02:ab:00\n02:ab:00 [bold]\n")
    assert main(["graph", str(path)]) == 0
    shown = capsys.readouterr().out
    assert "a/[/b] - [bold]" in shown
