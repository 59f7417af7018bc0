"""The faults of a plan, in the physical world."""

from __future__ import annotations

import numpy as np

from campaign.sites.gateway import WiredGateway
from campaign.sites.plan import Plan, PowerCut
from swarm_consensus.network.channel import Outage
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.zones.device import DoorExecutor


class Faults:
    """Call `step` after each tick. Only a power cut of the whole site ends without a person.

    Attributes
    ----------
    door, door_name
        The first door of the world, which jams while it is shut.
    was_door_tried
        Whether a robot has asked the jammed door to open.
    broken
        The robots that cannot be restarted.
    """

    def __init__(self, engine: Engine, plan: Plan, gateway: WiredGateway) -> None:
        self._engine = engine
        self._plan = plan
        self._gateway = gateway
        (executor,) = [each for each in engine.devices if isinstance(each, DoorExecutor)]
        self.door_name, self.door = next(iter(executor.doors.items()))
        self._has_jammed = False
        self._coming = list(plan.power_cuts)
        self._cut: PowerCut | None = None  # of the whole site
        self.was_door_tried = False
        self.broken: set[int] = set()
        radios = np.arange(len(engine.robots) + len(engine.computers))
        engine.outages += [Outage(cut.from_s, cut.until_s, radios) for cut in self._coming if cut.kind != "robot"]

    @property
    def has_power(self) -> bool:
        return self._cut is None

    @property
    def is_active(self) -> bool:
        """Whether a fault may hold robots up at present."""
        is_any_off = any(not on and robot not in self._engine.off_site for robot, on in enumerate(self._engine.alive))
        return is_any_off or not self.has_power or (self.door.is_jammed and self.door.is_told_to_open)

    @property
    def is_jam_due(self) -> bool:
        """Whether the door has jammed, or will when it next shuts."""
        return self.door.is_jammed or (not self._has_jammed and self._engine.time >= self._plan.jam_s)

    @property
    def are_over(self) -> bool:
        have_begun = self._has_jammed and self.broken and not self._coming
        return bool(have_begun) and not (self.door.is_jammed or self.is_active)

    def step(self) -> None:
        engine, plan = self._engine, self._plan
        if not self._has_jammed and engine.time >= plan.jam_s and self.door.opening == 0.0:
            self._has_jammed = self.door.is_jammed = True
        self.was_door_tried |= self.door.is_jammed and self.door.is_told_to_open
        if not self.broken and engine.time >= plan.failure_s:
            self.broken = {plan.failing}
            engine.switch_off(plan.failing)
        if self._coming and engine.time >= self._coming[0].from_s:
            self._begin(self._coming.pop(0))
        if self._cut is not None and engine.time >= self._cut.until_s:
            self._end(self._cut)
        self._gateway.is_cut_off = not self.has_power

    def _begin(self, cut: PowerCut) -> None:
        self._cut = None if cut.kind == "robot" else cut
        for robot in {"robot": [cut.robot], "mains": [], "all": range(len(self._engine.robots))}[cut.kind]:
            self._engine.switch_off(robot)

    def _end(self, cut: PowerCut) -> None:
        self._cut = None
        if cut.kind == "all":
            for robot in sorted(set(range(len(self._engine.robots))) - self.broken):
                self._engine.switch_on(robot)
