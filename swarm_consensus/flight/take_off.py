"""Decides whether a drone on the ground may take off."""

from __future__ import annotations

from swarm_consensus.flight.endurance import Endurance
from swarm_consensus.flight.landing_site import NOISE, LandingSite
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.reasons import Hold, Reason


class TakeOffCheck:
    def __init__(self, robot: Parts, site: LandingSite, endurance: Endurance) -> None:
        self._config = robot.config
        self._shield = robot.shield
        self._geofence = robot.geofence
        self._life = robot.life
        self._cycle = robot.life.cycle
        self._faults = robot.life.faults
        self._pad = robot.life.pad
        self._site = site
        self._endurance = endurance
        self._no_clearance: Hold | None = None

    def watch(self, context: TickContext, unsafe: Hold | None) -> None:
        """Tell the life cycle what keeps the drone on the ground. `unsafe` is a reason that is known already."""
        inputs, reserve, charge = self._life.inputs, self._config.battery_reserve, context.charge
        if self._cycle.motors == "armed":
            here = context.neighbours.here
            self._pad.place = (here.x, here.y)
            self._pad.ground = min(min(here.z, here.w) - self._life.ground, self._config.vehicle.height)
        if context.tick % self._config.rate == 0 or inputs.blocked is not self._no_clearance:
            self._no_clearance = self._clearance(context)
        inputs.blocked = unsafe or self._no_clearance
        if inputs.unfit is None and self._faults.has_lost_charge:
            inputs.unfit = Hold(Reason.LOW_BATTERY, "its charge is unknown: check the battery's monitor")
        if inputs.unfit is None and reserve is not None and charge is not None and charge < self._endurance.for_takeoff:
            text = f"battery at {100 * charge:.0f} %, must be {100 * self._endurance.for_takeoff:.0f} % for a take-off"
            inputs.unfit = Hold(Reason.LOW_BATTERY, f"{text}: change it")

    def _clearance(self, context: TickContext) -> Hold | None:
        """In the region of a lost robot a drone can only move away from it, which it may not do below the floor."""
        neighbours, must_climb = context.neighbours, self.is_below_floor(self._life.ground + self._pad.top)
        for robot in neighbours.placed:
            unsure = neighbours.places.rho[robot] if must_climb else self._shield.base_case.uncertainty(robot)
            unsure = unsure if neighbours.is_stationary(robot) else 0.0
            lack = neighbours.margins.contact[robot] + unsure - neighbours.gap(robot).distance
            if lack > NOISE:
                name, least = self._config.roster[robot].name, neighbours.margins.apart[robot] + unsure
                text = f"too close to {name} for a take-off: must be {least:.1f} m from it"
                return Hold(Reason.NO_CLEARANCE, text, name)
        if not self._site.is_open((context.neighbours.here.x, context.neighbours.here.y)):
            return Hold(Reason.NO_CLEARANCE, "too close to an obstacle or to the fence for a take-off: move it")
        return None

    def is_below_floor(self, altitude: float) -> bool:
        """Return whether an altitude, m, is too near the terrain for the drone to move horizontally from its place."""
        rule, (x, y, _) = self._geofence.height_limits, self._shield.setpoint
        return rule is not None and altitude < rule.limits(x, y, x, y)[0]
