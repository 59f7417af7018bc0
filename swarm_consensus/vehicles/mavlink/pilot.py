"""Flies one vehicle for its robot's node: messages and time in, requests and words out; no clock, no socket.

======================  =============================================================================================
stage                   what happens
======================  =============================================================================================
``ground``              disarmed; waits for all that a flight needs, and for the robot's node to say ``armed``
``arming``              asks for the autopilot's mode, then for its motors
``rising``              straight up to where the scenario has the robot's start
``flying``              velocities of the robot's node go to the autopilot, each once, as they come
``landing``             the robot's node said ``disarmed``
``away``                the autopilot or its pilot flies: hands off, until our mode is back
======================  =============================================================================================

After a flight that ended without an order, an operator has to disarm and arm the robot before it takes off again.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any, Literal

from swarm_consensus.robot.state import VelocityCommand
from swarm_consensus.robot.states import LifeState, VehicleState
from swarm_consensus.robot.vehicle import VehicleModel
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, heading
from swarm_consensus.vehicles.mavlink.parameters import Stated
from swarm_consensus.vehicles.mavlink.place import Seen, VehiclePlace
from swarm_consensus.vehicles.mavlink.requests import FlightOrder, Fly, Request, Stay
from swarm_consensus.vehicles.mavlink.telemetry import IN_AIR, MULTIROTORS, ON_GROUND, MotionReport, Telemetry
from swarm_consensus.vehicles.mavlink.tuning import Tuning
from swarm_consensus.vehicles.motor_orders import FRESH_S, MotorOrders

AGAIN_S = 1.0  # between two requests for one thing
RECENT_S = 6.0  # an alarm explains a mode into which the autopilot went within that time
NEAR = 0.3  # m, from the end of the way up
STEP_S = 1.0  # s, of its speed: so far ahead is the place that an autopilot without a command for it rises to
LOWEST = 0.3  # m, least way up
INTERVAL, SET_MODE, ARM, TAKE_OFF = 511, 176, 400, 22  # MAV_CMD
RATES = {0: 5, 1: 2, 31: 30, 32: 30, 49: 1, 242: 1, 245: 5}  # Hz, by number of the message
LANDED = {1: "on the ground", 2: "in the air", 3: "takes off", 4: "lands"}
TOLD = {"HEARTBEAT", "LOCAL_POSITION_NED", "ATTITUDE_QUATERNION", "EXTENDED_SYS_STATE", "SYS_STATUS"}

Stage = Literal["ground", "arming", "rising", "flying", "landing", "away"]


@dataclass(frozen=True, slots=True)
class FlightTask:
    """What a pilot is told at its start."""

    model: VehicleModel
    speed: float  # m/s, the robot's limit
    altitude: float  # m above the ground, where its flight begins
    origin: GeoPlace | None = None  # of the world's frame
    level: bool = True  # see `VehiclePlace`
    configure: bool = False  # set parameters that are wrong


@dataclass(frozen=True, slots=True)
class FlightReport:
    """How it stands; `why` is empty exactly when the autopilot obeys the robot's node."""

    why: str
    armed: bool
    mode: str
    landed: str
    autopilot: str
    wrong: tuple[str, ...]  # parameters that break a promise
    vehicle: VehicleState


class Pilot:
    """Flies one vehicle.

    Parameters
    ----------
    task
        What the world file says of it.
    """

    def __init__(self, task: FlightTask) -> None:
        self.heard = Telemetry()
        self.stage: Stage = "ground"
        self.others: tuple[int, ...] = ()  # systems of further vehicles on the link, if nobody said which one is ours
        self._task = task
        self._where = VehiclePlace(task.origin, task.model.height, task.level)
        self._tuning: Tuning | None = None
        self._restarts = 0
        self._orders = MotorOrders()
        self._was_ours = False  # while it arms or lands: the autopilot took the mode that it was told
        self._left = False  # while it rises: it left the ground
        self._mode, self._since = "", -math.inf  # the autopilot's mode, and since when
        self._spot: Stay | None = None  # where it stood last
        self._why = "waits for the autopilot"
        self._due: dict[str, float] = {}
        self._stages: dict[Stage, Callable[[float, Autopilot], list[Request]]] = {
            "ground": self._ground,
            "arming": self._arming,
            "rising": self._rising,
            "flying": self._flying,
            "landing": self._landing,
            "away": self._away,
        }

    def take_message(self, message: Any, now: float) -> None:
        """Take in a message of pymavlink that the vehicle sent, at a time, s."""
        self.heard.update(message, now)
        if message.get_type() == "PARAM_VALUE" and self._tuning is not None:
            self._tuning.take_parameter(message.param_id, message.param_value, message.param_type)
        if self.heard.mode != self._mode:
            self._mode, self._since = self.heard.mode, now

    def told(self, order: str, now: float) -> None:
        """Take in what the robot's node says of its motors: ``armed``, ``disarming``, ``disarmed``, or nothing."""
        self._orders.hear(order, now)

    def steer(self, command: VelocityCommand, now: float, age: float = 0.0) -> list[Request]:
        """Pass a velocity of the robot's node on; not if it is old, s, or the autopilot is not ours."""
        forward, left, up = command.linear.tolist()
        if age > FRESH_S or not math.isfinite(forward + left + up + command.yaw_rate):
            return []
        self._orders.commanded = now
        motion = self.heard.motion
        if motion is None or not self._obeys(now):
            return []
        course = heading(motion.attitude)
        cosine, sine = math.cos(course), math.sin(course)
        return [Fly(cosine * forward + sine * left, sine * forward - cosine * left, -up, -command.yaw_rate)]

    def see(self) -> Seen | None:
        """Return the vehicle's odometry, in the world's frame; None while it is not known."""
        autopilot = self.heard.autopilot
        return None if autopilot is None or self.heard.unsure() else self._where.see(self.heard, autopilot)

    def report(self, now: float) -> FlightReport:
        """Return how it stands."""
        heard = self.heard
        return FlightReport(
            why="" if self._obeys(now) else self._why or "waits",
            armed=heard.armed,
            mode=heard.mode,
            landed=LANDED.get(heard.landed, "unknown"),
            autopilot="" if heard.autopilot is None else heard.autopilot.name,
            wrong=tuple(map(str, self._tuning.faults)) if self._tuning is not None and self._tuning.settled else (),
            vehicle=VehicleState(self._state(now)),
        )

    def _state(self, now: float) -> LifeState:
        if self.heard.silent(now):
            return LifeState.FAILSAFE if self.heard.airborne else LifeState.BOOTING
        if self.stage == "ground":
            blocked = self._wanting(now) not in ("", *self._orders.missing(now))
            return LifeState.PREFLIGHT if blocked else LifeState.READY
        return {
            "arming": LifeState.READY,
            "rising": LifeState.TAKING_OFF,
            "flying": LifeState.IN_SWARM if self._obeys(now) else LifeState.PILOT,
            "landing": LifeState.LANDING,
            "away": LifeState.PILOT,
        }[self.stage]

    def tick(self, now: float) -> list[Request]:
        """Do what is due; to be called some twenty times a second."""
        heard, autopilot = self.heard, self.heard.autopilot
        if heard.heard == -math.inf:
            return []
        if heard.silent(now):
            self._why = "autopilot silent"
            return self._rates(now, autopilot)
        if autopilot is None or heard.kind not in MULTIROTORS:
            self._why = "this is no multirotor with ArduPilot or PX4, and this driver flies no other vehicle"
            return []
        if self._tuning is None or heard.restarts > self._restarts:
            self._restarts = heard.restarts
            self._tuning = Tuning(autopilot, Stated(self._task.speed, self._task.model), self._task.configure)
        self._where.look(heard, now)
        requests = self._rates(now, autopilot) + self._tuning.tick(now, write=not heard.armed)
        for _ in self._stages:  # a stage that it enters has its say at once
            before = self.stage
            requests += self._stages[before](now, autopilot)
            if self.stage == before:
                break
        return requests

    def _obeys(self, now: float) -> bool:
        heard = self.heard
        return self.stage == "flying" and heard.ours and heard.airborne and not heard.silent(now)

    def _ground(self, now: float, _: Autopilot) -> list[Request]:
        """Wait."""
        if self.heard.armed:
            self.stage = "away"
            return []
        self._stand()
        self._why = self._wanting(now)
        if not self._why:
            self.stage, self._was_ours = "arming", False
        return []

    def _arming(self, now: float, autopilot: Autopilot) -> list[Request]:
        """Ask for our mode, then for the motors."""
        heard = self.heard
        if heard.armed:
            self.stage, self._left = "rising" if heard.ours else "away", False
            return []
        self._stand()
        if self._wanting(now):
            self.stage = "ground"
            return []
        refusal, when = heard.refusal
        self._why = f"arming is refused: {refusal}" if now - when < RECENT_S else "arms"
        requests: list[Request] = [self._spot] if autopilot.streamed and self._spot is not None else []
        if heard.ours:
            self._was_ours = True
            return requests + self._again("arm", now, FlightOrder(ARM, (1.0,)))
        if self._was_ours:  # its pilot wants another one
            self.stage, self._orders.spent = "ground", True
            return []
        return requests + self._choose(autopilot.ours, now, autopilot)

    def _rising(self, now: float, autopilot: Autopilot) -> list[Request]:
        """Go straight up."""
        heard = self.heard
        self._why = "takes off"
        self._left = self._left or heard.landed != ON_GROUND
        if not heard.armed:  # the autopilot gives up motors that were not used, and may start them again
            self.stage, self._orders.spent = "ground", self._left
            return []
        if not heard.ours:
            self.stage = "away"
            return []
        if self._orders.word == "disarmed":
            self.stage, self._was_ours = "landing", False
            return []
        return self._draw_up() if autopilot.streamed else self._send_up(now)

    def _send_up(self, now: float) -> list[Request]:
        """Let the autopilot take off by itself: a velocity would end that."""
        heard, motion = self.heard, self.heard.motion
        if heard.landed == IN_AIR:
            self.stage = "flying"
        if heard.landed != ON_GROUND or motion is None:
            return []
        above = 0.0 if heard.home is None else heard.home - motion.position[2]
        height = above + self._where.rise(heard, self._task.altitude)
        return self._again("take off", now, FlightOrder(TAKE_OFF, (0.0,) * 6 + (height,)))

    def _draw_up(self) -> list[Request]:
        """Tell an autopilot to be a bit higher than it is, until it is high enough."""
        motion = self.heard.motion
        if motion is None:
            return []
        rise = self._where.rise(self.heard, self._task.altitude)
        if self.heard.landed == IN_AIR and rise < NEAR:
            self.stage = "flying"
        down = motion.position[2] - min(rise, STEP_S * self._task.speed)
        return [replace(self._spot or _here(motion), down=down)]

    def _flying(self, _: float, __: Autopilot) -> list[Request]:
        """Leave the word to the robot's node, see `steer`."""
        heard = self.heard
        self._why = ""
        if not heard.ours or not heard.airborne:
            self.stage = "away"
        elif self._orders.word == "disarmed":
            self.stage, self._was_ours = "landing", False
        return []

    def _landing(self, now: float, autopilot: Autopilot) -> list[Request]:
        """Land, since the robot's node says so."""
        heard = self.heard
        self._why = "lands, as ordered"
        if not heard.armed:
            self.stage = "ground"
            return []
        if heard.landed == ON_GROUND:
            return self._again("disarm", now, FlightOrder(ARM, (0.0,)))
        if heard.mode in autopilot.landing:
            self._was_ours = True
            return []
        if self._was_ours or not heard.ours:
            self.stage = "away"
            return []
        return self._choose(autopilot.landing[0], now, autopilot)

    def _away(self, now: float, autopilot: Autopilot) -> list[Request]:
        """Keep the hands off."""
        heard = self.heard
        if not heard.armed:
            self.stage, self._orders.spent = "ground", self._orders.word == "armed"
            return []
        if heard.ours and heard.landed == IN_AIR and self.see() is not None:
            self.stage = "flying"
            return []
        alarm, when = heard.alarm
        itself = alarm if self._since - RECENT_S < when < self._since + RECENT_S else ""
        if heard.mode in autopilot.returning:
            self._why = f"returns to launch{': ' if itself else ''}{itself}"
        elif heard.mode in autopilot.landing:
            self._why = f"lands by itself: {itself}" if itself else "lands, as its pilot or a ground station chose"
        elif heard.landed == ON_GROUND:
            self._why = f"on the ground, armed by hand in {heard.mode}"
        elif heard.ours:
            self._why = self._where.missing or "takes off"
        elif itself:
            self._why = f"flies by itself in {heard.mode}: {itself}"
        else:
            self._why = f"flown by its pilot in {heard.mode}"
        ready = self._orders.word == "armed" and now - self._orders.commanded < FRESH_S and heard.motion is not None
        if not autopilot.streamed or not ready or heard.motion is None:
            return []
        return [_here(heard.motion)]  # without it the pilot could not give our mode back

    def _wanting(self, now: float) -> str:
        """Say what is missing before it may take off, or ''."""
        return next(self._wants(now), "")

    def _wants(self, now: float) -> Iterator[str]:
        heard, task = self.heard, self._task
        if self.others:
            systems = ", ".join(map(str, self.others))
            yield f"several vehicles are on this link (systems {systems}): choose one with the parameter system"
        if self._tuning is not None and self._tuning.wrong():
            yield self._tuning.wrong()
        if heard.unsure():
            yield f"waits for the estimator: {heard.unsure()}"
        if self._where.missing:
            yield self._where.missing
        if not self._where.rise(heard, task.altitude) >= LOWEST:  # nor is a nan
            yield (
                f"its start is {task.altitude:g} m up, must be {LOWEST:g} m or more above where it stands: "
                "raise the third number of its position_m in the world file"
            )
        yield from self._orders.missing(now)

    def _stand(self) -> None:
        if self.heard.motion is not None:
            self._spot = _here(self.heard.motion)

    def _choose(self, mode: str, now: float, autopilot: Autopilot) -> list[Request]:
        return self._again("mode", now, FlightOrder(SET_MODE, (1.0, *map(float, autopilot.choice(mode)))))

    def _again(self, what: str, now: float, *requests: Request, every: float = AGAIN_S) -> list[Request]:
        """Return the requests if it is long enough since they were made last."""
        if now < self._due.get(what, -math.inf):
            return []
        self._due[what] = now + every
        return list(requests)

    def _rates(self, now: float, autopilot: Autopilot | None) -> list[Request]:
        """Ask for the messages that we need, often until they come: a restart or another station may change them."""
        rates = RATES if autopilot is None else RATES | {autopilot.estimator: 2}
        orders = [FlightOrder(INTERVAL, (float(number), 1e6 / rate)) for number, rate in rates.items()]
        complete = self.heard.names >= TOLD and not self.heard.silent(now)
        return self._again("rates", now, *orders, every=10.0 if complete else AGAIN_S)


def _here(motion: MotionReport) -> Stay:
    return Stay(*motion.position, heading(motion.attitude))
