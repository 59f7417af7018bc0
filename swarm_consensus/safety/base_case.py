"""The base case of S2: a vehicle is driven only from a segment that keeps its separation and its clearances.

The constraints preserve these invariants, but cannot establish them. They may be false after a *placement*, which puts
the segment where the vehicle is: at a start, at a restart, and after the vehicle was out of control. The vehicle is
then commanded zero until they hold. So is the vehicle of any other robot that the placement has come too close to.

A vehicle that has kept its tracking error bound usually lacks only centimetres. Its setpoint then retreats alone,
through the filter, within the bound of the standing vehicle. Any greater lack needs a person, or the other robot to
leave.
"""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rule import Rule
from swarm_consensus.safety.vehicle import LEASH, LIFT
from swarm_consensus.utilities.arrays import Vector, norm

_BEYOND: Final = 0.002  # m, by which a retreat aims past the bound, because states are rounded
_EXACT: Final = 1e-9  # m, a start exactly at a bound is valid


class BaseCase:
    """Call `note_placement` for each placement, and `check` in each tick in which the filter controls the vehicle.

    Attributes
    ----------
    hold
        Why the vehicle must get no command; None if the invariants hold.
    retreat
        The velocity with which the setpoint can establish them, m/s; None if it must stay.
    applies
        Whether the filter controlled the vehicle in the last tick.
    """

    def __init__(self, config: SafetyConfig, peers: PeerTable, rules: list[Rule]) -> None:
        vehicle = config.vehicle
        self._config = config
        self._peers = peers
        self._rules = rules
        # m; the others allow for `reach` about the old setpoint, and the new one may lead the vehicle by its leash
        self._spare: float = vehicle.reach - vehicle.offset - LEASH * vehicle.tracking
        self._is_due = False
        self._is_own = False  # the check is due for a placement of this robot, and not only of another
        self._worst = 0.0  # m, the greatest lack in this tick
        self._way: Vector = (0.0, 0.0, 0.0)  # m, sum of the displacements that would remove each lack
        self.hold: Hold | None = None
        self.retreat: Vector | None = None
        self.applies = False

    def note_placement(self) -> None:
        self._is_due = True
        self._is_own = True

    def waive(self) -> None:
        """Skip this tick's check, because the filter does not control the vehicle."""
        self.applies = False
        self._release()

    def _release(self) -> None:
        self.hold = None
        self.retreat = None

    def check(self, is_admitted: bool) -> None:
        """Check the invariants. They are established only once the robot `is_admitted`, and so knows all others."""
        self.applies = True
        self._is_due = self._is_due or self._is_crowded()
        if not self._is_due:
            return
        self._release()
        self._worst = 0.0
        self._way = (0.0, 0.0, 0.0)
        for rule in self._rules:
            for shortfall in rule.shortfalls():
                self._note(shortfall.lack, shortfall.away, shortfall.obstacle, "")
        self._check_robots()
        if self.hold is None:
            self._is_due = not is_admitted
            self._is_own = self._is_own and self._is_due
        elif self._worst <= self._spare:
            rate = self._config.rate
            self.retreat = (rate * self._way[0], rate * self._way[1], rate * self._way[2])

    def _is_crowded(self) -> bool:
        """Return whether another robot was placed closer than its standing vehicle can explain."""
        peers = self._peers
        gap, apart, high = peers.places.gap, peers.margins.apart, peers.margins.high
        for robot in range(peers.places.count):
            if gap[robot] < apart[robot] + high[robot] and self._is_too_close(int(robot)):
                return True
        return False

    def _is_too_close(self, robot: int) -> bool:
        peers = self._peers
        reach = self._config.roster[robot].reach + peers.margins.relief
        return peers.newest(robot) >= 0 and self._counts(robot) and bool(peers.slack(robot) < -reach)

    def _counts(self, robot: int) -> bool:
        """A running robot may leave a vehicle that is misplaced or out of control.

        For a robot's own placement such a vehicle counts unless it is in the air, since it may be where it reports. In
        a territory, the border protects it. Robots that their scanners keep apart have their own base case (`Pairing`).
        """
        peers, places, peer = self._peers, self._peers.places, self._config.roster[robot]
        if robot in peers.margins.beyond_border:
            return False
        ground = ground_at(self._config.terrain, places.x[robot], places.y[robot])
        is_up = peer.flies and min(places.z[robot], places.w[robot]) > ground + peer.height + LIFT
        is_protected = peers.is_confined or not peers.is_leased
        may_leave = is_up or not self._is_own
        return not (is_protected or (may_leave and (robot in peers.adrift or robot in peers.misplaced)))

    def uncertainty(self, robot: int) -> float:
        """Return the distance, m, that a placement needs from a robot's last state beyond the separation.

        A robot that knows of the placement has not come closer since that state, and an absent one has not moved.
        """
        peers = self._peers
        is_latest = peers.newest(robot) >= peers.lease.last[robot]
        is_bound = (peers.knows_place(robot) and is_latest) or robot in peers.silent.absent
        return 0.0 if is_bound else peers.places.rho[robot]

    def _saved(self, robot: int) -> float:
        """Return the part of the separation that two rovers do without while they pass closely, m."""
        peers = self._peers
        is_bound = peers.margins.planes.binds(robot, peers.liveness.tick + 1, peers.places.ticks[robot])
        return peers.margins.saved(robot) if is_bound and peers.keeps_planes(robot) else 0.0

    def _check_robots(self) -> None:
        peers = self._peers
        for robot in peers.placed:
            lack = self.uncertainty(robot) - peers.slack(robot)
            if lack > _EXACT and lack > self._saved(robot) and self._counts(robot):
                span, name = peers.places.span(robot), self._config.roster[robot].name
                span.find_nearest_points()
                repair = f", or switch {name} on" if robot in peers.lost else ""
                self._note(lack, (span.wx, span.wy, span.wz), name, name, repair)

    def _note(self, lack: float, away: Vector, what: str, robot: str, other_repair: str = "") -> None:
        """Note a lack of clearance, m, from something in the direction opposite to `away`."""
        if lack <= _EXACT:
            return
        share = (lack + _BEYOND) / max(norm(away[0], away[1], away[2]), _EXACT)
        self._way = (self._way[0] + share * away[0], self._way[1] + share * away[1], self._way[2] + share * away[2])
        if lack > self._worst:
            self._worst = lack
            text = f"too close to {what}: move it {lack + 0.005:.2f} m away{other_repair}"
            self.hold = Hold(Reason.NO_CLEARANCE, text, robot)
