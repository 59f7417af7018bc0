"""A CSV file of orders is read whole and as written, or refused."""

import pytest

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
        (b"\xef\xbb\xbf" + (HEADER + "a,in,out,Käse").encode("cp1252"), "not text in utf-8"),
        (HEADER + "a,in,out,\nTotal,,,1", "row 3 has no value in the column from"),
        (HEADER + "a,in,out,\nb,in", "row 3 has 2 cells, must have 4"),
        ("name,from,to,data.a,data.b\na,in,out,x,y\nb,in,out,big, red,\n", "row 3 has 6 cells, must have 5"),
        ("name,from,to,data.a,data.a\na,in,out,x,y", "the same name, 'data.a'"),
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
    [
        ("Заказ 1", "cp1251"),
        ("Paweł", "cp1250"),
        ("kočka", "cp1250"),
        ("večer", "cp1250"),
        ("příjem", "cp1250"),
        ("dzień", "cp1250"),
        ("marfă", "cp1250"),
        ("caffè", "cp1252"),  # the same byte as č
        ("Lösung", "cp850"),
        ("Käse", "mac_roman"),
        ("注文", "shift_jis"),
        ("订单", "gbk"),
    ],
)
def test_an_ambiguous_code_page_must_be_named(read, text, encoding):
    content = f"{HEADER}a,in,out,{text}".encode(encoding)
    with pytest.raises(InputError, match=r"row 2 is .* --encoding"):
        read(content)
    assert read(content, encoding=encoding)[0]["data"] == {"note": text}


@pytest.mark.parametrize("text", ["pièce à côté", "forêt", "almacén España", "estação", "Smørrebrød på", "Größe"])
def test_western_words_are_read_as_in_release_0_5_0(read, text):
    assert read(f"{HEADER}a,in,out,{text}".encode("cp1252"))[0]["data"] == {"note": text}


def test_western_text_that_is_plausible_or_names_a_place_is_read_with_a_note(read, caplog):
    (task,) = read(f"{HEADER}Größe 3,Entrepôt,out,5 °C für 3 €".encode("cp1252"))
    assert (task["name"], task["stops"][0]["place"], task["data"]["note"]) == ("Größe 3", "Entrepôt", "5 °C für 3 €")
    assert "read as Windows-1252" in caplog.text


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
