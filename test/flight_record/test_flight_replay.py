"""A record replays bit for bit, a change of the code is found, and bad files get a sentence."""

from __future__ import annotations

import json
import math
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest
from leaked_keys import secrets_of
from recorded_swarm import RecordedSwarm
from small_world import small_world
from support.zoned_world import zoned_world

from swarm_consensus.cli import main
from swarm_consensus.flight_record.events import KIND, VERSION, GoalChecked
from swarm_consensus.flight_record.reader import FlightSession, read_sessions
from swarm_consensus.flight_record.replay import replay
from swarm_consensus.network import key_files
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import ExternalInput, Goal, TickInput, TickOutput, VelocityCommand
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.external.component import ExternalControl
from swarm_consensus.utilities.block_file import BlockReader, BlockWriter
from swarm_consensus.utilities.plugins import file_digest

STORED = Path(__file__).parents[1] / "data" / "version_1.flight"


def small(**changes: Any) -> Scenario:
    return parse(json.dumps(small_world(**changes)), "small")


def record(
    scenario: Scenario,
    folder: Path,
    seconds: float = 2.0,
    between: Callable[[TickLoop], None] = lambda _: None,
    disks: Disks | None = None,
) -> list[FlightSession]:
    engine = make_engine(Options(world=scenario, seed=1, physics="kinematic"), scenario)
    with RecordedSwarm(engine, folder) as make:
        loop = TickLoop(engine, make_agent=make, disks=disks)
        while engine.time < seconds:
            between(loop)
            loop.step()
    return read_sessions(folder)[0]


def rewritten(source: Path, target: Path, change: Callable[[list[bytes]], list[bytes]]) -> Path:
    """Copy a segment with other blocks and valid checksums."""
    target.unlink(missing_ok=True)
    writer = BlockWriter(target, KIND, VERSION)
    for block in change(list(BlockReader(source, KIND, VERSION))):
        writer.append(block)
    writer.close()
    return target


def with_header(**fields: Any) -> Callable[[list[bytes]], list[bytes]]:
    return lambda blocks: [msgspec.msgpack.encode(msgspec.msgpack.decode(blocks[0]) | fields), *blocks[1:]]


@pytest.fixture(scope="module")
def segment(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The rover's record of 40 ticks."""
    return record(small(), tmp_path_factory.mktemp("records"))[1].segments[0]


@pytest.mark.release_after(3)
@pytest.mark.slow
@pytest.mark.parametrize("world", ["commanded", "sortie", "pallet", "traitors"])
def test_commands_and_frames_are_identical_and_no_secret_is_stored(world: str, tmp_path: Path) -> None:
    scenario = load(find_world(world))
    session = record(scenario, tmp_path)[0]
    result = replay(session)
    assert (result.ticks, result.difference, result.frames, result.ended) == (2 * session.header.rate, "", "", True)
    assert all(tick.status is not None for tick in session.ticks())
    content = b"".join(BlockReader(session.segments[0], KIND, VERSION))
    assert not any(secret in content or secret.hex().encode() in content for secret in secrets_of(scenario))


@pytest.mark.slow
def test_calls_between_ticks_storage_failures_and_a_restart_are_replayed(tmp_path: Path) -> None:
    disks, stopped = Disks(), []

    def between(loop: TickLoop) -> None:
        tick, agent = loop.engine.tick, loop.agents[0]
        agent.unready = "no clock" if tick < 5 else ""
        if tick in (10, 15, 45):
            agent.order("resume" if tick == 15 else "halt")
        if tick == 20:
            agent.switches()["lock/lift"](True)
            agent.answer(b"garbage", 1.0)
        disks._disks[0].broken = "no space left" if tick < 110 else None
        if tick == 110:
            loop.agents[0] = loop._boot(loop._rejoin_configs[0])

    scenario = small(agreement={"locks": ["lift"]}, security={"seal": "identity"}, duration_s=6)
    _, first, second = record(scenario, tmp_path, 6.0, between, disks)
    for session in (first, second):
        result = replay(session)
        assert (result.difference, result.frames, result.gap) == ("", "", "")
        stopped.append([*session.ticks()][-1].status)
    assert "no space left" in stopped[0].reports[0].stopped
    assert stopped[1].reason == "halted"  # it has read that from its disk


@pytest.mark.slow
def test_the_answers_of_a_door_are_replayed(tmp_path: Path) -> None:
    def answer(loop: TickLoop) -> None:
        for request in loop.agents[0].publications()["door/action"]:
            loop.agents[0].subscriptions()["door/action_result"](json.dumps({"key": json.loads(request)["key"]}))

    world = zoned_world(
        robots=[{"name": "a", "vehicle": "rover", "position_m": [9, 3.75]}],
        mission={"behaviour": "go_to", "goals_m": {"a": [10.1, 3.75]}},
        doors=[{"zone": "gate", "jams": [{"from_s": 0}]}],  # so that only the topic answers
    )
    (session,) = record(parse(json.dumps(world), "door"), tmp_path, 10.0, answer)
    assert [*session.ticks()][-1].status.reference[0] > 10.0
    result = replay(session)
    assert (result.difference, result.frames) == ("", "")


@pytest.mark.slow
def test_only_calls_from_outside_the_agent_are_events(tmp_path: Path) -> None:
    def between(loop: TickLoop) -> None:
        if loop.engine.tick == 5:  # the robot checks this goal too, within the tick
            assert loop.agents[1].part(ExternalControl).refusal(Goal(3.0, 3.0)) == ""
            loop.step({1: ExternalInput(goal=Goal(3.0, 3.0), path=np.zeros((0, 2)))})

    session = record(small(mission={"behaviour": "external"}), tmp_path, 1.0, between)[0]
    assert sum(isinstance(event, GoalChecked) for event in session.events()) == 1
    assert [*session.ticks()][-1].command.linear.any()
    assert replay(session).ticks == 20


def test_a_mutant_that_changes_the_last_bit_is_found_at_its_tick(segment: Path) -> None:
    class LastBit(Agent):
        def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
            output = super().tick(tick_input, report=report)
            if tick_input.tick < 25:
                return output
            command = VelocityCommand(output.command.linear, math.nextafter(output.command.yaw_rate, 9.0))
            return TickOutput(command, output.frame, output.status)

    result = replay(read_sessions(segment)[0][0], make_agent=LastBit)
    assert result.ticks == 25
    assert result.difference.startswith("tick 25, 1.25 s after the first: the robot commanded [")


def test_a_mutant_with_another_radius_is_found(tmp_path: Path) -> None:
    def wider(config: Any, *parts: Any) -> Agent:
        return Agent(replace(config, roster=tuple(replace(peer, radius=2.0) for peer in config.roster)), *parts)

    assert "the robot commanded" in replay(record(small(), tmp_path)[0], make_agent=wider).difference


def test_a_difference_has_exit_status_1_and_names_other_versions(
    segment: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    header = read_sessions(segment)[0][0].header
    software = header.software | {"swarm_consensus": "0.0.1\x1b[2J", "processor": "m68k"}
    world = header.world.replace("rendezvous", "flocking")
    assert main(["replay", str(segment)]) == 0
    assert "40 commands in 1.9 s are identical" in capsys.readouterr().out
    assert main(["replay", str(rewritten(segment, tmp_path / "a", with_header(software=software, world=world)))]) == 1
    said = capsys.readouterr().out
    assert "DIFFERENT" in said
    assert "swarm_consensus 0.0.1?[2J (here: " in said
    assert "processor m68k" in said


@pytest.mark.slow
@pytest.mark.source
def test_the_tick_that_raised_is_recorded_and_raises_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    perceive = Agent.perceive
    with monkeypatch.context() as patch:
        patch.setattr(Agent, "perceive", lambda self, given: (1 / (given.tick - 7), perceive(self, given)))
        with pytest.raises(ZeroDivisionError):
            record(small(), tmp_path)
        assert main(["replay", str(tmp_path / "rover.flights")]) == 0
    assert "so does the replay" in capsys.readouterr().out
    assert (tmp_path / "rover.flights" / "000001" / "raised").exists()
    assert main(["replay", str(tmp_path / "rover.flights")]) == 1  # with the fault repaired
    assert "tick 7, 0.35 s after the first: the robot raised ZeroDivisionError" in capsys.readouterr().out


@pytest.mark.slow
def test_a_plugin_is_imported_only_with_consent(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    plugin = tmp_path / "recorded_plugin.py"
    plugin.write_text("from swarm_consensus.motion.behaviours.loading import maker_of\nlaw = maker_of('rendezvous')\n")
    monkeypatch.syspath_prepend(tmp_path)
    record(small(mission={"behaviour": "recorded_plugin:law"}), tmp_path, 0.5)
    del sys.modules["recorded_plugin"]
    assert main(["replay", str(tmp_path)]) == 2
    assert "--allow recorded_plugin" in capsys.readouterr().err
    assert "recorded_plugin" not in sys.modules
    assert main(["replay", str(tmp_path), "--allow", "recorded_plugin"]) == 0
    del sys.modules["recorded_plugin"]
    plugin.unlink()
    assert main(["replay", str(tmp_path), "--allow", "recorded_plugin"]) == 2
    assert "recorded_plugin" in capsys.readouterr().err


@pytest.mark.slow
def test_a_record_in_a_robots_folder_uses_its_copies_and_names_an_edited_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    law, text = tmp_path / "carried_law.py", "from swarm_consensus import PreferredVelocity as P\n"
    law.write_text(text + "def law(situation): return P(0.0 * situation.position + 0.25, False)")
    (tmp_path / "modules.json").touch()
    with monkeypatch.context() as flight:
        flight.syspath_prepend(tmp_path)
        session = record(small(mission={"behaviour": "carried_law:law"}), tmp_path / "facts", 1.0)[0]
    copy = tmp_path / "facts" / session.segments[0].name
    rewritten(session.segments[0], copy, with_header(modules={law.name: file_digest(law), "../other.py": "0"}))
    monkeypatch.setattr(sys, "path", [*sys.path])
    for status in (0, 1):
        del sys.modules["carried_law"]
        assert main(["replay", str(copy), "--allow", "carried_law"]) == status
        law.write_text(text + "def law(situation): return P(0.0 * situation.position, False)")
    assert f"the robot ran another version of {law}\n" in capsys.readouterr().out


@pytest.mark.slow
def test_a_look_at_the_disk_between_two_ticks_does_not_shift_the_answers_of_the_next(tmp_path: Path) -> None:
    syncs, actions = [], []

    class Late(MemoryDisk):
        def save(self, name, data):
            super().save(name, data)
            before = len(syncs)
            return lambda: len(syncs) > before

    def between(loop):
        for _ in range(5):  # a node's single call matters only if the write ends at a certain point within the tick
            actions.extend(loop.agents[0].publications()["task/action"])
        syncs.append(True)

    disks = Disks()
    disks.files[0] = Late()
    task = {"name": "a", "robots": ["rover"], "stops": [{"at_m": [0, -2], "action": "ring"}]}
    scenario = small(mission={"behaviour": "tasks"}, agreement={}, tasks=[task], duration_s=12)
    for session in record(scenario, tmp_path, 12.0, between, disks):
        result = replay(session)
        assert (result.difference, result.frames) == ("", "")
    assert actions, "an action whose write ends between two ticks is published"


@pytest.mark.slow
def test_a_group_key_must_be_supplied(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    class Keyed(Disks):
        def _secrets(self, *arguments: Any) -> Any:
            return replace(super()._secrets(*arguments), group=key_files.group_secret(tmp_path / "right", "small"))

    for folder in ("right", "wrong"):
        key_files.new_group(tmp_path / folder, "small")
    record(small(security={"seal": "group"}), tmp_path / "records", 1.0, disks=Keyed())
    for folder, status in (("right", 0), ("wrong", 2), ("missing", 2)):
        assert main(["replay", str(tmp_path / "records"), "--keys", str(tmp_path / folder)]) == status
        assert ("--keys" in capsys.readouterr().err) == bool(status)


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda blocks: [], "header is unreadable"),
        (with_header(index=2), "must be less than 2"),
        (with_header(rate=0), "rate"),
        (with_header(world="robots: 3"), "the world in"),
        (lambda blocks: blocks[:1], "beginning of this session is missing"),
        (lambda blocks: [blocks[0], *blocks[2:]], "beginning of this session is missing"),
        (lambda blocks: [*blocks[:2], b"\x91" * 100_000], "an event is unreadable"),
    ],
)
def test_a_bad_record_has_exit_status_2(
    segment: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str], change: Any, words: str
) -> None:
    assert main(["replay", str(rewritten(segment, tmp_path / "a", change))]) == 2
    assert words in "".join(capsys.readouterr())


def test_a_cut_or_a_gap_ends_the_replay_and_damage_is_an_error(
    segment: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    data, path = segment.read_bytes(), tmp_path / "a"
    for content, status in ((data[:-1], 0), (data[:-1] + bytes([data[-1] ^ 1]), 2)):
        path.write_bytes(content)
        assert main(["replay", str(path)]) == status
        assert "the rest cannot be replayed" in capsys.readouterr().out
    result = replay(read_sessions(rewritten(segment, path, lambda blocks: blocks[:2] + blocks[3:]))[0][0])
    assert (result.ticks, result.gap[:22]) == (19, "20 events were dropped")
    assert [main(["replay", str(each)]) for each in (tmp_path, tmp_path / "none", __file__)] == [2, 2, 2]


@pytest.mark.release
def test_changed_bytes_under_valid_checksums_never_give_a_traceback(tmp_path: Path) -> None:
    rng = np.random.default_rng(0)
    source = record(small(security={"seal": "identity"}, agreement={}), tmp_path, 0.25)[0].segments[0]

    def change(blocks: list[bytes]) -> list[bytes]:
        at = rng.integers(len(blocks))
        block = bytearray(blocks[at])
        block[rng.integers(len(block))] = rng.integers(256)
        return [*blocks[:at], bytes(block), *blocks[at + 1 :]]

    assert {main(["replay", str(rewritten(source, tmp_path / "a", change))]) for _ in range(60)} == {0, 1, 2}


def test_a_record_of_format_1_opens() -> None:
    (session,), _ = read_sessions(STORED)
    assert (session.header.robot, session.scenario().name) == ("rover", "small")
    assert [(tick.input.tick, tick.status.reports[0].term >= 0) for tick in session.ticks()] == [
        (tick, True) for tick in range(5)
    ]


@pytest.mark.parametrize(("version", "like"), [("0.2.0", "outdoor_rover"), ("0.4.0", None)])
def test_a_record_of_an_earlier_release_has_the_vehicle_defaults_of_that_release(
    segment: Path, tmp_path: Path, version: str, like: str | None
) -> None:
    world = read_sessions(segment)[0][0].header.world + "\nvehicles: {cart: {kind: rover}}\n"
    changed = rewritten(segment, tmp_path / "a", with_header(software={"swarm_consensus": version}, world=world))
    assert read_sessions(changed)[0][0].scenario().vehicles["cart"].like == like
