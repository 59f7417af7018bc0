"""What a robot does without work: it parks, and a drone ends its flight once no work is left for it."""

from __future__ import annotations

import math

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.deck import NO_PICTURES
from swarm_consensus.systems.tasks.worker.allocation import Bidder
from swarm_consensus.systems.tasks.worker.parking import Parking

BEHAVIOUR = "tasks"
IDLE_S = 3.0  # without work, after which a robot parks, charges or lands
FIRST_TASK_S = 60.0  # for which a drone waits for the first task of a flight


def follows_tasks(robot: RobotContext) -> bool:
    """Return whether no order has replaced the robot's behaviour."""
    return robot.active_orders.task.behaviour == BEHAVIOUR


class Resting:
    """Call `update` at the end of each tick."""

    def __init__(self, own: WorkerContext, client: TaskClient, bidder: Bidder, site: TaskSite) -> None:
        self._robot = own.robot
        self._board = own.board
        self._deck = own.deck
        self._client = client
        self._bidder = bidder
        self._site = site
        self._rate = own.robot.config.rate
        self._idle = 0  # ticks without work
        self._has_seen_work = False  # in this flight
        self.parking = Parking(own.robot, own.deck)

    def follow_site(self, site: TaskSite) -> None:
        self._site = site
        self.parking.follow_site()

    @property
    def is_idle(self) -> bool:
        """Whether the robot has had no work for long enough to rest."""
        return self._idle > IDLE_S * self._rate

    def note_award(self) -> None:
        self._has_seen_work = True

    def update(self, context: TickContext, has_part: bool, is_trying: bool) -> None:
        """The robot `is_trying` to park unless something else steers or stops it."""
        orders, has_mission = self._robot.active_orders, follows_tasks(self._robot)
        self._idle = self._idle + 1 if not has_part and orders.cruises else 0
        self.parking.update(context, self.is_idle and has_mission, is_trying, self._board.held)
        if orders.motors == "disarmed" or not has_mission:
            orders.is_finished = False
            self._has_seen_work = False
        elif self._robot.config.vehicle.dims == 3 and context.tick % self._rate == 0 and self._client.is_current:
            must_fly = has_part or self._expects_work() or self._would_block_a_stop(context.neighbours.widest)
            self._has_seen_work = self._has_seen_work or must_fly
            has_waited = self._idle > (IDLE_S if self._has_seen_work else FIRST_TASK_S) * self._rate
            orders.is_finished = not must_fly and (has_waited or orders.is_finished)

    def _expects_work(self) -> bool:
        is_coming = self._client.expects_tasks or self._bidder.has_work()
        return is_coming and self._deck.state.withdrawn != NO_PICTURES

    def _would_block_a_stop(self, apart: float) -> bool:
        """Return whether a robot is under way to a stop within `apart` of this drone's home, m."""
        home = self.parking.home
        return home is not None and any(
            math.dist(self._site.moved(stop).place()[:2], home[:2]) < apart
            for entry in self._board.open.values()
            if (part := entry.parts[0]).robot and not part.stranded
            for stop in entry.task.stops[part.start :]
        )
