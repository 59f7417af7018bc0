"""A folder proposes its site at most once, and the log forgets no site."""

from __future__ import annotations

import msgspec
import pytest
from site_updates import PACKING, SHELF, depot, restart_with_folder, settle, started, versions
from two_halls import until

from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.network.frame import pack_ids
from swarm_consensus.systems.site_updates import machine
from swarm_consensus.systems.site_updates.component import SiteUpdatesComponent
from swarm_consensus.systems.site_updates.machine import AdoptSite, AnnounceSite, ProposeFolder, SiteMachine
from swarm_consensus.systems.site_updates.versions import Succession, digest_of, signed_version


class Log:
    """The state machine of a fleet of three. Sites are numbers, and the first version is site 0."""

    def __init__(self) -> None:
        self.machine = SiteMachine(lambda _: "")
        self.apply(AdoptSite(self.next(0), 3))

    def apply(self, command) -> None:
        self.machine.apply(0, command if isinstance(command, bytes) else msgspec.msgpack.encode(command))
        self.machine.restore(self.machine.snapshot())

    def next(self, site: int):
        state, digest = self.machine.state, site.to_bytes(4)
        before = digest if state.current is None else digest_of(state.current)
        return signed_version(state.newest + 1, Succession(before, digest, bytes(4)), b"site")

    def update(self, site: int) -> None:
        self.apply(AnnounceSite(self.next(site), 3, 0, forgets=False))

    def is_taken(self, site: int, robots, away=()) -> bool:
        """Return whether the folders of these robots begin an update."""
        newest = self.machine.state.newest
        for robot in robots:
            self.apply(ProposeFolder(robot, self.next(site), 3, pack_ids(away)))
        return self.machine.state.newest > newest


def test_a_new_site_needs_most_of_the_robots_that_are_not_away():
    assert [Log().is_taken(1, *each) for each in ([[0]], [[0, 2]], [[0], [1]], [[0], [1, 2]])] == [0, 1, 0, 1]


def test_no_number_of_updates_makes_an_old_site_new():
    log = Log()
    for site in range(1, 70):
        log.update(site)
    assert [log.is_taken(site, range(3)) for site in (0, 1, 70)] == [False, False, True]


def test_a_site_from_folders_is_not_forgotten_either():
    log = Log()
    assert [log.is_taken(site, range(3)) for site in (1, 2, 1, 0)] == [True, True, False, False]


def test_a_folder_has_no_second_vote_when_the_others_have_gone():
    log = Log()
    assert [log.is_taken(1, [0]), log.is_taken(1, [0], away=[1, 2])] == [False, False]


def test_an_update_voids_the_proposals_before_it():
    log = Log()
    log.is_taken(1, [0])
    log.update(2)
    assert not log.is_taken(1, [0, 1])


def test_a_robot_that_gets_its_old_folder_back_withdraws_its_proposal():
    log = Log()
    assert not any([log.is_taken(1, [0]), log.is_taken(0, [0]), log.is_taken(1, [1])])


def test_proposals_follow_a_changed_roster():
    log = Log()
    log.is_taken(1, [0])
    log.machine.renumber(Renumbering("abc", "bca"))
    assert [log.is_taken(1, [2]), log.is_taken(1, [0])] == [False, True]


def test_a_log_that_can_remember_no_more_sites_takes_only_signed_ones(monkeypatch):
    monkeypatch.setattr(machine, "MOST_KNOWN", 2)
    log = Log()
    for site in (1, 2, 3):
        log.update(site)
    assert (log.machine.state.newest, len(log.machine.state.known), log.is_taken(3, range(3))) == (4, 2, False)


def test_the_entries_and_snapshots_of_0_6_0_keep_their_effect():
    """That release remembered 64 signed sites, and then took the first from the folders again."""
    log = Log()
    for site in range(1, 66):
        log.apply(msgspec.msgpack.encode([0, log.next(site), 3, 0]))
    log.apply(msgspec.msgpack.encode([1, adopted := log.next(1), 3]))
    signed = [site.to_bytes(4) for site in range(2, 66)]
    stored = [log.machine.state.current, adopted, 0, [0, 1, 2], [0, 1, 2], 67, {}, (1).to_bytes(4), signed]
    restored = SiteMachine(lambda _: "")
    restored.restore(msgspec.msgpack.encode(stored))
    assert log.machine.state == restored.state


@pytest.mark.slow
def test_one_folder_that_is_left_as_the_quorum_changes_nothing():
    def world(y):
        control = {"rate_hz": 10, "redundancy": 0, "starts": "anywhere"}
        return depot(control=control, places=[SHELF, PACKING | {"at_m": [5, y]}])

    sim = started(world(3))
    settle(sim, sim.update_site(world(2)))
    restart_with_folder(sim, [0], world(1))
    until(sim, sim.state.time + 3.0)
    for robot in (2, 1):
        sim._engine.shut_down(robot)
        until(sim, lambda state, robot=robot: not state.alive[robot])
    until(sim, sim.state.time + 5.0)
    assert versions(sim) == [2, None, None]
    assert sim._loop.agents[0].config.places["packing"].position[1] == 2


@pytest.mark.slow
def test_an_update_by_the_fleet_key_stays_in_force_when_the_fleet_gains_an_administrator() -> None:
    world = depot(security={"seal": "group"})
    moved = world | {"places": [SHELF, PACKING | {"at_m": [5, -3]}]}
    with started(world) as sim:
        settle(sim, update := sim.update_site(moved))
        restart_with_folder(sim, range(3), world | {"operators": [{"name": "admin", "role": "administrator"}]})
        components = [agent.part(SiteUpdatesComponent) for agent in sim._loop.agents]
        until(sim, lambda _: all(each._following.has_read_log for each in components))
        assert [each.machine.state.current.number for each in components] == [update.version] * 3
