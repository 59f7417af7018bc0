"""Leads a robot past each wall on the same side as the robots that it is linked to (`motion.deadlock.homotopy`)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.deadlock.homotopy import HomotopyAlignment
from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.sensed_paths import SensedPaths


class SameSide:
    """One robot's alignment for a task. `known` are its paths among known walls, and `sensed` those on its map."""

    def __init__(self, config: AgentConfig, task: Task, known: ShortestPaths, sensed: SensedPaths | None) -> None:
        has_map = sensed is not None
        walls_block = bool(config.blocking) or (has_map and config.walls_block)
        links_pass_walls = not walls_block or bool(config.wall_ranges)
        is_patient = task.behaviour == "go_to" and not links_pass_walls and not has_map
        self._new_alignment = partial(
            HomotopyAlignment, config.index, known, config.obstacles, links_pass_walls, sensed, is_patient
        )
        self.alignment = self._new_alignment()
        self._guidance: PathGuide = known if sensed is None else sensed
        self._is_link_a_path = not links_pass_walls and not has_map

    def restart(self) -> None:
        """Forget whom the robot follows, since that depends on its goal."""
        self.alignment = self._new_alignment()

    def update(self, context: TickContext) -> None:
        """Note the robots whose links hold this one back."""
        for limit in context.active:
            if limit.kind in {"link", "sight"} and limit.robot is not None:
                self.alignment.held_back.add(limit.robot)

    def waypoint(self, context: TickContext, own: Array, goal: Array) -> Array:
        """Return the waypoint, (d,) m, towards the neighbour that the robot must follow; `own` if it follows none."""
        neighbours = context.neighbours
        network = neighbours.link_state.network
        followed = None if network is None else self.alignment.followed(context.reference, network, goal)
        if followed is None or followed not in neighbours.links.maintained:
            return own
        aim = own.copy()  # keep the altitude: the path may lead over a wall
        aim[:2] = neighbours.positions([followed])[0, :2]
        return aim if self._is_link_a_path else self._guidance.waypoint(context.reference, aim)
