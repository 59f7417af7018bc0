"""With ``starts: anywhere``: whether a robot may move although another one is very close, or may be anywhere."""

from __future__ import annotations

import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.filter import CLEARANCE, parking_clearance
from swarm_consensus.safety.ledger import Ledger, Stage
from swarm_consensus.safety.reasons import Hold, Reason


def is_scanned(config: AgentConfig, robot: int) -> bool:
    """Return whether this robot's scanner shows another one, which takes two rovers."""
    return bool(config.vehicle.scanners) and config.vehicle.dims == 2 and not config.roster[robot].flies


def too_close(config: AgentConfig, neighbours: Neighbours) -> Hold | None:
    """Return the hold of a starting rover that lacks more separation than its tracking error explains, or None."""
    for robot in neighbours.heard if config.vehicle.dims == 2 else ():
        if neighbours.places.gap[robot] < neighbours.contact[robot] - config.vehicle.tracking:
            name = config.roster[robot].name
            text = f"too close to {name} for a start: must be {neighbours.contact[robot]:.2f} m from it"
            return Hold(Reason.NO_CLEARANCE, text, name)
    return None


class UnheardRobots:
    """Such a robot is stationary once it is lost, and may be anywhere. A scanner or a parking area must cover it."""

    def __init__(self, config: AgentConfig, ledger: Ledger) -> None:
        self._config, self._ledger = config, ledger
        self._parking = shapely.union_all([shapely.Polygon(area.polygon) for area in config.parking])
        shapely.prepare(self._parking)

    def hold(self, neighbours: Neighbours, is_due: bool) -> Hold | None:
        """Return for whom the robot must wait, or None; close the parking areas if one may be there.

        `is_due` says that the wait for robots that boot late is over.
        """
        config, ledger, seats = self._config, self._ledger, self._ledger.seats
        unheard = [robot for robot in (*neighbours.unknown, *neighbours.absent) if seats[robot].stage is not Stage.AWAY]
        unseen = [robot for robot in sorted(unheard) if not is_scanned(config, robot)]
        # a member that has run and has not left lost its power or its radio wherever it was
        parked = [robot for robot in unseen if config.parking and (ledger.is_gone(robot) or not seats[robot].boot)]
        neighbours.parking_closed = bool(parked)
        late = [robot for robot in unheard if not is_due or not neighbours.is_stationary(robot)]
        wrong = [robot for robot in neighbours.misplaced if not is_scanned(config, robot)]
        if late:
            return waiting_for(config, late)
        if len(parked) < len(unseen):
            anywhere = [robot for robot in unseen if robot not in parked]
            return waiting_for(config, anywhere, "position unknown; switch it on, or run 'swarm fleet away'")
        if wrong:
            return waiting_for(config, wrong, "its position is implausible")
        if parked and self._is_parked(neighbours):
            return waiting_for(config, parked, "it may be in this parking area")
        return None

    def _is_parked(self, neighbours: Neighbours) -> bool:
        here = shapely.Point(neighbours.here.x, neighbours.here.y)
        return bool(shapely.dwithin(self._parking, here, parking_clearance(self._config) - CLEARANCE))


def waiting_for(config: AgentConfig, robots: list[int], why: str = "") -> Hold:
    """Return the hold that names the first few of these robots."""
    names = tuple([config.roster[robot].name for robot in robots])
    more = f" and {len(robots) - 3} more" if len(robots) > 3 else ""
    text = f"waiting for {', '.join(names[:3])}{more}{': ' if why else ''}{why}"
    return Hold(Reason.WAITING_FOR_ROBOT, text, names[0], names)
