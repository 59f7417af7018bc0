"""The state machine that flies one Crazyflie: telemetry, orders and time in, requests and a report out.

==============  ========================================================================  ==========================
stage           what the driver does                                                      also reported as
==============  ========================================================================  ==========================
``READY``       waits on the ground until all checks pass and the order is ``armed``      BOOTING, PREFLIGHT, ARMED
``TAKING_OFF``  arms, and lets the firmware climb to the take-off altitude                ARMED, FAILSAFE
``IN_SWARM``    forwards each velocity of the robot's node; hovers if none arrives        FAILSAFE
``LANDING``     stops and descends: on the order ``disarmed``, or as a failsafe           FAILSAFE
``PILOT``       sends nothing until a flight that somebody else started has ended         FAILSAFE
==============  ========================================================================  ==========================

A Crazyflie follows its last velocity for 0.5 s. It then levels out, and its motors stop 2 s after that velocity, so the
driver always sends setpoints in flight. After a flight that ended without an order, an operator must disarm and arm the
robot before it takes off again.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from swarm_consensus.robot.following import heading_of
from swarm_consensus.robot.state import VelocityCommand
from swarm_consensus.robot.states import LifeState, VehicleState
from swarm_consensus.robot.vehicle import VehicleModel
from swarm_consensus.vehicles.crazyflie.reports import LOW, CrazyflieMotion, CrazyflieState, Supervisor
from swarm_consensus.vehicles.crazyflie.requests import (
    Ascend,
    CrazyflieRequest,
    HandBack,
    HeedVelocities,
    Land,
    SetMotors,
    WorldVelocity,
)
from swarm_consensus.vehicles.motor_orders import FRESH_S, MotorOrders

OBEYS_S = 0.5  # for which it goes on as told last
HOVER_S = OBEYS_S - 0.1  # without a velocity, after which it is told to stand
PATIENCE_S = 10.0  # so long it hovers when nobody commands it, before it lands
LIFT_OFF_S = 10.0  # timeout from the first take-off request to the status that says it flies
UNSEEN_S = 0.5  # since its last odometry, after which it can't be flown
MUTE_S = 3.0  # since its last status, which comes once a second unless crazyflies.yaml says otherwise
REST_S = 1.0  # for which it is told to stand before it lands
AGAIN_S = 0.2  # between two requests for one thing: ten of them fit into the time after which it locks its motors
ANEW_S = 1.0  # likewise of what has time
SINK = 0.3  # m/s
SLACK_S = 2.0  # more than it should take to sink
SETTLED_S = 5.0  # after it should have landed: it says for 2 s that it flies, and that once a second
PEAK = 35.0 / 16.0  # greatest speed by mean speed, of the polynomials along which it takes off and lands
NEAR = 0.15  # m, from the end of the way up
CALM = 0.2  # m/s, at most there: a robot begins where its body would come to rest
LOWEST = 0.3  # m, least way up
TOUCH = 0.1  # m, above where it stood: there its motors may stop, whatever of the requests to land is lost
STANDS, SINKS = WorldVelocity(0.0, 0.0, 0.0), WorldVelocity(0.0, 0.0, -SINK)
ORDERED = "lands, as ordered"
DAMAGE = {
    Supervisor.DECK_FAULT: "a deck reports a hardware fault: check the decks, then switch the Crazyflie off and on",
    Supervisor.LOCKED: "it has locked its motors: switch it off and on",
    Supervisor.CRASHED: "it says that it crashed: look at its propellers, then switch it off and on",
    Supervisor.TUMBLED: "it lies on its side or back: put it on its feet",
}


@dataclass(frozen=True, slots=True)
class CrazyflieTask:
    """What a pilot is told at its start."""

    model: VehicleModel
    speed: float  # m/s, the robot's limit
    altitude: float  # m, world frame, at which the take-off ends and the robot's node takes over


@dataclass(frozen=True, slots=True)
class CrazyflieReport:
    """How it stands; `why` is empty exactly when the Crazyflie obeys the robot's node."""

    why: str
    stage: LifeState  # of the driver's state machine; `vehicle` refines it
    armed: bool
    vehicle: VehicleState
    wrong: tuple[str, ...] = ()


class CrazyfliePilot:
    """Flies one Crazyflie.

    Parameters
    ----------
    task
        What the world file says of it.
    """

    def __init__(self, task: CrazyflieTask) -> None:
        self.stage = LifeState.READY
        self._task = task
        self._orders = MotorOrders()
        self._state: CrazyflieState | None = None
        self._motion: CrazyflieMotion | None = None
        self._heard = self._seen = -math.inf  # when its last status and odometry came
        self._heeds = False  # whether it flies by the controller that obeys velocities
        self._moved = -math.inf  # when it was given its last velocity of the robot's node
        self._floor = 0.0  # m, its height when it stood last
        self._began = -math.inf  # of the stage
        self._left = math.inf  # while it rises: since when it says that it flies
        self._down = self._touched = math.inf  # while it lands: when it should be down, and since when it is
        self._reason = ""  # why it lands
        self._failure = ""  # why the last take-off failed, if it did
        self._due = -math.inf  # of the next request of its kind
        self._why = ""
        self._stages: dict[LifeState, Callable[[float, CrazyflieState], list[CrazyflieRequest]]] = {
            LifeState.READY: self._ground,
            LifeState.TAKING_OFF: self._rising,
            LifeState.IN_SWARM: self._flying,
            LifeState.LANDING: self._landing,
            LifeState.PILOT: self._away,
        }

    def take_state(self, state: CrazyflieState, now: float) -> None:
        """Take in how it is, at a time, s."""
        self._state, self._heard = state, now

    def take_motion(self, motion: CrazyflieMotion, now: float) -> None:
        """Take in where it is."""
        self._motion, self._seen = motion, now

    def take_controller(self) -> None:
        """Take in that it flies by the controller that obeys velocities."""
        self._heeds = True

    def told(self, order: str, now: float) -> None:
        """Take in what the robot's node says of its motors."""
        self._orders.hear(order, now)

    def steer(self, command: VelocityCommand, now: float, age: float = 0.0) -> list[CrazyflieRequest]:
        """Pass a velocity of the robot's node on; not if it is old, s, or the Crazyflie does not obey just then.

        Its heading stays: Crazyswarm2's two servers take a yaw rate with opposite signs, and a multirotor of the swarm
        never turns.
        """
        forward, left, up = command.linear.tolist()
        if age > FRESH_S or not math.isfinite(forward + left + up):
            return []
        self._orders.commanded = now
        if self._motion is None or self.stage is not LifeState.IN_SWARM or any(self._silence(now)):
            return []
        self._moved = now
        heading = heading_of(self._motion.orientation)
        cosine, sine = math.cos(heading), math.sin(heading)
        return [WorldVelocity(cosine * forward - sine * left, sine * forward + cosine * left, up)]

    def report(self, now: float) -> CrazyflieReport:
        """Return how it stands."""
        armed = self._state is not None and bool(self._state.info & Supervisor.ARMED)
        why = "" if self._obeys(now) else self._why or "waits"
        return CrazyflieReport(why, self.stage, armed, VehicleState(self._life_state(now)))

    def tick(self, now: float) -> list[CrazyflieRequest]:
        """Do what is due; to be called some twenty times a second."""
        if self._state is None:
            self._why = next(self._silence(now))
            return []
        requests: list[CrazyflieRequest] = []
        for _ in self._stages:  # a stage that it enters has its say at once
            before = self.stage
            requests += self._stages[before](now, self._state)
            if self.stage == before:
                break
        return requests

    def leave(self) -> list[list[CrazyflieRequest]]:
        """Return what to ask of it, each a tenth of a second after the one before, when nobody will fly it any more.

        It lands by itself then. It is to know that before it is left to itself: with nothing to do it would fall.
        """
        if self.stage not in (LifeState.TAKING_OFF, LifeState.IN_SWARM, LifeState.LANDING):
            return []
        land: CrazyflieRequest = Land(self._floor, self._lasts(self._above))
        return [[land]] * 2 + [[land, HandBack()]] * 6

    def _life_state(self, now: float) -> LifeState:
        """Return the state to report to the robot's node."""
        if self._state is None or self.stage is LifeState.READY:
            return self._ground_state(now)
        if self.stage is LifeState.PILOT:
            in_control = now - self._heard <= MUTE_S
        elif self.stage is LifeState.IN_SWARM:
            in_control = self._obeys(now)
        else:
            in_control = not any(self._silence(now)) and (self.stage is LifeState.TAKING_OFF or self._reason == ORDERED)
        if not in_control:
            return LifeState.FAILSAFE
        spins_up = self.stage is LifeState.TAKING_OFF and not self._state.info & Supervisor.CAN_FLY
        return LifeState.ARMED if spins_up else self.stage

    def _ground_state(self, now: float) -> LifeState:
        """Return the state on the ground. It ignores the order, because the robot's node waits for READY to arm."""
        if self._state is None or now - self._heard > MUTE_S:
            return LifeState.BOOTING
        if _idles(self._state):
            return LifeState.ARMED
        return LifeState.PREFLIGHT if any(self._failed_checks(now, self._state)) else LifeState.READY

    def _obeys(self, now: float) -> bool:
        return self.stage is LifeState.IN_SWARM and not any(self._silence(now)) and now - self._moved <= HOVER_S

    def _enter(self, stage: LifeState, now: float) -> list[CrazyflieRequest]:
        self.stage, self._began, self._due = stage, now, -math.inf
        return []

    def _stop(self, now: float) -> list[CrazyflieRequest]:
        """It stands, or fell: the order by which it flew counts no more."""
        self._orders.spent, self._heeds = self._orders.word == "armed", False
        return self._enter(LifeState.READY, now)

    def _land(self, reason: str, now: float) -> list[CrazyflieRequest]:
        self._reason, self._touched = reason, math.inf
        self._down = now + REST_S + max(self._above, 0.0) / SINK + SLACK_S
        return self._enter(LifeState.LANDING, now)

    def _ground(self, now: float, state: CrazyflieState) -> list[CrazyflieRequest]:
        """Wait."""
        if state.info & Supervisor.FLYING:
            return self._enter(LifeState.PILOT, now)
        if self._motion is not None:
            self._floor = float(self._motion.position[2])
        if any(self._silence(now)):  # it may have been switched off
            self._heeds = False
        failed = next(self._failed_checks(now, state), "")
        self._why, self._left = failed or next(self._orders.missing(now), ""), math.inf
        if not self._why:
            self._failure = ""
            return self._enter(LifeState.TAKING_OFF, now)
        if self._failure and not failed:
            self._why = f"{self._failure}; {self._why}"
        if _idles(state) and self._orders.word == "disarmed":
            return self._again(now, SetMotors(False))
        return [] if self._heeds else self._again(now, HeedVelocities(), every=ANEW_S)

    def _rising(self, now: float, state: CrazyflieState) -> list[CrazyflieRequest]:
        """Let it take off by itself; asked again while it does so, it does not listen."""
        self._why = next(self._silence(now), "takes off")
        flies, way = bool(state.info & Supervisor.FLYING), self._task.altitude - self._floor
        if _damage(state) or (self._left < now and not flies):
            return self._stop(now)
        self._left = min(self._left, now) if flies else math.inf
        reason = self._must_land(state)
        if not reason and not flies and now - self._began > LIFT_OFF_S:
            cause = "it ignores the take-off request" if state.info & Supervisor.CAN_FLY else "it does not arm"
            reason = self._failure = f"take-off timed out after {LIFT_OFF_S:g} s: {next(self._silence(now), cause)}"
        if now - self._left > self._lasts(way) + PATIENCE_S:
            reason = reason or f"lands by itself: {next(self._silence(now), 'it did not reach the take-off altitude')}"
        if reason:
            return self._land(reason, now)
        silent = any(self._silence(now))
        if flies and not silent and abs(way - self._above) < NEAR and self._speed < CALM:
            self._moved = now  # from here on it is the robot's turn
            return self._enter(LifeState.IN_SWARM, now)
        return [] if silent or self._above > NEAR else self._lift_off(now, state, way)

    def _lift_off(self, now: float, state: CrazyflieState, way: float) -> list[CrazyflieRequest]:
        if self._orders.word != "armed":
            return []
        if not state.info & Supervisor.CAN_FLY:
            return [] if state.info & Supervisor.ARMS_ITSELF else self._again(now, SetMotors(True))
        return self._again(now, HandBack(), Ascend(self._task.altitude, self._lasts(way)))

    def _flying(self, now: float, state: CrazyflieState) -> list[CrazyflieRequest]:
        """Leave the word to the robot's node, see `steer`; where that is silent, let it hover."""
        if _damage(state) or not state.info & Supervisor.FLYING:
            return self._stop(now)
        if self._must_land(state):
            return self._land(self._must_land(state), now)
        alone = now - self._moved
        if alone <= HOVER_S:
            self._why = next(self._silence(now), "")
            return []
        missing = next(self._silence(now), "no velocity comes from the robot's node")
        if alone > PATIENCE_S:
            return self._land(f"lands by itself: {missing}", now)
        self._why = f"hovers: {missing}"
        return [STANDS]

    def _landing(self, now: float, state: CrazyflieState) -> list[CrazyflieRequest]:
        """Let it come to rest and sink, then cut its motors; asked again while it does that, it does not listen."""
        self._why = self._reason
        late = self._heard < self._began + FRESH_S  # its status is older than what it was told last
        if _damage(state) or not (late or state.info & Supervisor.FLYING):
            self._stop(now)
            return [] if state.info & Supervisor.ARMS_ITSELF else [SetMotors(False)]
        if self._touched == math.inf and self._above > TOUCH and now < self._down:
            return [STANDS if now - self._began < REST_S else SINKS]
        self._touched = min(self._touched, now)
        lasts = self._lasts(self._above)
        if now > self._touched + lasts + SETTLED_S:
            return self._land(self._reason, now)
        if now > self._touched + lasts:  # asked to land now, it would start its motors again
            return self._again(now, HandBack())
        # In this order: left to itself without anything to do, it cuts its motors wherever it is.
        return self._again(now, Land(self._floor, lasts), HandBack())

    def _away(self, now: float, state: CrazyflieState) -> list[CrazyflieRequest]:
        """Keep the hands off."""
        self._why = "it flies, and this driver did not start it: land it, as by Crazyswarm2's service land"
        return [] if state.info & Supervisor.FLYING else self._stop(now)

    def _must_land(self, state: CrazyflieState) -> str:
        """Say why it may fly no longer, or ''."""
        if self._orders.word == "disarmed":
            return ORDERED
        return "lands by itself: its battery is low" if state.power in LOW else ""

    @property
    def _above(self) -> float:
        """Its height above where it stood last, m, as far as it was told."""
        return 0.0 if self._motion is None else float(self._motion.position[2]) - self._floor

    @property
    def _speed(self) -> float:
        """How fast it is, m/s."""
        return 0.0 if self._motion is None else math.hypot(*self._motion.velocity.tolist())

    def _lasts(self, way: float) -> float:
        """Return how long it takes by itself for a way up or down, m, within the speed limit, s."""
        return max(PEAK * abs(way) / self._task.speed, 1.0)

    def _again(self, now: float, *requests: CrazyflieRequest, every: float = AGAIN_S) -> list[CrazyflieRequest]:
        """Return the requests if it is long enough since they were made last."""
        if now < self._due:
            return []
        self._due = now + every
        return list(requests)

    def _silence(self, now: float) -> Iterator[str]:
        """Say what it does not tell."""
        if now - self._heard > MUTE_S:
            yield "no status comes from Crazyswarm2"
        if now - self._seen > UNSEEN_S:
            yield "no odometry comes from Crazyswarm2: crazyflies.yaml needs odom among the default_topics"

    def _failed_checks(self, now: float, state: CrazyflieState) -> Iterator[str]:
        """Yield what prevents a take-off, apart from the order."""
        yield from self._silence(now)
        if _damage(state):
            yield _damage(state)
        if state.power in LOW:
            yield "its battery is low"
        armable = state.info & Supervisor.CAN_ARM and not state.info & Supervisor.ARMS_ITSELF
        if not (armable or state.info & Supervisor.CAN_FLY):
            yield "its firmware reports that it cannot fly: put it on level ground, then switch it off and on"
        if not self._heeds:
            yield "waits for Crazyswarm2 to set its stabilizer.controller to 1: no other one obeys velocities"
        if not self._task.altitude - self._floor >= LOWEST:
            yield (
                f"its take-off altitude is {self._task.altitude:g} m, must be {LOWEST:g} m or more above where it"
                " stands: raise its position_m and the lower end of altitude_m in the world file"
            )


def _idles(state: CrazyflieState) -> bool:
    """Return whether it was armed by a request, so that its motors may turn at idle speed."""
    return bool(state.info & Supervisor.ARMED and not state.info & Supervisor.ARMS_ITSELF)


def _damage(state: CrazyflieState) -> str:
    """Say why it can't fly, or ''."""
    return next((words for bit, words in DAMAGE.items() if state.info & bit), "")
