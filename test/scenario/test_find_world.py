"""Finding a world by path or name, and reading it from disk."""

from pathlib import Path

import pytest
from support.saved_text import SAVED

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.world_text import with_robot
from swarm_consensus.scenario.reading.find import find_world, load, worlds

SHIPPED = Path(__file__).parents[2] / "worlds"


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Change to an empty working directory and hide all installations except those that the test creates."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("AMENT_PREFIX_PATH", raising=False)
    monkeypatch.setattr("sys.prefix", str(tmp_path / "prefix"))
    # as if the package were in the checkout, even where it is installed
    monkeypatch.setattr(
        "swarm_consensus.scenario.reading.find.__file__", str(SHIPPED.parent / "package/scenario/reading/find.py")
    )
    return tmp_path


def problems_of(function: object, argument: object) -> str:
    with pytest.raises(InputError) as caught:
        function(argument)  # type: ignore[operator]
    (problem,) = caught.value.problems
    return problem


def installed(prefix: Path, name: str) -> Path:
    folder = prefix / "share" / "swarm_consensus" / "worlds"
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{name}.yaml"
    path.write_text("name: here")
    return path


def test_path_is_used_unchanged(here: Path) -> None:
    (here / "mine.txt").write_text("x")
    assert find_world("mine.txt") == Path("mine.txt")


def test_local_worlds_folder_is_searched_first(here: Path) -> None:
    (here / "worlds").mkdir()
    (here / "worlds" / "zebra.yaml").write_text("x")
    installed(here / "prefix", "zebra")
    assert find_world("zebra") == Path("worlds/zebra.yaml")


def test_a_name_is_found_where_the_package_was_installed(here: Path) -> None:
    zebra = installed(here / "prefix", "zebra")
    assert find_world("zebra") == zebra
    assert zebra in worlds()


def test_a_name_is_found_in_every_ros_overlay(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    zebra = installed(here / "second", "zebra")
    monkeypatch.setenv("AMENT_PREFIX_PATH", f"{here / 'first'}:{here / 'second'}")
    assert find_world("zebra") == zebra


def test_a_folder_called_like_a_world_does_not_hide_it(here: Path) -> None:
    zebra = installed(here / "prefix", "zebra")
    (here / "zebra").mkdir()
    assert find_world("zebra") == zebra


def test_unknown_name_suggests_the_closest_match(here: Path) -> None:
    installed(here / "prefix", "zebra")
    assert problems_of(find_world, "zebr") == "there is no world 'zebr'; did you mean 'zebra'?"
    assert problems_of(find_world, "quux") == "there is no world 'quux'"


@pytest.mark.parametrize("function", [find_world, load])
def test_missing_file_suggests_the_closest_name_in_its_folder(here: Path, function: object) -> None:
    (here / "sub").mkdir()
    (here / "sub" / "mine.yaml").write_text("x")
    assert problems_of(function, "sub/mien.yaml") == "sub/mien.yaml: no such file; did you mean 'mine.yaml'?"
    assert problems_of(function, "nowhere/mine.yaml") == "nowhere/mine.yaml: there is no folder nowhere"


def test_loading_a_world_name_as_a_file_reports_the_worlds_path(here: Path) -> None:
    assert problems_of(load, "alone") == f"alone: no such file; the world of that name is {SHIPPED / 'alone.yaml'}"


@pytest.mark.parametrize("function", [find_world, load])
def test_folder_is_rejected(here: Path, function: object) -> None:
    (here / "sub.d").mkdir()
    assert problems_of(function, "sub.d") == "sub.d: a folder, must be a file"
    (here / "sub.d" / "mine.yaml").write_text("x")
    assert problems_of(function, "sub.d") == "sub.d: a folder, must be a file: one of mine.yaml"
    (here / "runs").mkdir()
    assert problems_of(function, "runs") == "runs: a folder, must be a file"
    assert problems_of(function, ".") == ".: a folder, must be a file"


def test_binary_file_is_rejected(here: Path) -> None:
    (here / "photo.yaml").write_bytes(b"\x89PNG\xff\xfe\x00")
    assert problems_of(load, "photo.yaml").startswith("photo.yaml: line 1 is not text in UTF-8")


def test_empty_file_is_rejected(here: Path) -> None:
    (here / "empty.yaml").touch()
    assert problems_of(load, "empty.yaml").startswith("empty.yaml: the file is empty, must be a mapping with the keys")


def test_unreadable_file_is_reported(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(_: Path, mode: str) -> bytes:
        raise PermissionError(13, "Permission denied")

    (here / "mine.yaml").write_text("x")
    monkeypatch.setattr(Path, "open", refuse)
    assert problems_of(load, "mine.yaml") == "mine.yaml: permission denied"


@pytest.mark.parametrize("name", ["a\0b", "x" * 300])
def test_invalid_file_name_is_reported(here: Path, name: str) -> None:
    assert problems_of(find_world, name).startswith("there is no world '")
    assert "no such file" in problems_of(find_world, f"{name}.yaml")
    assert "no such file" in problems_of(load, name)


@pytest.mark.parametrize("kind", SAVED)
def test_a_world_is_the_same_however_it_is_saved(here: Path, kind: str) -> None:
    text = (SHIPPED / "alone.yaml").read_text(encoding="utf-8")
    (here / "alone.yaml").write_bytes(SAVED[kind](text).encode())
    assert load("alone.yaml") == load(SHIPPED / "alone.yaml")


@pytest.mark.parametrize(
    ("data", "problem"),
    [
        ("name: a\r\ndescription: Küche".encode("cp1252"), "line 2 is not text in UTF-8 (byte 0xfc); save the file as"),
        ("name: a".encode("utf-16"), "line 1 is not text in UTF-8"),
        ("name: a".encode("utf-16-le"), "line 1 has a NUL byte"),
        (b"name: a\nradio: {b:[1]}", "write a space after the colon (line 2)"),
        (b'name: a\ndescription: "\\ud83d\\ude00"', "write the character itself (line 2)"),
        (b"name: a\ndescription: \x1b[32mgreen", "remove the control character U+001B (line 2)"),
        ("name: ü\ndescription: @home".encode(), "at '@' (line 2)"),
    ],
)
def test_a_world_in_another_form_is_refused_with_its_line(here: Path, data: bytes, problem: str) -> None:
    (here / "lab.yaml").write_bytes(data)
    assert problem in problems_of(load, "lab.yaml")


def test_a_stored_world_opens_with_the_yaml_that_release_0_6_0_accepted(here: Path) -> None:
    (here / "verdict.json").write_text("{}")
    (here / "world.yaml").write_text(
        'file_version: 1\nname: lab\ndescription: "a:[b \\ud83d\\ude00"\nbounds_m: [[-5, -5], [5, 5]]  # m\n'
        "radio: {range_m: 6}\nduration_s: 1\nrobots: [{name: r1, vehicle: rover, position_m:[1, 2]}]\n"
        "mission: {behaviour: go_to, goal_m:[3, 0]}\n"
    )
    world = load("world.yaml")
    assert (world.description, list(world.robots[0].position_m)) == ("a:[b \N{GRINNING FACE}", [1, 2])
    grown = with_robot((here / "world.yaml").read_text(), {"name": "r2", "vehicle": "rover", "position_m": [3, 3]}, {})
    assert "name: r2" in grown
    assert "# m" in grown
