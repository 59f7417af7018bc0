"""Tracks which multirotors may be on the ground or below the altitude band."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from swarm_consensus.robot.messages import LifeState, TickOutput
from swarm_consensus.scenario.placement import PlacedRobot

_DOWN = (LifeState.LANDING, LifeState.LANDED)
_UP = (LifeState.IN_SWARM, LifeState.RETURNING)


class Landings:
    """A drone may touch the ground from the start of a landing until it has taken off again.

    `on_ground` is true if the multirotors start on the ground.
    """

    def __init__(self, robots: Sequence[PlacedRobot], on_ground: bool) -> None:
        self._rows = [row for row, robot in enumerate(robots) if robot.model.dims == 3]
        self.permitted = frozenset(self._rows if on_ground else ())  # replaced only when it changes
        self._intends = set(self.permitted)

    def update(self, responses: Sequence[TickOutput | None], autopilots: Mapping[int, bool]) -> None:
        """Update from the robots' statuses and from whether each autopilot is parked, taking off or landing."""
        intends = self._intends
        for row in self._rows:
            response = responses[row]
            if response is None or response.status is None:
                continue
            state = response.status.state
            if state in _DOWN:
                intends.add(row)
            elif intends and (state in _UP or row in autopilots):
                intends.discard(row)
        if intends or autopilots or self.permitted:
            permitted = intends.union([row for row, down in autopilots.items() if down])
            if permitted != self.permitted:
                self.permitted = frozenset(permitted)
