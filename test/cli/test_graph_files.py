"""Each form of graph file is read as it is meant, however it is saved, or is refused."""

from __future__ import annotations

import csv
import io
import unicodedata

import networkx as nx
import numpy as np
import pytest
from support.saved_text import SAVED

from swarm_consensus.cli import main
from swarm_consensus.cli.graph_files import links, read_graph_file
from swarm_consensus.errors import InputError

LINKS = {("Küche", "uav 2"): 1.5, ("hub", "uav 2"): 1200.0, ("Küche", "hub"): 0.25}
EDGES = [["Küche", "uav 2", 1.5], ["uav 2", "hub", 1200], ["hub", "Küche", 0.25]]
NAMES = ["Küche", "uav 2", "hub"]
MATRIX = [[0, 1.5, 0.25], [1.5, 0, 1200], [0.25, 1200, 0]]
NAMED_ROWS = [[name, *row] for name, row in zip(NAMES, MATRIX, strict=True)]
TABLES = {
    "edge list": EDGES,
    "header": [["Source", "Target", "Weight"], *EDGES],
    "other columns": [["", "weight", "to", "from"], *[[index, *row[::-1]] for index, row in enumerate(EDGES)]],
    "matrix with names": [["", *NAMES], *NAMED_ROWS],
    "matrix with a title in its corner": [["robot", *NAMES], *NAMED_ROWS],
    "matrix without a corner": [NAMES, *NAMED_ROWS],
    "matrix with names of columns": [NAMES, *MATRIX],
}


@pytest.fixture
def read(tmp_path):
    def weights(content, name="graph.txt", **options):
        (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        names, adjacency = read_graph_file(tmp_path / name, **options)
        assert (adjacency == adjacency.T).all()
        return {(names[i], names[j]): adjacency[i, j] for i, j in np.argwhere(adjacency) if names[i] < names[j]}

    return weights


def written(rows, **dialect):
    text = io.StringIO()
    csv.writer(text, lineterminator="\n", **dialect).writerows(rows)
    return text.getvalue()


@pytest.mark.parametrize("form", TABLES)
def test_a_table_is_the_same_graph_however_it_is_saved(read, form):
    texts = [written(TABLES[form], delimiter=each, quoting=csv.QUOTE_ALL) for each in ",;\t "]
    commas, semicolons, tabs = (written(TABLES[form], delimiter=each) for each in ",;\t")
    texts += [commas, tabs, semicolons.replace(".", ","), "sep=;\n" + semicolons, commas.replace(",", ", ")]
    texts += [commas.replace("\n", ",,\n,,,\n"), commas.replace(" ", "\u00a0"), unicodedata.normalize("NFD", commas)]
    for text in texts:
        for kind, saved in SAVED.items():
            assert read(saved(text)) == LINKS, (kind, text)


@pytest.mark.parametrize("count", [2, 3, 4, 5])
def test_a_matrix_of_numpy_has_numbered_nodes(read, count):
    text = io.StringIO()
    np.savetxt(text, nx.to_numpy_array(nx.path_graph(count)))
    for saved in SAVED.values():
        assert read(saved(text.getvalue())) == {(str(node), str(node + 1)): 1.0 for node in range(count - 1)}


def test_a_square_edge_list_is_no_matrix(read):
    assert read("0 1 1\n1 2 1\n2 0 3\n") == {("0", "1"): 1.0, ("1", "2"): 1.0, ("0", "2"): 3.0}
    assert read("0 1\n2 0\n") == {("0", "1"): 1.0, ("0", "2"): 1.0}
    assert read("a b\nb c\nc d\n") == {("a", "b"): 1.0, ("b", "c"): 1.0, ("c", "d"): 1.0}


@pytest.mark.parametrize(
    ("write", "name", "weight"),
    [
        (nx.write_edgelist, "graph.txt", 2.5),
        (nx.write_weighted_edgelist, "graph.txt", 2.5),
        (nx.write_adjlist, "graph.txt", 1.0),
        (nx.write_multiline_adjlist, "graph.txt", 2.5),
        (nx.write_gml, "graph.gml", 2.5),
        (nx.write_graphml, "graph.GRAPHML", 2.5),
    ],
)
def test_the_files_of_networkx_are_read(read, write, name, weight):
    data = io.BytesIO()
    write(nx.Graph([(0, 1, {"weight": 2.5, "colour": "#f00, dark"}), (0, 2), (1, 2)]), data)
    for kind, saved in SAVED.items():
        found = read(saved(data.getvalue().decode()), name)
        assert found == {("0", "1"): weight, ("0", "2"): 1.0, ("1", "2"): 1.0}, kind


def test_comments_quotes_and_lines_with_different_separators(read):
    text = 'a b  # first, "one\n#none\n"b","c #1","2.5"\nhub,"left 2"\nO\'Hare;"x,y"\na\tc\n'
    text += "p q {'weight': np.float64(3.0)}"
    assert read(text) == {
        ("a", "b"): 1.0,
        ("b", "c #1"): 2.5,
        ("hub", "left 2"): 1.0,
        ("O'Hare", "x,y"): 1.0,
        ("a", "c"): 1.0,
        ("p", "q"): 3.0,
    }


@pytest.mark.parametrize(("text", "names"), [("10 9\n9 -1", ("-1", "9", "10")), ("b a\na 7\nc", ("b", "a", "7", "c"))])
def test_numbers_are_in_order_and_names_as_they_come(tmp_path, text, names):
    (tmp_path / "graph.txt").write_text(text)
    assert read_graph_file(tmp_path / "graph.txt")[0] == names


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("", "has 0 nodes"),
        ("a a", r"links 'a' to itself.* \(line 1\)"),
        ("a b\nb a", r"a second time; links are undirected \(line 2\)"),
        ("a b x", "weight is 'x', must be a number"),
        ("a b -1", "must be positive"),
        ("a b nan", "must be positive and finite"),
        ("a b 1 2", "has 4 fields"),
        ("a b {'weight': x}", "must be plain values"),
        ('a,b,"1,200"', "write 1200 for thousands"),
        ("a;b;1.200", "write 1200 for thousands"),
        ("0;1.200\n1.200;0\n", "line 1"),
        ("a b 1,5\nb c 2,5", "may link 'a b 1' to '5'"),
        ("a,b\tc", "a name has a comma"),
        ("a,,2", "a node is named ''"),
        ("a b\n\ufeffb c", "visible characters"),
        ('a,"b\nc",d', r"quote is not closed.* \(line 1\)"),
        ("uav #1,uav #2", "a # may belong to a field"),
        ("a,b,#N/A", "a # may belong to a field"),
        ("source target\ntarget c", "may be a header or a link"),
        ("0 1 2\n1 2\n2\n", r"'2' may be a weight or a second neighbour.*\.adjlist \(line 1\)"),
        ("1,2,3\n2,3,4\n3,4\n", "'3' may be a weight or a second neighbour"),
        ("from,to,weight\na,b,", "the column weight is empty"),
        ("from,to,weight\na,b,1,5", "has 4 fields, must have 3"),
        ("0 1 1\n0 0 1\n1 1 0", r"0 from '1' to '0' and 1 back, must be symmetric \(line 2\)"),
        ("1 1 1 1\n" * 4, "1 on its diagonal"),
        (",1.5,2\n1.5,0,3\n2,3,0", "the matrix has '' in column 1"),
        (",a,b\nb,0,1\na,1,0", "a row is named 'b', must be 'a'"),
    ],
)
def test_a_file_that_could_be_misread_is_refused(read, text, words):
    with pytest.raises(InputError, match=rf"graph\.txt: .*{words}"):
        read(text)


@pytest.mark.parametrize("text", ["0 1 2\n0 2 1", "0 1 2.0\n1 2", "0 1 1\n1 2", "source target weight\n0 1 2\n1 2 1"])
def test_whole_weights_are_read_if_they_cannot_be_neighbours(read, text):
    assert len(read(text)) == 2


def test_a_directed_or_damaged_file_of_networkx_is_refused(read):
    with pytest.raises(InputError, match="directed"):
        read("\n".join(nx.generate_gml(nx.DiGraph([(0, 1)]))), "graph.gml")
    with pytest.raises(InputError, match="cannot read it"):
        read("<graphml", "graph.graphml")


def test_all_invalid_lines_are_reported_at_once(read):
    with pytest.raises(InputError) as caught:
        read("a a\nb c\nc d zero")
    assert len(caught.value.problems) == 2


def test_unused_columns_and_similar_names_get_notes(read, caplog):
    read("from,to,cost\nhub,a,2\na,Hub,3\n")
    assert "not used: the columns 'cost'" in caplog.text
    assert "'hub' and 'Hub' are two nodes" in caplog.text


def test_a_graph_beyond_a_limit_is_refused_before_its_weights_are_read(read, monkeypatch):
    monkeypatch.setattr(links, "_weight", None)
    monkeypatch.setattr(links, "MOST_LINKS", 5)
    for text, name, words in [
        ("1 2\n" * 1_000_000, "a.txt", "more lines than the limit of 200,000"),
        ("\n".join(map(str, range(2001))), "a.txt", "more nodes than the limit of 2,000"),
        ("\n".join(nx.generate_edgelist(nx.complete_graph(4))), "a.txt", "more links than the limit of 5"),
        (("0," * 3000 + "0\n") * 2, "a.txt", "more columns"),
        ("1 " * 60_000, "a.txt", "more characters in line 1"),
        ("1 2\n" * 100_000, "a.adjlist", "at most 300,000"),
    ]:
        with pytest.raises(InputError, match=words):
            read(text, name)


@pytest.mark.parametrize("encoding", ["cp1250", "utf-16"])
def test_the_command_needs_the_name_of_another_encoding(tmp_path, capsys, encoding):
    (path := tmp_path / "graph.csv").write_bytes("Kućni,b\nb,c\n".encode(encoding))
    assert main(["graph", str(path)]) == 2
    assert "line 1 is not text in UTF-8" in capsys.readouterr().err
    assert main(["graph", str(path), "--encoding", encoding]) == 0
    assert "Kućni - c" in capsys.readouterr().out
