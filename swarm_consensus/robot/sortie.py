"""Connects a robot's life cycle with its place in the world: clearance for take-off, the climb, return and landing."""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.arming import Arming
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.endurance import TAKEOFF_MARGIN, Endurance
from swarm_consensus.robot.geofence import Geofence
from swarm_consensus.robot.landing import NOISE, LandingSite
from swarm_consensus.robot.life_cycle import ON_GROUND, Facts, LifeCycle
from swarm_consensus.robot.local_orders import LocalOrders
from swarm_consensus.robot.mandate import Mandate
from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.robot.path_planner import PathPlanner
from swarm_consensus.robot.states import Descent, Hold, LifeState, Reason
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.vehicle import takeoff_altitude
from swarm_consensus.robot.vehicle_monitor import VehicleMonitor

# Seconds without progress after which a drone
RETURN_PATIENCE_S: Final = 20  # gives up its way home and lands nearby; half as long with a low battery
SIDESTEP_S: Final = 5  # leaves a robot or an obstacle below it although it is cut off
LANDING_PATIENCE_S: Final = 15  # lands without a reserved column, if nothing is known to be below it
LAST_RESORT_S: Final = 60  # lands whatever is below it
_CLIMB_S: Final = 10.0  # after which a climb that others block ends
_NEAR: Final = 0.3  # m, from a spot or an altitude
_APPROACH: Final = 0  # phases of a landing
_SINK: Final = 1
_RESERVE: Final = 2
_DOWN: Final = 3
_HALTED: Final = Hold(Reason.HALTED, "halted")
_AT_HOME: Final = Hold(Reason.ORDERED_DOWN, "at home: waits for an order to resume")
_RELEASED: Final = Hold(Reason.ORDERED_DOWN, "lands")
_UNCONFIRMED: Final = Hold(Reason.NO_QUORUM, "waits above its take-off point until it hears a majority")


class SortieControl:
    """One robot's sorties.

    Parameters
    ----------
    config
        The robot's configuration.
    mandate, geofence
        The orders and the fence in force.
    planner
        Its paths.
    disk
        Where it keeps local orders.
    """

    def __init__(
        self, config: AgentConfig, mandate: Mandate, geofence: Geofence, planner: PathPlanner, disk: Disk
    ) -> None:
        self._config, self._mandate, self._geofence = config, mandate, geofence
        me, model = config.roster[config.index], config.vehicle
        self._flies: bool = model.dims == 3
        self._rate: int = config.rate
        self.orders = LocalOrders(config, mandate, disk)
        self.life = LifeCycle(mandate, config.rate, self._flies, config.start is None, self.orders.flown)
        self.vehicle = VehicleMonitor(config, self.life)
        self._facts, self._arming = Facts(), Arming(config)
        self._site = LandingSite(config, geofence, planner)
        self._endurance = Endurance(config.battery_reserve or 0.0, me.speed)
        self._cruise: float = config.task.altitude if me.home is None else me.home[2]  # m, altitude of its start
        self.top: float = takeoff_altitude(model, config.altitude[0], self._cruise or math.inf)  # m, of its column
        self.ground: float = model.height  # m, of its centre when it rests at its take-off point
        self._pad = None if me.home is None or config.start is not None else (me.home[0], me.home[1])  # m
        self._descent: Descent = Descent.NONE  # that the landing is planned for
        self._phase = _APPROACH
        self._nearby = False  # it has given up its way home
        self._altitude = 0.0  # m, at which it approaches
        self._cut_off = self._climbing = self._resting = 0  # ticks for which that has lasted
        self._parked: int | None = None  # last tick at which others were told that it is on the ground
        self._no_clearance: Hold | None = None
        self.halted: Hold | None = None
        self.stops = False  # the vehicle is told zero velocity rather than to keep its place
        self.insists = False  # it moves although it is cut off
        self.uncontrolled = False  # the vehicle has moved without the safety filter, and has not rejoined since
        self.cause: Hold | None = None  # of the descent

    @property
    def reserves(self) -> bool:
        """Whether the vehicle hovers while the reference reserves the column below it."""
        return self._phase >= _RESERVE and self.vehicle.state is LifeState.IN_SWARM

    @property
    def passes_floor(self) -> bool:
        """Whether the reference may sink below the altitude band."""
        return self._phase >= (_SINK if self.vehicle.state is None else _RESERVE)

    @property
    def column(self) -> LifeState | None:
        """READY, TAKING_OFF or LANDING while the robot's segment is the column of the autopilot; else None."""
        vehicle = self.vehicle.state
        if vehicle is None or vehicle is LifeState.IN_SWARM or not self._config.vehicle.trails:
            return None
        if vehicle in ON_GROUND and not (vehicle is LifeState.BOOTING and self.life.active):
            return LifeState.TAKING_OFF if self.life.motors == "armed" else LifeState.READY
        if vehicle in (LifeState.ARMED, LifeState.TAKING_OFF):
            return LifeState.TAKING_OFF
        return vehicle if vehicle is LifeState.LANDING and not self.uncontrolled else None

    @property
    def has_goal(self) -> bool:
        """Whether the robot climbs after its take-off, returns or lands."""
        return self._descent is not Descent.NONE or self.life.climbs

    @property
    def unpowered(self) -> bool:
        """Whether the vehicle is not even told to keep its place, so that people may carry it."""
        return self.vehicle.state is None and self.life.motors == "disarmed"

    def boot(self, tick: int) -> None:
        """Take a tick in which the robot has never had a position."""
        self._facts.vehicle = self.vehicle.state
        self._step(tick)

    def attend(self, context: TickContext, unfit: Hold | None, cut_off: Hold | None, unheard: Hold | None) -> None:
        """Advance the life cycle.

        Parameters
        ----------
        context
            The tick.
        unfit
            A start check that fails.
        cut_off
            Why what it knows of the others does not allow it to move.
        unheard
            That the others have not all acknowledged it.
        """
        facts, mandate, tick, vehicle = self._facts, self._mandate, context.tick, self.vehicle.state
        self.stops = self.orders.halts(tick)
        self.halted = _HALTED if self.stops else None if mandate.halt_yields else mandate.halted
        self._cut_off = self._cut_off + 1 if cut_off is not None or mandate.uncertain else 0
        facts.vehicle, facts.located, facts.unfit, facts.halted = vehicle, True, unfit, self.halted is not None
        if unfit is None:
            self.orders.note_checked()
            self._pad = self._pad or (context.neighbours.here.x, context.neighbours.here.y)
        if vehicle is None:
            self._watch_direct(context, unfit is None)
        elif vehicle in ON_GROUND:
            self._watch_ground(context, cut_off or unheard)
        else:
            self._watch_flight(context)
        if self.life.state is LifeState.TAKING_OFF:
            self._climbing += vehicle is None or vehicle is LifeState.IN_SWARM
            facts.climbed = (
                context.neighbours.here.z >= self._level(self._cruise) - _NEAR or self._climbing > _CLIMB_S * self._rate
            )
        else:
            facts.climbed, self._climbing = False, 0
        self._step(tick)
        if self.life.descent is not Descent.NONE or self._descent is not Descent.NONE:
            self._land(context, cut_off is not None)

    def _step(self, tick: int) -> None:
        life, mandate, vehicle = self.life, self._mandate, self.vehicle.state
        life.step(tick, self._facts)
        mandate.motors = life.motors
        mandate.descends = life.descent is not Descent.NONE and (
            vehicle is not None or mandate.descent is not Descent.NONE or self._arming.sinks
        )
        if vehicle is None:
            return
        if life.active:
            self.orders.note_flight()
        if life.state in (LifeState.PILOT, LifeState.FAILSAFE):
            self.uncontrolled = True
        elif life.released:
            self.uncontrolled = self.uncontrolled or (vehicle is LifeState.IN_SWARM and self._phase != _DOWN)
        elif vehicle is LifeState.IN_SWARM or life.motors == "armed":
            self.uncontrolled = False

    def _watch_direct(self, context: TickContext, started: bool) -> None:
        """Gather the facts of a vehicle without a driver."""
        facts, disarmed, low = self._facts, self._mandate.disarmed, self._geofence.band[0]
        if started and (disarmed is not None or self._arming.stage != "armed"):
            self._arming.look("" if disarmed is None else disarmed.text, context.reference, context.odometry, low)
        facts.resting, facts.low = self._arming.stage, self._flies and context.neighbours.here.z < low
        if self.life.descent is not Descent.HOME:
            facts.released = not self._flies or context.neighbours.here.z < self.ground + _NEAR

    def _watch_ground(self, context: TickContext, unsafe: Hold | None) -> None:
        """Find out whether the drone may take off from where it stands."""
        facts, reserve, charge = self._facts, self._config.battery_reserve, context.charge
        if self.life.active and self.vehicle.state is LifeState.BOOTING:  # the driver has restarted in flight
            self._watch_flight(context)
            return
        facts.forced, facts.low, facts.released = Descent.NONE, False, False
        self._endurance.reset()
        if self.life.motors == "armed":
            lowest = min(context.neighbours.here.z, context.neighbours.here.w, self._config.vehicle.height)
            self._pad, self.ground = (context.neighbours.here.x, context.neighbours.here.y), lowest
        else:
            self._parked = context.tick
        if context.tick % self._rate == 0 or facts.blocked is not self._no_clearance:
            self._no_clearance = self._clearance(context)
        facts.blocked = unsafe or self._no_clearance
        if facts.unfit is None and reserve is not None and charge is not None and charge < reserve + TAKEOFF_MARGIN:
            words = f"battery at {100 * charge:.0f} %, must be {100 * (reserve + TAKEOFF_MARGIN):.0f} % for a take-off"
            facts.unfit = Hold(Reason.LOW_BATTERY, f"{words}: change it")

    def _clearance(self, context: TickContext) -> Hold | None:
        neighbours = context.neighbours
        for robot in neighbours.placed:
            lack = neighbours.contact[robot] - neighbours.gap(robot).distance
            if lack > NOISE:
                name = self._config.roster[robot].name
                words = f"too close to {name} for a take-off: must be {neighbours.apart[robot]:.1f} m from it"
                return Hold(Reason.NO_CLEARANCE, words, name)
        if not self._site.is_open((context.neighbours.here.x, context.neighbours.here.y)):
            return Hold(Reason.NO_CLEARANCE, "too close to an obstacle or to the fence for a take-off: move it")
        return None

    def _watch_flight(self, context: TickContext) -> None:
        """Find out whether the battery or the radio ends the flight."""
        facts, config, charge, tick = self._facts, self._config, context.charge, context.tick
        if tick % self._rate == 0 and charge is not None and config.battery_reserve is not None:
            way = 0.0 if self._pad is None else self._site.way_to(context.reference, self._pad)
            self._endurance.update(tick * config.period, charge, way, context.neighbours.here.z)
        facts.forced = Descent.HOME if self._endurance.must_return else Descent.NONE
        drained = charge is not None and config.battery_reserve is not None and charge <= config.battery_reserve
        misplaced = facts.unfit is not None and facts.unfit.reason is Reason.MISPLACED
        if self._cut_off >= config.land_after or misplaced or (drained and self.halted is not None):
            facts.forced = Descent.HERE

    def _land(self, context: TickContext, cut_off: bool) -> None:
        """Plan the landing, and go through its phases."""
        life, facts, site, vehicle, here = (
            self.life,
            self._facts,
            self._site,
            self.vehicle.state,
            context.neighbours.here,
        )
        if vehicle is None and life.descent is Descent.HERE:  # it comes to rest in the band: `BehaviourArbiter`
            self.insists = self._flies and self._cut_off >= LANDING_PATIENCE_S * self._rate
            self._plan(Descent.NONE, context)
            return
        if life.descent is Descent.NONE or life.state in (LifeState.PILOT, LifeState.LANDED, *ON_GROUND):
            if self._flies or life.descent is Descent.NONE:
                self._plan(Descent.NONE, context)
            return
        if life.released:
            if vehicle is LifeState.LANDING and not self.uncontrolled:
                self._parked = context.tick
            return
        if life.state is LifeState.FAILSAFE:
            self._phase = _APPROACH
        if life.descent is not self._descent and self._phase == _APPROACH:
            self._plan(life.descent, context)
        if context.tick % self._rate == 0:
            self._review(context, cut_off)
        if math.hypot(here.x - site.spot[0], here.y - site.spot[1]) > _NEAR + (_NEAR if self._phase else 0.0):
            self._phase = _APPROACH
        elif life.state is not LifeState.FAILSAFE and self.halted is None:
            self._go_down(context)
        self.insists = self.insists and cut_off and self._phase == _APPROACH
        facts.arrived = self._phase != _APPROACH or self._nearby
        facts.released = facts.released or self._phase == _DOWN

    def _plan(self, descent: Descent, context: TickContext) -> None:
        here, facts, mandate = context.neighbours.here, self._facts, self._mandate
        self._descent, self._phase, self._nearby, self._resting = descent, _APPROACH, False, 0
        facts.arrived = False
        if descent is Descent.NONE:
            self.cause = None
            if self.life.descent is not Descent.HERE or self.vehicle.state is not None:
                facts.released = self.insists = False
            return
        goes_home = descent is Descent.HOME and self._pad is not None
        x, y = self._pad if goes_home and self._pad is not None else (here.x, here.y)
        self._site.aim(x, y)
        self._site.review(context.neighbours, context.reference, False)
        self._altitude, facts.released = max(here.z, self._cruise) if goes_home else here.z, False
        what = "returns home" if goes_home else "lands"
        if mandate.disarmed is not None or (mandate.descent >= descent and not mandate.rearmed):
            self.cause = Hold(Reason.ORDERED_DOWN, f"{what}, as ordered")
        elif self._cut_off >= self._config.land_after:
            self.cause = Hold(Reason.NO_QUORUM, f"{what}: cut off from the swarm")
        else:
            self.cause = facts.unfit or Hold(Reason.LOW_BATTERY, f"{what}: low battery")

    def _review(self, context: TickContext, cut_off: bool) -> None:
        """Keep the spot free, and give up step by step what makes no progress."""
        site, here, facts = self._site, context.neighbours.here, self._facts
        returns = self._descent is Descent.HOME and not facts.arrived
        can_wait = facts.forced is Descent.NONE and returns and (cut_off or self.life.state is LifeState.FAILSAFE)
        if can_wait or (self.halted is not None and facts.forced is not Descent.HERE):
            return
        site.review(context.neighbours, context.reference, self._phase != _APPROACH)
        if returns:
            if self._flies and site.stalled >= RETURN_PATIENCE_S // (2 if self._endurance.must_return else 1):
                self._nearby = True
                site.aim(here.x, here.y)
        elif site.stalled >= SIDESTEP_S and self.vehicle.state is not None:
            is_clear = site.below(context.neighbours) is None and site.is_open((here.x, here.y))
            self.insists = self.insists or not is_clear
            facts.released = site.stalled >= (LANDING_PATIENCE_S if is_clear else LAST_RESORT_S)

    def _go_down(self, context: TickContext) -> None:
        """Go on to the next phase of a landing where the present one is complete."""
        here, odometry, model = context.neighbours.here, context.odometry, self._config.vehicle
        if not self._flies:
            self._phase = _DOWN
        elif self._phase == _APPROACH:
            self._phase = _SINK
        elif self.vehicle.state is None:
            low = odometry is not None and odometry.position[2] < self.ground + model.localisation[1] + 2.0 * NOISE
            self._resting = self._resting + 1 if low and here.z <= self.ground else 0
            self._phase = _DOWN if self._resting >= self._rate else self._phase
        elif self._phase == _SINK:
            if (
                max(here.z, here.w) <= self._level(self.top) + _NEAR
                and math.hypot(here.x - here.u, here.y - here.v) < 0.1
            ):
                self._phase = _RESERVE if model.trails else _DOWN
        elif here.z <= self.ground:
            self._phase = _DOWN

    def _level(self, altitude: float) -> float:
        """Return the altitude nearest to the given one at which the reference may be, m."""
        (low, high), room = self._geofence.band, self._config.vehicle.headroom
        return float(min(max(altitude, low + room), high - room))

    def hold(self, neighbours: Neighbours) -> Hold | None:
        """Return why the life cycle keeps a robot where it is, or None."""
        life, vehicle = self.life, self.vehicle.state
        if vehicle is None:
            if self._arming.reason_to_hold is not None:
                disarmed = self._mandate.disarmed
                return disarmed or Hold(Reason.TRACKING_ERROR, self._arming.reason_to_hold)
            return self.halted or life.hold or (_AT_HOME if self._phase == _DOWN and not self._flies else None)
        if self.halted is not None or life.released:
            return self.halted or _RELEASED
        if self._parked is not None:
            # others that lose contact with a drone on the ground count on its staying there
            if not neighbours.has_majority(self._parked + self._config.max_age):
                return _UNCONFIRMED
            self._parked = None
        return None

    def goal(self, context: TickContext) -> Array:
        """Return where the climb or the landing leads, (3,) m."""
        here = context.neighbours.here
        if self._descent is Descent.NONE:
            return np.array([here.x, here.y, self._level(self._cruise)])
        x, y = self._site.spot
        if self._phase == _APPROACH:
            return np.array([x, y, self._level(self._altitude)])
        if self.passes_floor:  # beyond the ground, since a goal is approached ever more slowly
            return np.array([x, y, self.ground - 2.0 * NOISE - self._config.vehicle.localisation[1]])
        return np.array([x, y, self._level(self.top)])

    @property
    def is_vertical(self) -> bool:
        """Whether the goal is straight above or below."""
        return self._descent is Descent.NONE or self._phase != _APPROACH
