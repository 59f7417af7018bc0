"""Decides whether a robot has the contact with the others that the motion lease and its links require."""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Hold, Reason

_REJOINING: Final = Hold(Reason.NO_QUORUM, "joining: waiting until the others know its position")


def lack_of_contact(config: SafetyConfig, peers: PeerTable, tick: int) -> Hold | None:
    """Return why the other robots rely on this one to stand in this tick; None if they do not."""
    roster, liveness = config.roster, peers.liveness
    if len(roster) == 1 and not config.anywhere:
        return None
    stale = peers.links.stale(peers.places, tick)
    if stale is not None:
        name = roster[stale].name
        return Hold(Reason.STALE_NEIGHBOUR, f"no data from {name}", name)
    if not liveness.has_quorum:
        text = f"no quorum: in contact with {liveness.present.bit_count()} of {len(roster)} robots"
        return Hold(Reason.NO_QUORUM, text)
    unaware = _unaware_robot(config, peers, tick)
    if unaware is not None:
        name = roster[unaware].name
        return Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}", name)
    if peers.silent.doubted is not None:
        name = roster[peers.silent.doubted].name
        away = ", or run 'swarm fleet away'" if config.anywhere else ""
        text = f"waiting for {name}: a restart has left its position in doubt; switch it on{away}"
        return Hold(Reason.WAITING_FOR_ROBOT, text, name, (name,))
    return None if liveness.quorate(tick) else _REJOINING


def _unaware_robot(config: SafetyConfig, peers: PeerTable, tick: int) -> int | None:
    """Return a robot whose acknowledgement the lease or a link lacks; if possible, one whose frames arrive."""
    unanswered = peers.links.unanswered(peers.lease, tick)
    if peers.liveness.has_lease:
        return unanswered
    oldest = tick - config.lost_after
    overdue = [robot for robot in range(len(config.roster)) if peers.lease.granted[robot] < oldest]
    for robot in overdue:
        if peers.liveness.present >> robot & 1:
            return robot
    return overdue[0] if overdue else unanswered
