"""The console, flight records and reports use the version of the site that was in force."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from recorded_swarm import RecordedSwarm
from site_updates import PACKING, SHELF, delivery, depot, settle, started
from two_halls import OPERATED, box, until

from swarm_consensus.cli import main
from swarm_consensus.flight_record.debrief.report import write_debrief
from swarm_consensus.flight_record.debrief.sorties import find_sorties
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.replay import replay
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.systems.site_updates.public import SiteAdministrator, site_of, with_site

WIDER = {"bounds_m": [[-8, -5], [12, 5]], "places": [SHELF, PACKING | {"at_m": [9.5, 3]}]}


@pytest.mark.slow
def test_a_record_with_an_update_replays_and_its_report_has_the_new_geofence(tmp_path):
    world = depot(tasks=[delivery("order", robots=["r2"])], expect={"inside_fence": True})
    options = Options(world)
    engine = make_engine(options, resolve(options))
    with closing(engine.world), RecordedSwarm(engine, tmp_path) as recorded:
        loop = TickLoop(engine, make_agent=recorded)
        SiteAdministrator(engine, [None] * 3).update(resolve(Options(world | WIDER)))
        while engine.truth.position[2, 0] < 9.0:
            assert not engine.done
            loop.step()
    sessions, _ = read_sessions(*sorted(tmp_path.glob("*.flights")))
    result = replay(sessions[-1])
    assert (result.difference, result.frames, result.ticks) == ("", "", engine.tick)
    run = write_debrief(find_sorties(sessions)[0], tmp_path / "report")
    assert [each.held for each in run.verdict.expectations if each.name == "inside_fence"] == [True]
    assert "on the last version of the site" in (run.folder / "report.html").read_text()


def test_the_console_shows_a_new_zone_and_takes_orders_for_it():
    options = Options(depot(**OPERATED), physics="kinematic")
    with closing(Session(options, resolve(options))) as session:
        engine, station = session.engine, session.station
        wanted = resolve(Options(depot(zones=[{"name": "wet", "polygon_m": box(0, 0, 2, 2), "speed_m_s": 0.3}])))
        revision = station.picture.map["revision"]
        assert "no zone" in station.give(["close", "wet"], [])
        SiteAdministrator(engine, [None] * 3).update(with_site(engine.scenario, site_of(wanted)))
        while "zones" not in station.lists():
            assert engine.time < 20.0
            session.step()
        assert (
            [each["name"] for each in station.picture.map["zones"]],
            station.picture.map["revision"] > revision,
        ) == (["wet"], True)
        assert station.give(["close", "wet"], []) == ""


@pytest.mark.release
def test_the_journal_names_who_updated_the_site_and_still_verifies(tmp_path, capsys):
    by_ada = {"operator": "ada", "heard_by": ["r0"]}
    world = depot(commands=[by_ada | {"at_s": 2, "order": "halt"}, by_ada | {"at_s": 8, "order": "resume"}], **OPERATED)
    sim = started(world, 4.0)
    settle(sim, sim.update_site(world | WIDER))
    until(sim, 12.0)
    sim.save(tmp_path / "run")
    assert main(["journal", str(tmp_path / "run")]) == 0
    assert re.search(r"ada .*halt.*\n.*ada .*site.*version 2-.*\n.*ada .*resume", capsys.readouterr().out)
    assert main(["journal", "verify", *map(str, tmp_path.glob("run/facts/*.sqlite"))]) == 0
    assert capsys.readouterr().out.count("all signatures valid") == 3
