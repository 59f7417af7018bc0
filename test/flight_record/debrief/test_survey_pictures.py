"""The report of a sortie lists the pictures of its surveys from all sorties, and no others."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from recorded_swarm import RecordedSwarm
from small_world import small_world

from swarm_consensus.cli import main
from swarm_consensus.flight_record.debrief.pictures import pictures_of_surveys
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.public import Picture, TasksComponent, TaskStatus

FIELD = SimpleNamespace(name="field", area="an area")
OFF, BACK, END = 60, 150, 205  # s


def working(number, *times):
    pictures = tuple(Picture("field", 0, time, 0.0, 0.0, 0.0, 0.0) for time in times)
    return TaskStatus("idle", FIELD, number, pictures=pictures)


def ended(number):
    return TaskStatus("idle", outcomes=(SimpleNamespace(name="field", number=number),))


def span(robot, reports):
    """Return the record of a robot, whose reports are given by their ticks."""
    ticks = [
        SimpleNamespace(input=SimpleNamespace(tick=tick), status=SimpleNamespace(report_of=lambda _, each=each: each))
        for tick, each in reports.items()
    ]
    return SimpleNamespace(session=SimpleNamespace(header=SimpleNamespace(robot=robot), ticks=lambda: ticks))


@pytest.mark.parametrize("number", [1, 2], ids=["in a new log", "in the same log"])
def test_survey_that_is_flown_again_under_its_name_has_its_own_pictures(number):
    history = [
        span("a", {1: working(1, 1), 2: working(1, 1, 2), 10: working(1, 10), 11: ended(1)}),
        span("b", {10: working(1, 10), 12: working(1, 10, 12)}),  # out of contact at the ending
        span("a", {20: working(number, 20)}),
    ]

    def listed(tick):
        found = pictures_of_surveys(SimpleNamespace(history=history, first=tick, last=tick))
        return [(robot, picture.time_s) for robot, picture in found]

    assert listed(1) == listed(12) == [("a", 1), ("a", 2), ("a", 10), ("b", 10), ("b", 12)]
    assert listed(20) == [("a", 20)]
    assert listed(15) == []


@pytest.mark.slow
@pytest.mark.release
def test_each_sortie_of_a_survey_with_a_battery_change_gives_the_same_complete_list(tmp_path):
    survey = {"polygon_m": [[0, 0], [30, 0], [30, 15], [0, 15]], "swath_m": 8, "trigger_m": 3}
    world = small_world(
        bounds_m=[[-12, -12], [42, 30]],
        altitude_m=[2, 10],
        origin={"latitude_deg": 50.0, "longitude_deg": 8.0, "altitude_m": 200},
        radio={"range_m": 200},
        robots=[{"name": "drone", "vehicle": "copter_450", "position_m": [0, -5, 4]}],
        mission={"behaviour": "tasks"},
        agreement={},
        control={"rate_hz": 10, "margin_m": 0.2},
        tasks=[{"name": "field", "survey": survey}],
        sortie={"faults": [{"robot": "drone", "kind": "low_battery", "at_s": 25, "charge": 0.25}]},
        faults=[{"robot": "drone", "crash_s": OFF, "restart_s": BACK, "new_battery": True}],
        duration_s=END,
    )
    options, taken = Options(world=world, physics="kinematic"), [0, 0]
    engine = make_engine(options, resolve(options))
    with RecordedSwarm(engine, tmp_path / "records") as make:
        loop = TickLoop(engine, make_agent=make)
        for tick in range(10 * END):
            if tick == 10 * (BACK + 8):
                loop.agents[0].order("arm")
            loop.step()
            if engine.alive[0]:
                taken[tick > 10 * OFF] += len(loop.agents[0].part(TasksComponent).triggers)
    lists = []
    for choice in (["--sortie", "1"], [], ["--sortie", "2", "--to", str(BACK + 33)]):  # the last ends on a lane
        out = tmp_path / str(len(lists))
        main(["report", str(tmp_path / "records"), *choice, "--out", str(out)])
        lists.append((out / "geo.txt").read_text().splitlines()[1:])
    first, second, part = lists
    assert min(taken) > 0
    assert first == second == part
    assert len({line.split()[0] for line in first}) == len(first) == sum(taken)
