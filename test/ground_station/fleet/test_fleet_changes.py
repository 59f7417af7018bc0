"""Adding and retiring robots at the desk, and what real robots made from the folders do with it."""

from __future__ import annotations

import shutil
import time
from collections.abc import Sequence
from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.ground_station.fleet import writing
from swarm_consensus.ground_station.fleet.changes import add, note_retired
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.courier import Courier
from swarm_consensus.ground_station.fleet.folders import GROUND, make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ground_station.fleet.world_text import with_robot
from swarm_consensus.network import key_files
from swarm_consensus.robot.admission.notices import WordKind
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, Status, TickInput
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, Seal, load_agent
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.scenario.syntax.text import read
from swarm_consensus.utilities.whole_file import write_together

WORLD = """\
file_version: 1
name: site
bounds_m: [[-20, -20], [20, 20]]
radio: {range_m: 30}
control: {starts: anywhere, rate_hz: 10, lost_after_s: 2, absent_after_s: 2}
robots:
  - {name: a, vehicle: rover}
  - {name: b, vehicle: rover}
  - {name: c, vehicle: rover}  # the oldest
# where they meet
mission: {behaviour: rendezvous, goal_m: [4, 0]}
duration_s: 40
"""
CALIBRATED = "vehicles:\n  wide: {kind: rover, radius_m: 0.45, speed_m_s: 0.5}\n"
RATE = 10


@pytest.fixture
def fleet(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("os.fsync", lambda _: None)
    Path("site.yaml").write_text(WORLD)
    Path("wide.yaml").write_text(CALIBRATED)
    make("site.yaml", Path("fleet"), Starting(("base:=clearpath",), domain=7))
    return Path("fleet")


def contents(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def roster(fleet: Path) -> str:
    assert not any(check(fleet, 0).values())
    return "".join(robot_names(load(fleet / GROUND / "world.yaml")))


class Robots:
    """Agents that stand still, made as the node makes them from copies of their folders, on a lossless radio."""

    def __init__(self, fleet: Path, names: Sequence[str], seal: Seal = "identity") -> None:
        self._fleet, self._seal, self.tick = fleet, seal, RATE * int(time.time())
        self.agents: dict[str, Agent] = {}
        self.status: dict[str, Status] = {}
        self._air: list[bytes] = []
        for name in names:
            self.start(name)

    def start(self, name: str) -> None:
        if not Path(name).exists():
            shutil.copytree(self._fleet / name, name)
        # in lockstep, because these ticks would outrun a thread that writes
        given = RobotParameters(Path(name, "world.yaml"), name, "lockstep", keys=Path(name, "keys"), seal=self._seal)
        self.agents[name] = load_agent(given)

    def run(self, seconds: float, courier: Courier | None = None, ahead: float = 0.0) -> None:
        for _ in range(round(seconds * RATE)):
            self.tick += 1
            now = self.tick / RATE + ahead
            heard, self._air = (*self._air, *(courier.packets(now) if courier else ())), []
            for name, agent in self.agents.items():
                at, still = np.array([2.0 * "abcde".index(name), 5.0, 0.0]), np.zeros(3)
                odometry = Odometry(self.tick, at, np.array([0.0, 0.0, 0.0, 1.0]), still, still)
                output = agent.tick(TickInput(self.tick, odometry, heard))
                assert output.status is not None
                self.status[name] = output.status
                self._air.append(output.frame)
                if courier is not None:
                    courier.take(output.frame, now)
            if courier is not None and courier.is_finished(now):
                return

    def tell(self, name: str, kinds: Sequence[WordKind], force: bool = False, ahead: float = 0.0) -> str:
        """Deliver words; return why that failed, or ''."""
        courier = Courier(self._fleet, name, kinds, force)
        self.run(6.0, courier, ahead)
        return courier.failure(6.0, "7")


@pytest.mark.parametrize(
    "text",
    [
        "robots:\n  - {name: a}  # kept\n# kept\nx: 1\n",
        "robots:\n- name: a  # kept\n  at:\n  - 1\n  - 2\n\n# kept\nvehicles:\n    old:\n      kind: rover\nx: 1",
        "# kept é\nrobots: [{name: é}]\nvehicles: {}  # kept\n",
        "robots: [\n  {name: a},  # kept\n]\nvehicles: {old: {kind: rover}}  # kept\n",
        "robots:\r\n  - {name: a}  # kept\r\n# kept\r\n",
        "{robots: [&a {name: a}, *a]}",
    ],
)
def test_robot_is_appended_to_any_layout_and_comments_are_kept(text: str) -> None:
    entry, vehicles, before = {"name": "no", "added": True}, {"new": {"kind": "rover"}}, read(text, "")[0]
    edited = with_robot(text, entry, vehicles)
    wanted = {"robots": [*before["robots"], entry], "vehicles": before.get("vehicles", {}) | vehicles}
    assert read(edited, "")[0] == before | wanted
    assert edited.count("# kept") == text.count("# kept")


def test_added_robot_gets_the_launch_settings_and_its_own_key(fleet: Path) -> None:
    public = key_files.new_key(Path("collected"), "e")
    assert main(["fleet", "add", "d", "--vehicle", "wide.yaml"]) == 0
    assert roster(fleet) == "abcd"
    assert (fleet / "d/start").read_text() == (fleet / "a/start").read_text().replace("=a ", "=d ").replace(
        " a.", " d."
    )
    assert "  # the oldest\n  - {name: d, vehicle: wide, added: true}\n# where" in (fleet / "a/world.yaml").read_text()
    assert add(fleet, "e", "wide", Path("collected")).elsewhere == ("e",)
    assert key_files.identity(fleet / "a/keys", "e").key == public
    assert [path.parts[1] for path in fleet.rglob("fleet.key")] == [GROUND]


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("add a --vehicle rover", "a is in the fleet already"),
        ("add fleet --vehicle rover", "the name of the fleet key"),
        ("add ../d --vehicle rover", "robots[3].name"),
        ("add d --vehicle rovr", "did you mean 'rover'?"),
        ("add d --vehicle site.yaml", "must have a section vehicles with one entry"),
        ("add d --vehicle shadow.yaml", "vehicles.rover differs from the fleet's vehicle"),
        ("add d --vehicle negative.yaml", "vehicles.wide.radius_m is -0.45"),
        ("add d --vehicle seeing.yaml", "the first scanner of the swarm"),
        ("add d --vehicle rover --keys .", "has no d.pub"),
        ("add d --vehicle rover --fleet .", "must be a folder made by 'swarm fleet make'"),
        ("retire d", "no robot is named 'd'"),
        ("retire a --force", "--force applies only with --away"),
        ("away a --parked", "--parked needs parking_m"),
    ],
)
def test_bad_input_changes_nothing(fleet: Path, command: str, words: str, capsys: pytest.CaptureFixture[str]) -> None:
    Path("shadow.yaml").write_text(CALIBRATED.replace("wide", "rover"))
    Path("negative.yaml").write_text(CALIBRATED.replace("0.45", "-0.45"))
    Path("seeing.yaml").write_text(CALIBRATED.replace("}", ", scanner: {range_m: 9, beams: 360, rate_hz: 10}}"))
    before = contents(Path())
    assert main(["fleet", *command.split()]) == 2
    assert words in capsys.readouterr().err
    assert contents(Path()) == before


@pytest.mark.parametrize(
    ("file", "text", "words"),
    [
        ("world.yaml", WORLD + "# edited\n", "differs from what 'swarm fleet' last wrote"),
        ("fleet.json", '{"version": 5}', "version is 5, this program reads up to 4"),
        ("fleet.json", '{"version": 2', "is damaged"),
        ("keys/fleet.key", None, "fleet.key is missing"),
    ],
)
def test_damaged_fleet_takes_no_robot(fleet: Path, file: str, text: str | None, words: str) -> None:
    path = fleet / GROUND / file
    path.unlink() if text is None else path.write_text(text)
    before = contents(fleet)
    with pytest.raises(InputError, match=words):
        add(fleet, "d", "rover")
    assert contents(fleet) == before


def test_add_gives_no_new_key_to_a_robot_whose_folder_is_missing(fleet: Path) -> None:
    shutil.rmtree(fleet / "b")
    before = contents(fleet)
    with pytest.raises(InputError, match=r"has no b/keys/b\.pub; restore"):
        add(fleet, "d", "rover")
    assert contents(fleet) == before


@pytest.mark.slow
def test_make_keeps_added_robots_and_does_not_bring_retired_ones_back(fleet: Path) -> None:
    add(fleet, "d", "wide.yaml")
    add(fleet, "e", "wide")
    note_retired(fleet, "d")
    note_retired(fleet, "b")
    made = make("site.yaml", fleet, Starting())
    assert roster(fleet) == "abcde"  # d keeps its index, because the robots have stored it
    assert [robot.name for robot in made.robots] == ["a", "c", "e"]
    assert "lacks e, which was added and is kept" in " ".join(made.warnings)
    Path("less.yaml").write_text(WORLD.replace("  - {name: b, vehicle: rover}\n", ""))
    assert "the roster has changed" in make("less.yaml", fleet, Starting()).warnings[-1]
    assert roster(fleet) == "ace"
    with pytest.raises(InputError, match="b is retired and cannot return"):
        make("site.yaml", fleet, Starting())
    with pytest.raises(InputError, match="d is retired, and its name cannot be used again"):
        add(fleet, "d", "rover")


def write_the_record_only(files: dict) -> None:
    write_together(dict(list(files.items())[:1]))
    raise ZeroDivisionError


def test_make_completes_an_interrupted_addition(fleet: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(writing, "write_together", write_the_record_only)
        with pytest.raises(ZeroDivisionError):
            add(fleet, "d", "rover")
    make("site.yaml", fleet, Starting())
    assert roster(fleet) == "abcd"


def test_edited_vehicle_of_an_added_robot_is_refused_by_check_and_node(fleet: Path) -> None:
    add(fleet, "d", "wide.yaml")
    world = fleet / "d/world.yaml"
    world.write_text(world.read_text().replace("0.45", "0.55"))
    assert "d.added: was signed for another roster, vehicle or key" in check(fleet / "d", 0)["d"][0]
    with pytest.raises(SwarmError, match=r"d\.added: was signed for another"):
        Robots(fleet, "d")


@pytest.mark.slow
def test_folders_of_version_0_2_0_run_unchanged_and_are_migrated(fleet: Path) -> None:
    old = Path(shutil.copytree(Path(__file__).parent / "stored/version_1", "old"))
    for path in old.rglob("*.key"):
        path.chmod(0o600)  # git keeps no permissions
    keys = {path: data for path, data in contents(old).items() if path.suffix in (".key", ".pub")}
    assert not any(check(old, 0).values())
    assert Robots(old, ["rover_1"]).agents
    with pytest.raises(InputError, match="an earlier version made it; run 'swarm fleet make'"):
        add(old, "d", "rover")
    text = (old / GROUND / "world.yaml").read_text()
    make(str(old / GROUND / "world.yaml"), old, Starting())
    with pytest.raises(InputError, match=r"control\.starts is file, must be anywhere"):
        add(old, "d", "rover")
    Path("site.yaml").write_text(text + "control: {starts: anywhere}\n")
    make("site.yaml", old, Starting())
    add(old, "d", "rover")
    assert roster(old) == "rover_1rover_2d"
    assert keys.items() <= contents(old).items()


@pytest.mark.release
@pytest.mark.parametrize("seal", ["identity", "none"])
def test_running_robots_accept_an_added_robot_and_still_know_it_after_a_restart(fleet: Path, seal: Seal) -> None:
    make("site.yaml", fleet, Starting((f"seal:={seal}",)))
    robots = Robots(fleet, "abc", seal)
    robots.run(1.0)
    add(fleet, "d", "wide.yaml")
    robots.start("d")
    robots.run(3.0)
    assert [status.members for status in robots.status.values()] == [()] * 4
    robots.start("a")
    assert robots.agents["a"].config.roster == robots.agents["d"].config.roster
    add(fleet, "e", "rover")  # it never starts, so the robots learn of it from the desk
    assert robots.tell("e", ["away", "retire"]) == ""
    assert ("e", "retired") in robots.status["b"].members


def test_a_retired_robot_that_is_away_is_not_promised_to_join_again(fleet: Path) -> None:
    robots = Robots(fleet, "ab")
    for joins in (True, False):
        courier = Courier(fleet, "c", ["away"])
        robots.run(6.0, courier)
        assert ("joins again" in courier.confirmations()[0]) == joins
        note_retired(fleet, "c")


def test_words_reach_robots_in_simulated_time(fleet: Path) -> None:
    robots = Robots(fleet, "ab")
    robots.tick = 0
    assert "add --sim-time" in robots.tell("c", ["retire"], ahead=time.time())
    courier = Courier(fleet, "c", ["retire"], sim_time=True)
    robots.run(6.0, courier, ahead=time.time())
    assert courier.accepted == ["retire"]


@pytest.mark.release
def test_every_reply_is_explained(fleet: Path) -> None:
    robots = Robots(fleet, "")
    assert "no robot is in range: no frame arrived in 6 s in ROS_DOMAIN_ID 7" in robots.tell("c", ["away"])
    robots.start("a")
    assert "a refuses: the robots in range are no quorum" in robots.tell("c", ["away"])
    robots.start("b")
    assert "b is running" in robots.tell("b", ["away", "retire"])
    assert not robots.agents["b"].is_retired
    robots.run(1.0)
    assert robots.status["a"].reason is Reason.WAITING_FOR_ROBOT
    assert "differs from the robots' by +60 s" in robots.tell("c", ["away"], ahead=60.1)
    assert robots.tell("c", ["away"]) == ""
    robots.run(1.0)
    assert robots.status["a"].reason is not Reason.WAITING_FOR_ROBOT
    del robots.agents["b"]
    Path("a/keys/fleet.pub").unlink()
    robots.start("a")
    assert "a refuses: its keys/fleet.pub is missing" in robots.tell("b", ["away"], force=True)
    shutil.rmtree(fleet)
    make("site.yaml", fleet, Starting())
    assert "have other keys" in robots.tell("b", ["away"])


def made_by_an_earlier_release(version: int) -> Path:
    """Return a fleet whose vehicle has no `like`, and whose added robot is signed with the cautious preset's values."""
    like = "like: outdoor_rover, "
    vehicles = CALIBRATED.replace("radius_m", like + "radius_m")
    Path("old.yaml").write_text(WORLD.replace("vehicle: rover", "vehicle: wide") + vehicles)
    make("old.yaml", fleet := Path("old"), Starting())
    add(fleet, "d", "wide")
    for path in (Path("old.yaml"), *fleet.glob("*/world.yaml"), *fleet.glob("*/fleet.json")):
        path.write_text(path.read_text().replace(like, "").replace('"version": 4', f'"version": {version}'))
    return fleet


@pytest.mark.usefixtures("fleet")
def test_a_fleet_of_an_earlier_release_starts_with_the_margins_that_it_was_made_with(
    capsys: pytest.CaptureFixture[str],
) -> None:
    old = made_by_an_earlier_release(2)
    assert main(["check", "old/d/world.yaml"]) == 0
    assert "separation is 2.20 m" in capsys.readouterr().out
    assert roster(old) == "abcd"
    assert {peer.reach for peer in Robots(old, "d").agents["d"].config.roster} == {0.65}


@pytest.mark.slow
@pytest.mark.usefixtures("fleet")
def test_a_fleet_of_an_earlier_release_gets_derived_margins_only_from_make_with_a_warning() -> None:
    old = made_by_an_earlier_release(2)
    add(old, "e", "wide")
    assert roster(old) == "abcde"
    assert {peer.reach for peer in Robots(old, "e").agents["e"].config.roster} == {0.65}
    assert any("'like: outdoor_rover' keeps" in each for each in make("old.yaml", old, Starting()).warnings)
    assert roster(old) == "abcde"
    assert {peer.reach for peer in Robots(old, "a").agents["a"].config.roster} == {0.12}
