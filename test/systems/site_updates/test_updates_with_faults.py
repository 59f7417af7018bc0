"""An update meets robots that are off, a lost leader, a full disk, other folders and other updates."""

from __future__ import annotations

import numpy as np
import pytest
import shapely
from msgspec.structs import replace
from scanning_fleet import scanning
from site_updates import (
    PACKING,
    SHELF,
    assert_held,
    delivery,
    depot,
    report,
    restart_with_folder,
    settle,
    started,
    versions,
)
from two_halls import OPERATED, box, halls, until

from swarm_consensus import InputError, Simulation
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.network.gossip import FileChunk, pack, unpack
from swarm_consensus.network.kinds import SITE
from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.robot.disk import SITE_FILE
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.scenario.identities import simulated_key
from swarm_consensus.systems.shared_log.status import LogStatus
from swarm_consensus.systems.site_updates import simulated

MOVED = {"places": [SHELF, PACKING | {"at_m": [5, -3]}]}
WALL = {"obstacles": [{"polygon_m": box(2, -1, 3, 1)}]}


def packing_of(sim, robot):
    return sim._loop.agents[robot].config.places["packing"].position[:2].tolist()


def test_a_robot_that_was_off_for_two_updates_catches_up_with_its_old_folder_and_says_so():
    sim = started(depot(faults=[{"robot": "r2", "crash_s": 2}]))
    settle(sim, sim.update_site(depot(**WALL)))
    settle(sim, sim.update_site(depot(**MOVED)))
    sim._engine.switch_on(2)
    until(sim, lambda _: versions(sim) == [3] * 3)
    assert packing_of(sim, 2) == [5, -3]
    assert "takes version 3 from the log" in report(sim, 2).note


def test_a_robot_that_restarts_out_of_range_has_the_site_from_its_disk():
    sim = started(depot())
    settle(sim, sim.update_site(depot(**MOVED)))
    until(sim, sim.state.time + 0.5)
    sim._engine.radio_cut = frozenset({2})
    restart_with_folder(sim, [2], depot())
    until(sim, sim.state.time + 1.0)
    assert (versions(sim)[2], packing_of(sim, 2)) == (2, [5, -3])


@pytest.mark.parametrize("stage", ["fetch", "joint"])
def test_an_update_outlasts_its_leader(stage):
    sim = started(depot(tasks=[delivery("order")]), 5.0)
    update = sim.update_site(depot(**MOVED, **WALL))
    until(sim, lambda _: update.state == stage)
    leader = sim.state.names.index(sim.state.status[0].report_of(LogStatus).leader)
    sim._engine.switch_off(leader)
    settle(sim, update)
    sim._engine.switch_on(leader)
    until(sim, lambda _: versions(sim) == [2] * 3 and sim.tasks()[0].state == "done")
    assert_held(sim)


def test_an_update_outlasts_a_power_cut_of_all_robots():
    sim = started(depot())
    settle(sim, sim.update_site(depot(**WALL)))
    update = sim.update_site(depot(**MOVED))
    until(sim, lambda _: update.state == "fetch")
    restart_with_folder(sim, range(3), depot())
    settle(sim, update)


@pytest.mark.parametrize("stage", ["joint", "in_force"])
def test_a_robot_that_restarts_in_a_new_keep_out_area_leaves_it(stage):
    world = halls([[-6, -3], [-6, 0], [-2, 3]], []) | {"mission": {"behaviour": "external"}}
    sim = started(world)
    sim.step(goals={"r2": (0, 3)})
    until(sim, lambda state: state.positions[2, 0] > -0.2)
    sim.step(goals={"r2": None})
    update = sim.update_site(world | {"obstacles": [{"polygon_m": box(-0.5, 2.5, 1, 4), "keep_out": True}]})
    until(sim, lambda _: update.state == "joint")
    sim._engine.switch_off(2)
    until(sim, lambda _: update.state == stage)
    sim.step()
    sim._engine.switch_on(2)
    until(sim, lambda state: versions(sim) == [2] * 3 and not state.status[2].is_stopped)
    assert not shapely.box(-0.5, 2.5, 1, 4).dwithin(shapely.Point(sim.state.positions[2]), 0.3)


def test_a_zone_does_not_change_while_its_holder_is_unheard():
    room = {"name": "room", "polygon_m": box(-1, -5, 8, 5), "capacity": 1}
    world = halls([[-3, -3], [-6, 0], [-6, 3]], [[4, -3]], zones=[room])
    sim = Simulation(world)
    until(sim, lambda state: state.positions[0, 0] > 0.0)
    sim._engine.radio_cut = frozenset({0})
    update = sim.update_site(world | {"zones": [room | {"polygon_m": box(5, -5, 8, 5)}]})
    until(sim, sim.state.time + 10.0)
    assert (update.state, update.waiting) == ("fetch", ("r0",))
    sim._engine.radio_cut = frozenset()
    settle(sim, update)
    assert_held(sim)


def test_a_full_disk_leaves_the_old_version_in_force_until_it_has_room(monkeypatch):
    sim = started(depot())
    disk = sim._loop.agents[1].parts.disk
    save = disk.save

    def refuse(name, data):
        if name == SITE_FILE:
            raise StorageError("no space left on device")
        return save(name, data)

    monkeypatch.setattr(disk, "save", refuse)
    update = sim.update_site(depot(**MOVED))
    until(sim, sim.state.time + 8.0)
    assert (update.state, update.waiting, versions(sim), packing_of(sim, 0)) == ("fetch", ("r1",), [1] * 3, [5, 3])
    assert "no space left" in report(sim, 1).note
    monkeypatch.undo()
    settle(sim, update)


def test_a_damaged_transfer_changes_nothing(monkeypatch):
    def damaged(*arguments):
        for packet in intact(*arguments):
            message = unpack(packet[2:])
            yield SITE + pack(replace(message, data=message.data[::-1])) if isinstance(message, FileChunk) else packet

    intact = simulated.upload_packets
    monkeypatch.setattr(simulated, "upload_packets", damaged)
    sim = started(depot())
    update = sim.update_site(depot(**MOVED))
    until(sim, sim.state.time + 4.0)
    assert (update.state, versions(sim), report(sim).received) == ("sending", [1] * 3, 0)


def test_of_two_concurrent_updates_one_wins_and_the_other_is_told():
    sim = started(depot())
    updates = [sim.update_site(depot(**each)) for each in (MOVED, WALL)]
    until(sim, lambda _: sorted(each.state for each in updates) == ["in_force", "refused"])
    assert "another update" in "".join(each.why for each in updates)
    until(sim, lambda _: versions(sim) == [2] * 3)


@pytest.mark.parametrize("version", [1, 2])
def test_robots_refuse_the_signature_of_a_commander(monkeypatch, version):
    keys = OPERATED | {"operators": [*OPERATED["operators"], {"name": "bob", "role": "commander"}]}
    sim = started(depot(**keys))
    if version == 2:
        settle(sim, sim.update_site(depot(**keys, **WALL)))
    with pytest.raises(InputError, match="bob is commander"):
        sim.update_site(depot(**keys, **MOVED), signed_by="bob")
    monkeypatch.setattr(simulated, "_key_of", lambda *_: simulated_key(b"halls", "operator", "bob"))
    update = sim.update_site(depot(**keys, **MOVED))
    until(sim, lambda _: update.state == "refused")
    assert ("bob is no administrator" in update.why, versions(sim)) == (True, [version] * 3)


@pytest.mark.parametrize(
    ("running", "change", "why"),
    [
        ({}, {"radio": {"range_m": 30}}, "settings, which must stay: radio.range_m"),
        ({}, {"obstacles": [{"polygon_m": box(-4.2, -5, -4, 5)}], "places": [], "tasks": []}, "shuts r0 in"),
        ({"agreement": None, "mission": {"behaviour": "rendezvous"}}, MOVED, "needs the section agreement"),
        ({"radio": {"range_m": 40, "walls": "block"}, "control": {"rate_hz": 10}}, WALL, "line of sight"),
    ],
)
def test_an_update_is_refused_with_the_reason(running, change, why):
    with pytest.raises(InputError, match=why):
        Simulation(depot(**running)).update_site(depot(**running | change))


@pytest.mark.parametrize("new_computer", [False, True])
def test_one_robot_with_a_newer_folder_takes_the_site_of_the_others(new_computer):
    sim = started(depot())
    restart_with_folder(sim, [2], depot(**MOVED), new_computer=new_computer)
    while packing_of(sim, 2) != [5, 3]:
        assert sim.step().status[0].reason is not Reason.WORLD_DIFFERS
        assert sim.state.status[2].is_stopped or packing_of(sim, 2) == [5, 3]
    until(sim, lambda _: versions(sim) == [1] * 3 and "takes version 1" in report(sim, 2).note)


@pytest.mark.parametrize("is_updated", [False, True])
def test_new_folders_on_all_robots_still_change_the_site(is_updated):
    sim = started(depot())
    if is_updated:
        settle(sim, sim.update_site(depot(**WALL)))
    restart_with_folder(sim, range(3), depot(**MOVED))
    until(sim, sim.state.time + 0.5)
    until(sim, lambda _: all(packing_of(sim, robot) == [5, -3] for robot in range(3)))
    assert not sim._loop.agents[0].config.obstacles


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "change", "waits"), [("crash_s", MOVED, 0), ("crash_s", WALL, 1), ("shutdown_s", WALL, 0)]
)
def test_new_walls_wait_for_a_robot_that_could_restart_unheard_and_drive_by_its_scans(fault, change, waits):
    world = scanning(
        [[-6, -3], [-6, 0], [-6, 3]], control={"starts": "anywhere"}, agreement={}, places=[SHELF, PACKING]
    )
    sim = started(world | {"faults": [{"robot": "r2", fault: 5}]}, 8.0)
    update = sim.update_site(world | change)
    until(sim, lambda state: update.state == "in_force" or state.time > 20)
    assert (update.state, update.waiting) == (("fetch", ("r2",)) if waits else ("in_force", ()))
    sim._engine.switch_on(2)
    settle(sim, update)
    until(sim, lambda _: versions(sim) == [2] * 3)


@pytest.mark.slow
def test_new_walls_wait_for_a_failed_robot_that_is_declared_away_until_it_is_retired():
    """It cannot know that it is away, and would start in a dead spot."""
    world = scanning([[-6, -3], [-6, 0], [-6, 3]], control={"starts": "anywhere"}, agreement={})
    sim = started(world | {"faults": [{"robot": "r2", "crash_s": 5}]}, 12.0)
    notice = sim._engine.notify("away", 2, [0, 1])
    until(sim, lambda _: notice.outcome is NoticeOutcome.DONE)
    update = sim.update_site(world | WALL)
    until(sim, sim.state.time + 6.0)
    assert (update.state, update.waiting) == ("fetch", ("r2",))
    sim._engine.notify("retire", 2, [0, 1])
    settle(sim, update)


@pytest.mark.slow
def test_a_robot_that_loses_contact_between_two_versions_of_its_station_returns_for_the_new_one():
    """It may enter neither approach, and only the log can tell it that the update is in force."""

    def world(y):
        station = {"name": "packing", "at_m": [5, y], "heading_rad": 0, "approach_m": 0.8}
        keys = {"places": [station], "mission": {"behaviour": "tasks"}, "agreement": {"computers": ["server"]}}
        return scanning([[-3, 0], [-6, 3]], radio={"range_m": 6, "access_points_m": [[-3, 0]]}, **keys)

    sim = started(world(0))
    sim.submit({"name": "order", "robots": ["r0"], "stops": [{"place": "packing"}]})
    until(sim, lambda state: state.positions[0, 0] > 0.5)
    sim.update_site(world(1))
    until(sim, lambda _: bool(sim._loop.agents[0].config.joint))
    sim._engine.radio_cut = frozenset({0})
    until(sim, lambda state: state.positions[0, 0] > 3.0 or "returning" in state.status[0].errand)
    sim._engine.radio_cut = frozenset()
    until(sim, lambda state: np.linalg.norm(state.positions[0, :2] - (5, 1)) < 0.1)


def test_a_robot_that_joins_waits_for_the_log_only_for_a_while():
    """It could otherwise leave the coverage while its scans allow it no motion."""
    voters = {"agreement": {"voters": ["r2"]}, "faults": [{"robot": "r2", "crash_s": 0}]}
    sim = Simulation(scanning([[-6, -3], [-6, 0], [-6, 3]], [[6, -3]], control={"starts": "anywhere"}, **voters))
    until(sim, 14.0)
    assert "waiting for the log to confirm the site" in sim.state.status[0].text
    until(sim, 17.0)
    assert "waiting for the log" not in sim.state.status[0].text


@pytest.mark.parametrize("starts", ["file", "anywhere"])
def test_a_robot_that_crashes_and_restarts_unheard_trusts_its_walls(starts):
    sim = started(scanning([[-6, -3], [-6, 0], [-6, 3]], control={"starts": starts}, agreement={}), 5.0)
    sim._engine.radio_cut = frozenset({2})
    sim._engine.switch_off(2)
    sim.step()
    sim._engine.switch_on(2)
    until(sim, sim.state.time + 1.0)
    assert not sim._loop.agents[2].parts.shield.filter.get(TeammateRule).doubts_site


@pytest.mark.slow
def test_a_robot_that_has_rejoined_and_restarts_unheard_does_not_trust_its_old_walls():
    world = scanning([[-6, -3], [-6, 0], [-6, 3]], control={"starts": "anywhere"}, agreement={})
    sim = started(world | {"faults": [{"robot": "r2", "shutdown_s": 5}]}, 8.0)
    settle(sim, sim.update_site(world | WALL))

    def doubts():
        return sim._loop.agents[2].parts.shield.filter.get(TeammateRule).doubts_site

    sim._engine.switch_on(2)
    sim.step()
    until(sim, lambda _: doubts())
    sim._engine.switch_off(2)
    sim.step()
    sim._engine.radio_cut = frozenset({2})
    sim._engine.switch_on(2)
    until(sim, sim.state.time + 2.0)
    assert (doubts(), versions(sim)[2]) == (True, 1)
    sim._engine.radio_cut = frozenset()
    until(sim, lambda _: not doubts())
    assert versions(sim)[2] == 2
