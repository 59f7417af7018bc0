"""The protocol by which a robot leaves radio range, and the constraints of all territories.

A robot claims a polygon. It holds it once every robot that can move knows of the claim and is outside, and no other
claim overlaps it. It then moves inside without a motion lease. To come back it releases the territory, and stays until
every robot that can move knows that too. No timeout frees a territory. Proof: S14 in docs/specification/membership.md.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import Final

import shapely
from msgspec import Raw
from msgspec.structs import replace

from swarm_consensus.network.frame import Anchor, pack_ids, unpack_ids
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.known_places import FOR_EVER
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import MotionPermit, Rule, RuleRow, Shortfall
from swarm_consensus.safety.rules.territories.border import Border, footprint, segment_of
from swarm_consensus.safety.rules.territories.table import Save, TerritoryTable
from swarm_consensus.safety.span import RobotPlace, Span
from swarm_consensus.safety.territory import ClaimStage, Territory, rings_of

_SKEW: Final = 2  # ticks by which a frame may be ahead of the receiver's clock
_ROUNDING: Final = 0.005  # m, covers that of states; less than the clearance that robots add to their footprint


class Territories(Rule):
    """One robot's side of the protocol. No request can break a guarantee, except `revoke` on a false word (A13).

    Attributes
    ----------
    is_used
        The table has an entry. Until then there is nothing to call in a tick.
    holds
        The robot is inside its territory, and needs no lease.
    is_ready
        The robot has a quorum and a lease, and so may claim and release.
    is_pending
        The robot waits for the others to acknowledge its claim or its release.
    keeps
        The territories to whose return places this robot keeps a link.
    """

    def __init__(self, config: SafetyConfig, peers: PeerTable, stored: Iterable[Territory], save: Save) -> None:
        super().__init__(RuleRow.TERRITORIES)
        self._config = config
        self._lookahead = Lookahead(config)
        self._peers = peers
        self._own = config.index
        self.table = TerritoryTable(config, stored, save)
        self.is_used = bool(self.table.entries)
        self.holds = False
        self.is_ready = False
        self.is_pending = False
        self.keeps: list[Territory] = []
        self.borders: dict[int, Border] = {}  # by robot index
        self._applied: dict[int, Territory] = {}
        self._in_force: object = None  # the table from which they were taken
        self._made: Territory | None = None  # the last entry that this robot has made since its start
        self._resumes = self.own if config.restarted else None  # the entry under which it may go on after a restart
        self._tick = 0
        self._sent = FOR_EVER  # tick at which its entry was first sent
        self._granted = FOR_EVER  # tick at which a quorum had granted it
        self._knows: dict[int, int] = {}  # by robot index: a tick at which that robot knew the entry

    @property
    def own(self) -> Territory | None:
        return self.table.latest.get(self._own)

    # Requests. Each returns whether it was accepted.

    def claim(self, shape: shapely.Polygon, due: int, waits: bool = False) -> bool:
        """Claim a polygon, m, in place of any pending claim. `due` and `waits` are as in `Territory`."""
        own = self.own
        if not self.is_ready or (own is not None and own.stage is not ClaimStage.CLAIMED and self._peers.is_confined):
            return False
        number = 0 if own is None else own.number + 1
        entry = Territory(self._own, number, ClaimStage.CLAIMED, self._tick, *self._ends(), rings_of(shape), due)
        return self._put(replace(entry, waits=waits))

    def narrow(self, shape: shapely.Polygon) -> bool:
        """Give up the territory outside a polygon, m. That needs no quorum."""
        own = self.own
        if own is None or not self.holds or own.stage is not ClaimStage.HELD:
            return False
        entry = replace(own, tick=max(self._tick, own.tick + 1), rings=rings_of(shape))
        return self._contains_robot(entry.shape) and own.shape.covers(entry.shape) and self._put(entry)

    def release(self) -> bool:
        """Give up the territory or the claim. A holder must be able to move under the motion lease from here."""
        own = self.own
        if own is None or own.stage is ClaimStage.RELEASED:
            return False
        if own.stage is not ClaimStage.CLAIMED and not (self.is_ready and self._is_clear_of_lost()):
            return False
        return self._put(Territory(self._own, own.number, ClaimStage.RELEASED, self._tick, *self._ends()))

    def revoke(self, robot: int, number: int) -> bool:
        """Take an operator's word that a robot is off the site, which ends its claim with this number."""
        entry = self.table.latest.get(robot)
        if entry is None or entry.number != number:
            return False
        return self.table.put(Territory(robot, number, ClaimStage.REVOKED, entry.tick, entry.place, entry.tail))

    def _ends(self) -> tuple[Anchor, Anchor]:
        here = self._peers.here
        x, y, z, u, v, w = [round(1000.0 * each) for each in (here.x, here.y, here.z, here.u, here.v, here.w)]
        return (x, y, z), (u, v, w)

    def _put(self, entry: Territory) -> bool:
        if not self.table.put(entry):
            return False
        self._made = entry
        self.is_used = True
        self._apply_own()
        return True

    # Each tick

    def accepts(self, digest: bytes, entries: Raw | None, tick: int) -> bool:
        """Read a frame's notes; return whether its states, its echo and its links may be used."""
        is_contained = self.table.hear(digest, entries, tick)
        if self.table.entries is not self._in_force:
            self.apply(tick)
        return is_contained

    def prepare(self, tick: int) -> None:
        if self.is_used:
            self.apply(tick)

    def supervise(self, permit: MotionPermit) -> None:
        """Let a holder move without the motion lease and without links."""
        self.update(int(self._peers.liveness.tick), permit.admitted and permit.cut_off is None)
        if self.holds:
            permit.admitted = True
            permit.cut_off = None
            permit.rests_on_lease = False
        if self.holds or self.keeps:
            permit.needs_link = False

    def apply(self, tick: int) -> None:
        """Put the stored table in force. Call it before a frame is used, and before the peers are measured."""
        self.table.store(tick)
        entries, peers = self.table.entries, self._peers
        self.is_used = bool(self.table.latest)
        self._in_force = entries
        for robot, entry in entries.items():
            if robot != self._own and robot < peers.places.count and self._applied.get(robot) is not entry:
                self._note_border(entry)
                if entry.stage in (ClaimStage.HELD, ClaimStage.REVOKED):
                    peers.account_for(robot, FOR_EVER if entry.stage is ClaimStage.HELD else tick)
                else:
                    is_recent = peers.liveness.boot - self._config.lost_after <= entry.tick <= tick + _SKEW
                    peers.readmit(robot, min(entry.tick, tick), (entry.place, entry.tail) if is_recent else None)
        self._apply_own()

    def _note_border(self, entry: Territory) -> None:
        self._applied[entry.robot] = entry
        is_own = entry.robot == self._own
        self.borders.pop(entry.robot, None)
        if entry.rings and (entry.stage is ClaimStage.HELD or not is_own):
            self.borders[entry.robot] = Border(entry.shape, Limit("territory", entry.robot), is_own)

    def _apply_own(self) -> None:
        """A robot obeys its own entry at once, and counts on it only when it is stored."""
        own = self.own
        if own is not None and self._applied.get(self._own) is not own:
            self._note_border(own)
            self._sent = FOR_EVER
            self._granted = FOR_EVER
            self._knows = {}
            self._peers.is_confined = own.stage is not ClaimStage.CLAIMED
            self.is_pending = own.stage in (ClaimStage.CLAIMED, ClaimStage.RELEASED)

    def update(self, tick: int, is_ready: bool) -> None:
        """Advance the protocol, after the peers were measured."""
        self._tick = tick
        self.is_ready = is_ready
        if not self.is_used:
            return
        own, stored, peers = self.own, self.table.entries.get(self._own), self._peers
        if own is not None and self.is_pending and own is stored and self._is_known(tick) and is_ready:
            if own.stage is ClaimStage.RELEASED and self._is_clear_of_lost():
                peers.is_confined = self.is_pending = False
            elif own is self._made and own.rings and not self.obstacles(own.shape) and self._contains_robot(own.shape):
                self._hold(own)
        own, border = self.own, self.borders.get(self._own)
        listens = tick < peers.liveness.boot + self._config.lost_after  # for an entry that is newer than its own
        is_granted = own is not None and (own is self._made or (own is self._resumes and not listens))
        is_stored = stored is not None and stored.stage is ClaimStage.HELD
        is_inside = border is not None and not border.is_crossed(self._segment)
        self.holds = peers.is_apart = is_granted and is_stored and is_inside
        self._note_return_places(tick)

    def _note_return_places(self, tick: int) -> None:
        """Keep a link to a return place until the link to its robot forms again, or that is `lost_after` late."""
        kept = {each.robot: replace(each, due=min(each.due, tick)) for each in self.keeps}
        for robot, entry in self._applied.items():
            if entry.stage is ClaimStage.HELD and self._own in unpack_ids(entry.links):
                kept[robot] = entry
        oldest, linked = tick - self._config.lost_after, self._peers.links.holds
        self.keeps = [each for robot, each in kept.items() if each.due > oldest and not linked[robot]]

    def _hold(self, own: Territory) -> None:
        links = pack_ids([*self._peers.links.maintained, *[each.robot for each in self.keeps]]) if own.due else b""
        place, tail = self._ends()
        self._put(replace(own, stage=ClaimStage.HELD, tick=self._tick, place=place, tail=tail, links=links))

    def _is_known(self, tick: int) -> bool:
        """Return whether every robot that moves under the motion lease knows this robot's entry."""
        lease, entries = self._peers.lease, self.table.entries
        self._sent = min(self._sent, tick + 1)  # the tick of this tick's frame
        for robot in range(len(lease.granted)):
            if lease.granted[robot] >= self._sent:
                self._knows.setdefault(robot, tick + _SKEW)
        if not lease.is_granted(self._sent):
            return False
        self._granted = min(self._granted, tick)
        silent = [robot for robot in range(len(lease.granted)) if robot not in self._knows]
        is_unanimous = all(robot in entries and entries[robot].stage is ClaimStage.HELD for robot in silent)
        return is_unanimous or tick > self._granted + self._config.lost_after + _SKEW

    def obstacles(self, shape: shapely.Polygon) -> list[int]:
        """Return the robots that may be in a polygon, m, or claim a part of it. Admission covers unknown ones."""
        peers, places = self._peers, self._peers.places
        claims = (*self.table.entries.values(), *self.table.latest.values())  # a release counts only once it is stored
        found = [each.robot for each in claims if each.shape.intersects(shape)]
        for robot in peers.placed:
            rho = places.rho[robot]
            if places.ticks[robot] > self._knows.get(robot, FOR_EVER):  # it has not come nearer since
                rho = 0.0
            elif robot not in self._knows and self._config.roster[robot].flies and not peers.is_stationary(robot):
                rho += peers.margins.contact[robot]  # it may have to land without a lease
            if shape.distance(segment_of(places.span(robot).other)) < peers.margins.footprint(robot) + rho + _ROUNDING:
                found.append(robot)
        return [robot for robot in found if robot != self._own]

    @property
    def _segment(self) -> shapely.Geometry:
        return segment_of(self._peers.here)

    def _contains_robot(self, shape: shapely.Polygon) -> bool:
        clearance = footprint(self._config.roster[self._own])
        return bool(shape.contains(self._segment) and shape.boundary.distance(self._segment) >= clearance)

    def _is_clear_of_lost(self) -> bool:
        """Return whether the robot has a certificate for each silent one, which has not limited its travel for it."""
        peers, places, recent = self._peers, self._peers.places, self._tick - self._config.lost_after
        since = self._sent if self.is_pending else recent
        silent = [robot for robot in peers.placed if peers.lease.granted[robot] < since]
        return all(places.gap[robot] >= peers.margins.contact[robot] + places.rho[robot] for robot in silent)

    def shortfalls(self) -> Sequence[Shortfall]:
        roster = self._config.roster
        found = []
        for robot, border in self.borders.items():
            is_binding = self._applied[robot].stage is ClaimStage.HELD and (robot == self._own or not self.holds)
            if is_binding and not border.is_crossed(self._segment):  # across one, the robot stops anyway
                (x, y), (u, v) = shapely.get_coordinates(shapely.shortest_line(border.closed, self._segment)).tolist()
                lack = footprint(roster[self._own]) - math.hypot(u - x, v - y)
                found.append(Shortfall(lack, (u - x, v - y, 0.0), f"the border of {roster[robot].name}'s territory"))
        return found

    def constrain(self, into: Constraints) -> None:
        if not self.is_used:
            return
        peers = self._peers
        segment = self._segment if self.borders else None
        clearance = peers.margins.footprint(self._own) + CLEARANCE
        horizon, step, gain = self._lookahead.horizon, self._lookahead.step, self._lookahead.gain
        if peers.is_confined and not (self.holds and self._own in self.borders):
            into.add_stop(Limit("territory", self._own))
        for robot, border in self.borders.items():
            if self.holds and robot != self._own:
                continue
            if not border.is_crossed(segment):
                border.keep(into, peers.here, segment, clearance, horizon, gain)
            elif self._applied[robot].stage is ClaimStage.HELD:  # it was carried or blown there
                into.add_stop(border.limit)
        for entry in () if self.holds else self.keeps:
            span, limit = Span(peers.here, RobotPlace(*entry.return_place)), Limit("link", entry.robot)
            if self._config.walls_block:
                into.add_stop(limit)
            else:
                keep_linked(into, span, peers.margins.max_length[entry.robot], _ROUNDING, step, gain, limit)
