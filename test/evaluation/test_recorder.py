"""The recording: what rosbags reads back is what was recorded, to the bit."""

from __future__ import annotations

import tracemalloc
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from msgspec import structs
from rosbags.highlevel import AnyReader

from swarm_consensus.evaluation.ground_map import DISCOVERED
from swarm_consensus.evaluation.mcap_file import McapFile
from swarm_consensus.evaluation.recorder import MarkerRecord, Recorder, recover
from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.robot.messages import Odometry, Status, Value
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

DELETE = 2  # of a marker


def record(tick: int, rng: np.random.Generator) -> TickRecord:
    level = np.tile([0.0, 0.0, 0.0, 1.0], (2, 1))  # upright: body and world frame agree
    truth = Truth(rng.normal(size=(2, 3)), level, rng.normal(size=(2, 3)), rng.normal(size=(2, 3)))
    odometry = tuple(
        Odometry(tick, rng.normal(size=3), level[0], rng.normal(size=3), rng.normal(size=3)) for _ in range(2)
    )
    status = Status("moving", np.zeros(3), np.zeros(3), np.zeros(3), ("b",), (), ("near b",), 0)
    return TickRecord(
        tick,
        tick / 20,
        truth,
        odometry,
        rng.normal(size=(2, 4)),
        np.array([True, False]),
        (None, None),
        (status, None),
        {},
        measured=in_one(odometry),
    )


def in_one(odometry: Sequence[Odometry]) -> np.ndarray:
    parts = [(each.position, each.orientation, each.velocity, each.angular_velocity) for each in odometry]
    return np.array([np.concatenate(part) for part in parts])


@pytest.mark.slow
def test_values_of_quantities_and_their_spread_are_recorded_at_every_tick(tmp_path: Path) -> None:
    first = record(0, np.random.default_rng(0))
    status = replace(first.status[0], values=(Value("heat", np.array([1.5]), 2.0),))
    recorder = Recorder(["a", "b", "c"], rate=20)
    three = {name: np.zeros((3, 3)) for name in ("position", "velocity", "angular_velocity")}
    truth = Truth(orientation=np.tile([0.0, 0.0, 0.0, 1.0], (3, 1)), **three)
    told = (((1.5,), (1.0, 2.0)), ((3.5,), (np.nan, np.nan)), None)
    changed = {"measured": in_one(first.odometry[:1] * 3), "command": np.zeros((3, 4)), "alive": np.ones(3, dtype=bool)}
    recorder.record(structs.replace(first, truth=truth, values=told, status=(status, None, None), **changed))
    recorder.write(tmp_path)
    with AnyReader([tmp_path]) as reader:
        found = {c.topic: reader.deserialize(raw, c.msgtype) for c, _, raw in reader.messages()}
    assert found["/a/values"].data.tolist() == [1.5, 1.0, 2.0]
    np.testing.assert_array_equal(found["/b/values"].data, [3.5, np.nan, np.nan])
    assert "/c/values" not in found
    assert found["/values_spread"].data.tolist() == [2.0, 0.0]
    pairs = {pair.key: pair.value for pair in found["/a/status"].status[0].values}
    assert (pairs["value heat"], pairs["spread heat"]) == ("1.5", "2.0")


def test_a_recording_reads_back_to_the_bit(tmp_path: Path) -> None:
    rng = np.random.default_rng(0)
    records = [record(tick, rng) for tick in range(41)]
    recorder = Recorder(["a", "b"], rate=20)
    for item in records:
        recorder.record(item)
    recorder.write(tmp_path)
    assert {path.name for path in tmp_path.iterdir()} == {"recording.mcap", "metadata.yaml"}
    with AnyReader([tmp_path]) as reader:
        found: dict[str, list] = {}
        for connection, stamp, raw in reader.messages():
            found.setdefault(connection.topic, []).append((stamp, reader.deserialize(raw, connection.msgtype)))
    assert len(found["/a/ground_truth"]) == 41
    for item, (stamp, message) in zip(records, found["/b/ground_truth"], strict=True):
        assert stamp == item.tick * 50_000_000
        point, speed = message.pose.pose.position, message.twist.twist.linear
        assert (point.x, point.y, point.z) == tuple(item.truth.position[1])
        assert (speed.x, speed.y, speed.z) == tuple(item.truth.velocity[1])
    for item, (_, message) in zip(records, found["/a/odom"], strict=True):
        assert message.pose.pose.position.x == item.odometry[0].position[0]
    assert [message.twist.angular.z for _, message in found["/a/cmd_vel"]] == [item.command[0, 3] for item in records]
    assert "/b/cmd_vel" not in found  # it is dead
    assert len(found["/a/status"]) == 3  # once a second
    assert found["/a/status"][0][1].status[0].message == "moving"


def test_a_recording_is_compressed_within_the_file_alone(tmp_path: Path) -> None:
    recorder = Recorder(["a", "b"], rate=20)
    for tick in range(41):
        recorder.record(record(tick, np.random.default_rng(0)))
    recorder.write(tmp_path)
    # 41 ticks of two robots, two odometries each, with 72 doubles that are always 0
    assert (tmp_path / "recording.mcap").stat().st_size < 41 * 4 * 72 * 8 / 2
    assert "compression_mode: ''" in (tmp_path / "metadata.yaml").read_text()  # `ros2 bag` has nothing to unpack


@pytest.mark.slow
def test_a_part_of_a_long_recording_is_found_by_its_time(tmp_path: Path) -> None:
    rng = np.random.default_rng(0)
    recorder = Recorder([f"r{number}" for number in range(20)], rate=20)
    two = record(0, rng)
    many = {"command": np.ones((20, 4)), "alive": np.ones(20, dtype=bool), "status": (None,) * 20}
    for tick in range(100):  # 3 MB, so that there are several chunks
        truth = Truth(*(rng.normal(size=(20, width)) for width in (3, 4, 3, 3)))
        recorder.record(structs.replace(two, tick=tick, truth=truth, measured=in_one(two.odometry[:1] * 20), **many))
    recorder.write(tmp_path)
    with AnyReader([tmp_path]) as reader:
        assert reader.message_count == sum(1 for _ in reader.messages())
        found = [
            now for connection, now, _ in reader.messages(start=10**9, stop=2 * 10**9) if "odom" in connection.topic
        ]
    assert found == [tick * 50_000_000 for tick in range(20, 40) for _ in range(20)]


@pytest.mark.slow
def test_statuses_of_any_length_read_back(tmp_path: Path) -> None:
    names, two = ["a", "bb", "ccc", "dddd", "é"], record(0, np.random.default_rng(0))
    statuses = tuple(replace(two.status[0], mode=name, lambda2=10.0**number) for number, name in enumerate(names))
    five = {"truth": Truth(*(np.ones((5, width)) for width in (3, 4, 3, 3))), "command": np.ones((5, 4))}
    recorder = Recorder(names, rate=20)
    recorder.record(structs.replace(two, status=statuses, alive=np.ones(5, bool), measured=np.ones((5, 13)), **five))
    recorder.write(tmp_path)
    with AnyReader([tmp_path]) as reader:
        found = {c.topic: reader.deserialize(raw, c.msgtype) for c, _, raw in reader.messages()}
    read = [(each.level, each.message, each.values[-1].value) for each in found["/diagnostics"].status]
    assert read == [(1, each.mode, str(each.lambda2)) for each in statuses]


def test_the_digest_tells_runs_apart() -> None:
    def digest(seed: int) -> str:
        recorder = Recorder(["a", "b"], rate=20)
        recorder.record(record(0, np.random.default_rng(seed)))
        return recorder.digest

    assert digest(0) == digest(0) != digest(1)


def test_an_empty_run_is_still_a_recording(tmp_path: Path) -> None:
    Recorder(["a"], rate=20).write(tmp_path)
    assert (tmp_path / "recording.mcap").is_file()


@pytest.mark.slow
def test_markers_show_the_map_bodies_and_links_but_no_failed_robots(tmp_path: Path) -> None:
    scenario = load(Path(__file__).parents[2] / "worlds" / "docks.yaml")
    robots = place(scenario, np.random.default_rng(0))[:2]
    recorder = Recorder(["a", "b"], 20, MarkerRecord(scenario, robots))
    rng = np.random.default_rng(0)
    records = [record(tick, rng) for tick in range(7)]
    both, one = np.array([True, True]), np.array([True, False])
    for item in records:
        held = (frozenset({1}), frozenset({0}))
        recorder.record(structs.replace(item, alive=both if item.tick < 4 else one, held=held))
    recorder.write(tmp_path)
    with AnyReader([tmp_path]) as reader:
        found: dict[str, list] = {}
        for connection, stamp, raw in reader.messages():
            found.setdefault(connection.topic, []).append((stamp, reader.deserialize(raw, connection.msgtype)))
    first, frame = found["/tf"][1][1].transforms  # at tick 2
    assert first.child_frame_id == "a/base_link"
    truth = records[2].truth
    assert (frame.header.frame_id, frame.child_frame_id, frame.header.stamp.nanosec) == ("map", "b/base_link", 10**8)
    where, turn = frame.transform.translation, frame.transform.rotation
    assert [where.x, where.y, where.z, turn.x, turn.y, turn.z, turn.w] == [*truth.position[1], *truth.orientation[1]]
    ((_, ground),) = found["/swarm/map"]
    assert {marker.ns.partition("_")[0] for marker in ground.markers} == {"ground/fence", "ground/dock"}
    begin, later, end, after = ({m.ns: m for m in message.markers} for _, message in found["/swarm/markers"])
    names = [robot.name for robot in robots]
    bodies = [{f"{name}/{what}" for what in ("body", "name")} for name in names]
    assert [each.keys() for each in (begin, later, end, after)] == [{"swarm/links", *bodies[0], *bodies[1]}] * 4
    ends = later["swarm/links"].points[:2]
    assert [[end.x, end.y, end.z] for end in ends] == records[2].truth.position.tolist()
    for each, gone in ((begin, set()), (later, set()), (end, {"swarm/links", *bodies[1]})):
        assert {space for space, marker in each.items() if marker.action == DELETE} == gone
    assert begin[f"{names[0]}/body"].header.frame_id == f"{names[0]}/base_link"  # it moves with that
    assert len(found["/diagnostics"]) == 1
    assert [len(found[f"/{name}/{what}"]) for name in "ab" for what in ("odom", "cmd_vel")] == [7, 7, 7, 4]


def ticks_in(folder: Path, topic: str = "/clock") -> list[int]:
    """Return the ticks of a topic's messages, after checking the bag's index against its content."""
    with AnyReader([folder]) as reader:
        messages = [(connection.topic, now) for connection, now, _ in reader.messages()]
        assert reader.message_count == len(messages)
    return [now // 50_000_000 for name, now in messages if name == topic]


def recorded(folder: Path | None, ticks: int) -> Recorder:
    recorder, item = Recorder(["a", "b"], 20, folder=folder), record(0, np.random.default_rng(0))
    for tick in range(ticks):
        recorder.record(structs.replace(item, tick=tick))
    return recorder


def test_a_killed_recording_loses_two_seconds_at_most(tmp_path: Path) -> None:
    recorded(tmp_path, 119).close()
    recover(tmp_path, 20)
    assert ticks_in(tmp_path) == list(range(80))


@pytest.mark.release
@pytest.mark.parametrize("tail", [b"", bytes(100)], ids=["cut", "zeros after a power failure"])
def test_a_recording_is_recovered_wherever_it_ends(tmp_path: Path, tail: bytes) -> None:
    grid = Grid((0.0, 0.0), 0.1, np.ones((4, 4), dtype=np.uint8))
    maps = [(5, grid), (50, grid)]
    recorded(tmp_path, 60).write(tmp_path, maps)
    whole, lengths = (tmp_path / "recording.mcap").read_bytes(), []
    ends = [8]  # of the records
    while ends[-1] < len(whole) - 8:
        ends.append(ends[-1] + 9 + int.from_bytes(whole[ends[-1] + 1 : ends[-1] + 9], "little"))
    for size in ends[::5] if tail else [0, *(end - 3 for end in ends[::3]), len(whole)]:
        (tmp_path / "metadata.yaml").unlink()
        (tmp_path / "recording.mcap").write_bytes(whole[:size] + tail)
        recover(tmp_path, 20, maps)
        ticks = ticks_in(tmp_path)
        assert ticks == list(range(len(ticks)))
        assert ticks_in(tmp_path, DISCOVERED) == [5, 50]
        lengths.append(len(ticks))
    assert lengths == sorted(lengths)
    assert set(lengths) == {0, 40, 60}
    assert (tmp_path / "recording.mcap").read_bytes() == whole


def test_a_recording_without_a_folder_is_copied_and_goes_on(tmp_path: Path) -> None:
    recorder = recorded(None, 3)
    recorder.write(tmp_path)
    assert ticks_in(tmp_path) == [0, 1, 2]
    recorder.record(record(3, np.random.default_rng(0)))
    recorder.write(tmp_path)
    assert ticks_in(tmp_path) == [0, 1, 2, 3]


@pytest.mark.slow
def test_the_index_of_a_long_recording_is_not_kept_in_memory(tmp_path: Path) -> None:
    def peak(chunks: int) -> int:
        with (tmp_path / "long.mcap").open("w+b") as file:
            tracemalloc.start()
            out = McapFile(file)
            out.add("/topic", "std_msgs/msg/Empty", "", "[]")
            for second in range(0, 2 * chunks, 2):
                out.write("/topic", second * 10**9, bytes(8))
            out.finish("rosbag2", {})
            most = tracemalloc.get_traced_memory()[1]
            tracemalloc.stop()
        return most

    # Caches that fill and other threads of the process can only raise a peak, so the lowest of several counts.
    limit = min(peak(300), peak(300)) + 600 * 8  # less than one pointer for each further chunk
    assert any(peak(900) < limit for _ in range(5))
