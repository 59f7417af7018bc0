"""A CSV file of orders is read whole and as written, or refused."""

import pytest
from support.saved_text import SAVED

from swarm_consensus import InputError
from swarm_consensus.cli import main
from swarm_consensus.systems.tasks.deliveries.spreadsheet import read_deliveries

HEADER = "name,from,to,data.note\n"


@pytest.fixture
def read(tmp_path):
    def tasks(content, **options):
        (tmp_path / "orders.csv").write_bytes(content if isinstance(content, bytes) else content.encode())
        return list(read_deliveries(tmp_path / "orders.csv", **options).values())

    return tasks


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (HEADER + 'a,in,out,"fragile\nb,in,out,\n', "row 2 has a quote that is not closed"),
        (HEADER + 'a,in,out,"fragile\nb,in,out,"cold"\n', "row 2 has a quote that is not closed"),
        (HEADER + 'a,in,out,"Big" box\n', "row 2 has a quote that is not closed"),
        (HEADER + 'a,in,out,"fragile\nb,in,out,5"\n', "row 2 .* seems to contain further rows"),
        (HEADER + 'a,in,out,x\nb,in,out,"\nc,in,out,"\n', "row 3 .* seems to contain further rows"),
        (HEADER + "a,in,out," + "x" * 200_000, "row 2 has a cell of over 131,072 characters"),
        (HEADER + "a,in,out,\0\0", "line 2 has a NUL byte"),
        ((HEADER + "a,in,out,").encode("utf-16-le"), "NUL byte.*--encoding"),
        (b"\xef\xbb\xbf" + (HEADER + "a,in,out,Käse").encode("cp1252"), "line 2 is not text in UTF-8"),
        (HEADER + "a,in,out,\nTotal,,,1", "row 3 has no value in the column from"),
        (HEADER + "a,in,out,\nb,in", "row 3 has 2 cells, must have 4"),
        ("name,from,to,data.a,data.b\na,in,out,x,y\nb,in,out,big, red,\n", "row 3 has 6 cells, must have 5"),
        ("name,from,to,data.a,data.a\na,in,out,x,y", "the same name, 'data.a'"),
        ("name,from,to,Due (s)\na,in,out,60", "did you mean 'due_s'"),
        ("Orders of Monday\n\n" + HEADER + "a,in,out,", "the column name is missing"),
        ((HEADER + "a,in,out,").encode("utf-16"), "line 1 is not text in UTF-8.*--encoding"),
        ("name,from,to,priorty\na,in,out,1", "did you mean 'priority'"),
        ("name,from,to,Assigned robot\na,in,out,r", "did you mean 'robots'"),
        ("name,from,to,data_pallet\na,in,out,1", "did you mean 'data.KEY'"),
    ],
    ids=lambda value: value[-30:],
)
def test_a_file_that_could_be_misread_is_refused(read, content, problem):
    with pytest.raises(InputError, match=problem):
        read(content)


@pytest.mark.parametrize("cell", ['5" pipe', 'say "a" , b', "Main Street 1\nSpringfield, USA"])
def test_quotes_and_line_breaks_are_kept(read, cell):
    quoted = cell.replace('"', '""')
    assert [task["data"] for task in read(f'{HEADER}a,in,out, "{quoted}" \n')] == [{"note": cell}]


@pytest.mark.parametrize(
    ("text", "encoding"),
    [("Kućni aparati", "cp1250"), ("Größe", "cp1252"), ("Заказ 1", "cp1251"), ("Käse", "mac_roman"), ("订单", "gbk")],
)
def test_a_code_page_must_be_named(read, text, encoding):
    content = f"{HEADER}a,in,out,{text}".encode(encoding)
    with pytest.raises(InputError, match=r"orders.csv: line 2 is not text in UTF-8 .* --encoding"):
        read(content)
    assert read(content, encoding=encoding)[0]["data"] == {"note": text}


@pytest.mark.parametrize("separator", ",;\t")
@pytest.mark.parametrize("kind", SAVED)
def test_orders_are_the_same_however_they_are_saved(read, kind, separator):
    text = 'name,from,to,priority,data.note\nKüche 1,in,out,2,"big box"\nb,out,in,-1,\n'
    assert read(SAVED[kind](text.replace(",", separator))) == read(text)


def test_a_point_with_a_decimal_comma_is_not_read_as_three_coordinates(read):
    (task,) = read("name;from;to\na;3,5, 4;3.5, 4\n")
    assert [stop.get("at_m") for stop in task["stops"]] == [None, [3.5, 4.0]]  # the check refuses an unknown place


@pytest.mark.parametrize("column", ["priority", "due_s"])
@pytest.mark.parametrize("cell", ["1,200", "1.200"])
def test_the_advice_for_thousands_keeps_their_value(tmp_path, capsys, column, cell):
    (path := tmp_path / "orders.csv").write_text(f"name;from;to;{column}\na;1,1;2,2;{cell}\n")
    assert main(["task", "add", str(path), "--scenario", "warehouse"]) == 2
    assert "number: 1200, without a separator" in capsys.readouterr().err


def test_extra_columns_and_short_rows_get_notes(read, caplog):
    tasks = read("name;from;to;Date;Size, l, w, h, in, cm, net;notes;priority\na;in;out;1.2.;1,2,3;x;2\nb;in;out\n")
    assert [(task["name"], task["priority"], task["data"]) for task in tasks] == [("a", 2, {}), ("b", 0, {})]
    assert "not used: the columns 'date', 'size" in caplog.text
    assert "such as row 3" in caplog.text


def test_a_thousands_separator_is_not_read_as_a_decimal_point(read):
    tasks = read("name;from;to;priority\na;in;out;1.000\nb;in;out;1,00\n")
    assert [task["priority"] for task in tasks] == ["1.000", 1]  # the check of a task refuses text


def test_the_command_passes_the_encoding(tmp_path, capsys):
    (tmp_path / "orders.csv").write_text(HEADER)
    assert main(["task", "add", str(tmp_path / "orders.csv"), "--scenario", "warehouse", "--encoding", "latin"]) == 2
    assert main(["task", "add", str(tmp_path / "orders.csv"), "--scenario", "warehouse", "--encoding", "hex"]) == 2
    assert capsys.readouterr().err.count("which is not known") == 1


def test_a_deadline_is_read_and_a_column_with_a_date_stays_unused(tmp_path):
    (path := tmp_path / "orders.csv").write_text("name;from;to;Due_s;due\na;x;y;600,0;Monday\nb;x;y;;Friday\n")
    assert [task.get("due_s") for task in read_deliveries(path).values()] == [600, None]
