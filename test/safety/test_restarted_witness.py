"""A restarted robot has forgotten its grants, so it confirms no position that they may have outdated."""

from __future__ import annotations

import pytest
from peer_frames import echo
from safety.lone_shield import EAST, NORTH, LoneShield

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.network.frame import message_in
from swarm_consensus.robot.admission.silence_store import FILE, SilenceStore
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.safety.lease import Echo
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rule import Measurement

UNLINKED = {"redundancy": 0}


class SlowDisk(MemoryDisk):
    is_durable = True
    fails = False

    def save(self, name, data):
        if self.fails:
            raise StorageError("full")
        super().save(name, data)
        return lambda: self.is_durable


class Witness:
    """Robot 0, from its start at `boot`. Robot 1 is always alive."""

    def __init__(self, disk, boot=0):
        self.config = LoneShield(control=UNLINKED).config
        self.lease, self.tick = PeerTable(self.config, boot).lease, boot
        self.store = SilenceStore(self.config, self.lease, disk)
        self.store.load()

    def run(self, ticks, alive=(1,)) -> Echo:
        for _ in range(ticks):
            self.tick += 1
            for robot in alive:
                self.lease.last[robot] = self.tick
            self.store.update(self.tick)
            said = Echo(message_in(self.lease.echo(self.tick + 1)[0]).words)
        return said


def after_a_failure(disk) -> Witness:
    """Robot 2 has been silent since tick 5."""
    witness = Witness(disk)
    witness.run(5, (1, 2))
    witness.run(30)
    return witness


@pytest.mark.parametrize("keeps_disk", [True, False])
def test_restarted_robot_doubts_an_old_sign_of_life_unless_its_disk_confirms_it(keeps_disk):
    disk = MemoryDisk()
    assert after_a_failure(disk).run(1).doubts_of(0) == 0
    witness = Witness(disk if keeps_disk else MemoryDisk(), boot=100)
    witness.lease.last[2] = 5  # relayed
    assert witness.run(witness.config.lost_after).doubts_of(0) == -1  # its earlier grants may still be valid
    said = witness.run(1)
    assert (said.report_of(0), said.doubts_of(0)) == (0b100, 0 if keeps_disk else 0b100)


def test_sign_of_life_from_before_the_stored_one_is_doubted():
    disk = MemoryDisk()
    after_a_failure(disk)
    witness = Witness(disk, boot=100)
    witness.lease.last[2] = 4
    assert witness.run(30).doubts_of(0) == 0b100


@pytest.mark.parametrize("fault", [{"is_durable": False}, {"fails": True}], ids=["slow", "failing"])
def test_robot_that_returns_gets_no_grant_while_the_disk_may_say_that_it_is_silent(fault):
    disk = SlowDisk()
    witness = after_a_failure(disk)
    vars(disk).update(fault)
    said = witness.run(25, (1, 2))
    assert (said.heard[0], said.report_of(0)) == (0b011, 0b100)
    vars(disk).update(is_durable=True, fails=False)
    said = witness.run(witness.config.rate, (1, 2))
    assert (said.heard[0], said.report_of(0)) == (0b111, 0)
    assert b"r2" not in disk.files[FILE]


@pytest.mark.parametrize("data", [b"", b"\xff", b'{"version":1,"rate":7,"ticks":{"r2":5}}'])
def test_unusable_file_leaves_doubt(data):
    disk = MemoryDisk()
    disk.save(FILE, data)
    witness = Witness(disk, boot=100)
    witness.lease.last[2] = 5
    assert witness.run(30).doubts_of(0) == 0b100


@pytest.mark.parametrize("doubts", [(), (2,), None], ids=["sure", "in doubt", "no evidence"])
def test_robot_passes_a_lost_one_only_on_a_quorum_without_doubt(doubts):
    robot = LoneShield(control=UNLINKED)
    robot.run(1)
    for _ in range(40):
        robot.tick += 1
        robot.hear(1, messages=(echo(3, {2: 1}, robot.tick, doubts),))
        robot.shield.observe(Measurement(robot.tick, robot.shield.setpoint))
        robot.shield.supervise(True, None)
    assert robot.peers.is_stationary(2) == (doubts == ())
    hold = robot.shield.cut_off
    assert (hold and (hold.reason, hold.detail)) == ((Reason.WAITING_FOR_ROBOT, "r2") if doubts else None)


def test_report_from_before_the_own_earlier_grants_had_expired_does_not_count():
    robot = LoneShield(control=UNLINKED)
    robot.peers.boot(100)
    for late, counts in ((1, False), (2, True)):
        robot.tick = 100 + robot.config.lost_after + late
        robot.hear(1, messages=(echo(3, {2: 1}, robot.tick),))
        assert robot.peers.lease.is_stationary(2, robot.tick + 2) == counts


def test_place_of_a_clean_shutdown_replaces_an_older_state():
    robot = LoneShield(control=UNLINKED)
    robot.run(1)
    robot.run(100, heard=[1])
    robot.peers.note_departure(2, robot.tick, (3.0, 0.0, robot.shield.setpoint[2]))
    robot.run(100, EAST, heard=[1])
    assert 0.5 < robot.shield.setpoint[0] < 3.0 - robot.peers.margins.contact[2]


def test_robot_counts_its_travel_from_a_grant_of_the_neighbour_or_of_a_quorum():
    """One robot's grant does not show that the neighbour will ever get that state."""
    others = [[0, -1], [6, 0], [6, 3], [6, 6]]
    for heard, goes_on in (([2], False), ([2, 3], True)):
        robot = LoneShield(others, control=UNLINKED | {"lost_after_s": 4})
        robot.run(60)
        robot.peers.lease.last[1] = robot.peers.places.ticks[1] = robot.peers.places.stays[1] = robot.tick + 40
        assert (robot.run(25, NORTH, heard=heard) > 1.4) == goes_on
