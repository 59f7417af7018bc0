"""Which silent robots an update need not wait for: those that cannot move in a way that relies on the old site."""

from __future__ import annotations

from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.robot.admission.taken_out import taken_out
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.rovers.site_switch import has_same_floor, opens_parking
from swarm_consensus.safety.lease import Lease
from swarm_consensus.safety.ledger import Ledger, Stage


def excusable(
    robot: RobotContext, neighbours: Neighbours, tick: int, sites: tuple[AgentConfig, AgentConfig], zones: Semaphores
) -> set[int]:
    """Return their indices for the change between two `sites`. `zones` has the leases."""
    config, (old, new) = robot.config, sites
    silent = _silent(config, neighbours.lease, tick) if neighbours.liveness.boot < tick - config.lost_after else set()
    never_drive = silent.intersection((*config.computers, config.task.base))
    if config.teammates is not None and not has_same_floor(old, new):  # one that restarts unheard drives by its scans
        return never_drive | {each for each in silent if _must_join(robot.fleet, neighbours, each)}
    is_off = never_drive.union(filter(robot.fleet.is_gone, silent), taken_out(config, robot.active_orders, neighbours))
    if opens_parking(new, old):  # it adds an area, into which one that is only cut off would drive on
        return is_off | {each for each in silent if _must_join(robot.fleet, neighbours, each)}
    changed = [zone.name for zone in old.zones if zone not in new.zones and zone.name in zones.places]
    return is_off | silent.difference([grant.robot for name in changed for grant in zones.places[name].grants])


def may_be_parked(
    robot: RobotContext, lease: Lease, tick: int, old: AgentConfig | None, new: AgentConfig | None
) -> list[int]:
    """Return the robots that may stand in a parking area which only the `old` site has. None is an unknown site.

    Any silent robot may have been shut down and carried there, unless an operator has declared it away.
    """
    config, fleet = robot.config, robot.fleet
    if not config.anywhere or new is None or (old is not None and not opens_parking(old, new)):
        return []
    absent = _silent(config, lease, tick).union(filter(fleet.is_gone, range(len(config.roster))))
    return sorted([each for each in absent if each not in config.computers and fleet.stage(each) is not Stage.AWAY])


def _silent(config: AgentConfig, lease: Lease, tick: int) -> set[int]:
    oldest, last = max(tick - config.lost_after, 0), lease.last
    return {each for each in range(len(config.roster)) if last[each] < oldest and each != config.index}


def _must_join(fleet: Ledger, neighbours: Neighbours, robot: int) -> bool:
    """Return whether a robot needs a quorum to move. One that has failed cannot know that it was declared away."""
    return neighbours.liveness.needs_admission(robot) or (fleet.is_gone(robot) and not fleet.seats[robot].seated)
