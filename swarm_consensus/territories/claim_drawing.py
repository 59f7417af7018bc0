"""Turns the plan of an excursion into a claim, over as many ticks as the drawing of its territory needs."""

from __future__ import annotations

import math
from typing import Final

import shapely

from swarm_consensus.flight.sortie import SortieControl
from swarm_consensus.motion.excursion import Excursion, ExcursionPlan
from swarm_consensus.motion.planning.budget import PER_TICK
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.territory import Territory
from swarm_consensus.territories.shapes import TerritoryShapes
from swarm_consensus.territories.voters import Voters
from swarm_consensus.utilities.work import Work, advance

CLAIM_S: Final = 4.0  # beyond `lost_after_s`, after which a claim is withdrawn; also the pause before the next one


class ClaimDrawing:
    """Call `begin`, and then `drop_if_outdated` and `advance` in each tick while it `is_drawing`."""

    def __init__(
        self,
        config: AgentConfig,
        territories: Territories,
        shapes: TerritoryShapes,
        voters: Voters,
        excursion: Excursion,
        sortie: SortieControl,
        systems: Components,
    ) -> None:
        self._rate = config.rate
        self._territories = territories
        self._shapes = shapes
        self._voters = voters
        self._excursion = excursion
        self._sortie = sortie
        self._systems = systems
        self.automatic: ExcursionPlan | None = None  # the last plan that nobody has requested
        self.retry = 0  # tick from which the robot may claim again
        self._drawing: tuple[Work[None], Territory | None] | None = None  # of a claim, and the entry that it replaces
        self._expects_refusal = False  # the last drawing has found no territory
        self._avoided: shapely.Geometry | None = None  # the others' territories and claims when the last one began

    @property
    def is_drawing(self) -> bool:
        return self._drawing is not None

    @property
    def has_new_borders(self) -> bool:
        """Whether the others' territories or claims have changed since the last drawing began."""
        return self._excursion.closed is not self._avoided

    def begin(self, now: TickContext, plan: ExcursionPlan) -> bool:
        """Begin to draw a territory, and `advance` once. A refusal ends the plan."""
        self._drawing = self._claiming(now, plan), self._territories.own
        return self.advance()

    def drop_if_outdated(self) -> None:
        if self._drawing is not None and (self._excursion.plan is None or self._drawing[1] != self._territories.own):
            self._drawing = None

    def advance(self) -> bool:
        """Draw for one tick. Return whether the robot must stand, which it does unless it expects a refusal."""
        assert self._drawing is not None
        if advance(self._drawing[0], PER_TICK):  # a robot that stands needs little for its path
            self._drawing = None
        return self._excursion.plan is not None and not self._expects_refusal

    def only_waits(self, plan: ExcursionPlan | None) -> bool:
        """Return whether a plan is that of a drone which only waits for the others to come back."""
        return plan is not None and plan is self.automatic and plan.is_urgent and math.isfinite(plan.duration)

    def refuse(self, tick: int, why: str) -> None:
        """End the plan, and withdraw its claim."""
        self._excursion.plan = None
        self._excursion.refusal = why
        self.retry = tick + round(CLAIM_S * self._rate) * self._voters.leave_a_quorum()
        self._territories.release()

    def _claiming(self, now: TickContext, plan: ExcursionPlan) -> Work[None]:
        excursion, pad = self._excursion, self._sortie.pad
        pad = self._shapes.beside_lost(pad) if pad is not None and self._sortie.lands_if_cut_off else None
        docks = [shapely.Point(each.middle).buffer(each.radius, quad_segs=2) for each in self._systems.closed()]
        avoided = shapely.union_all([plan.avoided, *docks]) if docks else plan.avoided
        due = now.tick + round(plan.duration * self._rate) if math.isfinite(plan.duration) else 0
        here, tick = shapely.Point(now.here.numbers[:2]), now.tick
        self._avoided = excursion.closed
        shape = yield from self._shapes.around(plan.area, plan.partly, excursion.closed, pad, avoided, plan.needed)
        is_left = bool(self._voters.leavers()) and not self._voters.leave_a_quorum()
        if shape is None and plan is self.automatic and is_left:  # better than being cut off
            shape = yield from self._shapes.around(here, False, excursion.closed)
        has_moved_on, self._expects_refusal = self._expects_refusal, shape is None
        if shape is not None and has_moved_on:  # it may have left this shape
            yield PER_TICK
            yield from self._claiming(now, plan)
        elif shape is None or not self._territories.claim(shape, due, self.only_waits(plan)):
            self.refuse(tick, "other robots, their territories or walls are in the way")
