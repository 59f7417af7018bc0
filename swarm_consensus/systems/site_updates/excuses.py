"""Which silent robots an update need not wait for: those that cannot move in a way that relies on the old site."""

from __future__ import annotations

from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.robot.admission.taken_out import taken_out
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.site_switch import has_same_floor
from swarm_consensus.safety.ledger import Ledger


def excusable(
    robot: RobotContext, neighbours: Neighbours, tick: int, sites: tuple[AgentConfig, AgentConfig], zones: Semaphores
) -> set[int]:
    """Return their indices for the change between two `sites`. `zones` has the leases."""
    config, (old, new) = robot.config, sites
    oldest, last = tick - config.lost_after, neighbours.lease.last
    silent = {each for each in range(len(config.roster)) if max(last[each], neighbours.liveness.boot) < oldest}
    silent.discard(config.index)
    never_drive = silent.intersection((*config.computers, config.task.base))
    if config.teammates is not None and not has_same_floor(old, new):  # one that restarts unheard drives by its scans
        return never_drive | {each for each in silent if _must_join(robot.fleet, neighbours, each)}
    is_off = never_drive.union(filter(robot.fleet.is_gone, silent), taken_out(config, robot.active_orders, neighbours))
    changed = [zone.name for zone in old.zones if zone not in new.zones and zone.name in zones.places]
    return is_off | silent.difference([grant.robot for name in changed for grant in zones.places[name].grants])


def _must_join(fleet: Ledger, neighbours: Neighbours, robot: int) -> bool:
    """Return whether a robot needs a quorum to move. One that has failed cannot know that it was declared away."""
    return neighbours.liveness.needs_admission(robot) or (fleet.is_gone(robot) and not fleet.seats[robot].seated)
