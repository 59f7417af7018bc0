"""The tracking controller: the velocity command that keeps a vehicle at its setpoint."""

from __future__ import annotations

import math
from typing import Final, TypeAlias

import numpy as np
from mypy_extensions import mypyc_attr

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.messages import Odometry, VelocityCommand
from swarm_consensus.safety.vehicle import CALM, LEASH, RESERVE, VehicleModel
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.utilities.arrays import Array, Vector, spatial

Turn: TypeAlias = tuple[float, float, float, float]
_STILL: Final = 0.01  # m/s, speed below which the direction of a velocity is not worth a turn
_LEAST: Final = 0.001  # m/s, the same for a setpoint that has to wait for the turn
_WAITS: Final = 0.5  # share of the bound by which such a setpoint is beside the vehicle
# Share of the bound up to which a lateral error stays at rest. Localisers correct their estimate in turns, so a vehicle
# that turned for every error would keep causing new ones.
_TOLERATED: Final = 0.9
_PURSUIT: Final = 2.0  # least distance over which a lateral error is corrected, in tracking error bounds
_ASIDE: Final = 0.25  # lateral speed of the setpoint, as a share of the tracking error bound times the heading gain
_ASIDE_SENSING: Final = 0.5  # the same with a scanner, whose paths bend more often; it stays below `LEASH`
_BRISK: Final = 2.0  # factor on the heading gain of a vehicle with a scanner that has no inertia, for the same reason
_CALM: Final[float] = CALM
_SWING: Final = 0.7  # share of the yaw rate with which the stopping point is expected to swing
_COAST_S: Final = 0.16  # s; the built-in multirotor stops 0.16 m after its setpoint from 1 m/s, in PyBullet and MuJoCo
_AGILITY: Final = 5.0  # m/s^2, its acceleration in any direction
_OVERSHOOT: Final = 0.85  # share of the tracking error bound that a predicted overshoot may take


class DifferentialDrive:
    """The tracking controller of a differential drive whose setpoint is at its axle.

    The vehicle is a unicycle: it moves along its heading, in either direction, and turns on the spot. Its setpoint may
    move sideways only as fast as the vehicle can turn after it. Beyond that the setpoint is slowed down, which keeps
    every constraint, while the vehicle turns towards the filtered velocity.

    Vectors are in the heading frame: forward, and to the left.
    """

    def __init__(self, model: VehicleModel) -> None:
        self._gain: float = model.gain
        self._fastest_gain: float = _BRISK * model.gain if model.scanners and not model.trails else model.gain
        self._aside: float = _ASIDE_SENSING if model.scanners else _ASIDE
        self._yaw_rate: float = model.yaw_rate
        self._lag: float = model.lag
        self._braking: float = model.braking
        self._rolls_on: bool = model.stopping(model.speed) > model.reach
        self._yaw_braking: float = model.braking / model.radius  # rad/s^2, if the rim brakes as the vehicle does

    def _heading_gain(self, delay: float) -> float:
        """Return the gain of the heading error, 1/s, for a command that lasts for `delay`, s."""
        return min(self._fastest_gain, max(self._gain, _CALM / max(delay, 1e-3)))

    def admitted(
        self, gap: float, velocity: float, bound: float, period: float, reverses: bool = False, driving: float = 0.0
    ) -> float:
        """Return the share of the setpoint's velocity that the vehicle can turn after.

        `gap`, m, from the stopping point to the setpoint, and `velocity`, m/s, are lateral components. `bound` is the
        tracking error bound, m. A step towards the vehicle is not limited. A vehicle that `reverses` turns round to
        face its setpoint, which steers it away at first, so that setpoint stays within the leash beside it.
        The stopping point of one that is `driving` forwards, m/s, swings sideways as it turns, which allows more.
        """
        closing = max(-gap if velocity > 0.0 else gap, 0.0)
        swing = _SWING * self._yaw_rate * (self._lag + 0.5 * driving / self._braking) * driving
        most = max(self._aside * bound * self._heading_gain(period), swing) + closing / period
        if reverses:
            beside = gap if velocity > 0.0 else -gap
            most = min(most, max(_LEASH * bound - beside, 0.0) / period)
        return most / abs(velocity) if abs(velocity) > most else 1.0

    def reversing_speed(self, bound: float) -> float:
        """Return the speed, m/s, at which the vehicle may reverse under a tracking error `bound`, m.

        At a speed v and the yaw rate w, the first half of its turn takes it v / 2w aside. `admitted` stops it at the
        leash, but one with a long stopping distance would roll on in an arc, which its stopping point does not predict.
        """
        return 2.0 * _LEASH * bound * self._yaw_rate if self._rolls_on else math.inf

    def turn(
        self,
        gap: tuple[float, float],
        velocity: tuple[float, float],
        bound: float,
        gain: float,
        ahead: float,
        driving: float = 0.0,
    ) -> float:
        """Return the yaw rate, rad/s, for the filtered `velocity`, m/s, before it is slowed down.

        `gap` leads from the stopping point to the setpoint, m. `bound` is the tracking error bound, m, and `gain` that
        of the position error, 1/s. `ahead` is the time for which the vehicle may keep the command, s; its heading error
        does not grow meanwhile.

        The stopping point of a vehicle that is `driving` forwards, m/s, swings with its heading, which closes the gap
        too. A turn that ignored this would be too large by up to a factor of three, and the vehicle would weave.
        """
        forward, left = velocity
        speed = math.sqrt(forward * forward + left * left)
        if speed >= _STILL or (abs(left) >= _LEAST and gap[1] * left > _WAITS * bound * abs(left)):
            pursuit = min(gain, speed / (_PURSUIT * bound))  # 1/s
            stopping = (self._lag + 0.5 * driving / self._braking) * driving  # m
            angle = math.atan2(left + pursuit * gap[1], forward + pursuit * stopping)
        elif abs(gap[1]) > _TOLERATED * bound:  # face the setpoint with the nearer end
            angle = math.atan2(gap[1] if gap[0] >= 0.0 else -gap[1], abs(gap[0]))
        else:
            return 0.0
        size = abs(angle)
        rate = min(min(self._heading_gain(ahead), 2.0 / max(ahead, 1e-3)) * size, self._yaw_rate)
        if rate * rate > self._yaw_braking * size:  # half of the braking suffices to stop at the heading
            rate = math.sqrt(self._yaw_braking * size)
        return math.copysign(rate, angle)


"""A quaternion x, y, z, w."""
_RESERVE: Final[float] = RESERVE
_LEASH: Final[float] = LEASH
EASE: Final = 0.7  # share of the braking deceleration with which a preferred velocity may change
APPROACH: Final = 0.7 * EASE  # and with which it slows down for a goal; the rest is left for steering


class Traits:
    """The values of a `VehicleModel` as plain attributes, for compiled code."""

    def __init__(self, model: VehicleModel) -> None:
        self.flies: bool = model.dims == 3
        self.trails: bool = model.trails
        self.lookahead: float = model.offset
        self.drive = DifferentialDrive(model) if model.on_axle else None
        self.lag: float = model.lag
        self.braking: float = model.braking
        self.gain: float = model.gain
        self.yaw_rate: float = model.yaw_rate
        self.tracking: float = model.tracking
        self.silence: float = model.silence
        self.wheel_speed: float = model.wheel_speed
        self._wheeled = model if model.track else None

    def wheel_load(self, forward: float, yaw_rate: float) -> float:
        """Return `VehicleModel.wheel_load`."""
        return 0.0 if self._wheeled is None else self._wheeled.wheel_load(forward, yaw_rate)

    def within_wheel_limit(self, command: VelocityCommand) -> VelocityCommand:
        """Slow a command down along its arc until neither wheel is too fast."""
        if self._wheeled is None:
            return command
        load = self.wheel_load(spatial(command.linear)[0], command.yaw_rate)
        return command if load <= 1.0 else VelocityCommand(command.linear / load, command.yaw_rate / load)


@mypyc_attr(free_list_len=1)
class VehiclePose:
    """A vehicle's odometry as plain numbers, converted once per tick."""

    def __init__(self, odometry: Odometry) -> None:
        self.odometry = odometry
        self.position = spatial(odometry.position)
        self.turn = _quaternion(odometry.orientation)
        self.heading = _heading(self.turn)  # rad, counter-clockwise from east
        self.velocity = _turned(self.turn, spatial(odometry.velocity))  # m/s, world frame

    @property
    def is_known(self) -> bool:
        """Whether position and orientation are finite."""
        x, y, z = self.position
        a, b, c, d = self.turn
        total = x + y + z + a + b + c + d
        return total - total == 0.0


class Coasting:
    """Predicts how far a multirotor flies on after its setpoint has stopped, if its model declares no inertia.

    Its tracking error bound covers that overshoot, but not a setpoint that moves the other way meanwhile. So in a sharp
    turn at speed the setpoint waits while the vehicle brakes. The prediction uses the past commands, since the twist of
    such a vehicle is not checked.
    """

    def __init__(self, traits: Traits, period: float) -> None:
        self._applies: bool = traits.flies and not traits.trails
        self._bound: float = _OVERSHOOT * traits.tracking  # m
        self._period = period
        self._velocity: Vector = (0.0, 0.0, 0.0)  # m/s, predicted for the vehicle

    def update(self, command: VelocityCommand, heading: float) -> None:
        """Take this tick's command, and the vehicle's heading, rad."""
        if self._applies:
            forward, left, up = spatial(command.linear)
            east = forward * math.cos(heading) - left * math.sin(heading)
            north = forward * math.sin(heading) + left * math.cos(heading)
            u, v, w = self._velocity
            x, y, z = shortened(east - u, north - v, up - w, _AGILITY * self._period)
            self._velocity = (u + x, v + y, w + z)

    def admitted(self, setpoint: Vector, position: Vector, velocity: Vector) -> float:
        """Return the share of the setpoint's `velocity`, m/s, that keeps it near where the vehicle would stop."""
        if not self._applies:
            return 1.0
        u, v, w = self._velocity
        x = setpoint[0] - position[0] - _COAST_S * u
        y = setpoint[1] - position[1] - _COAST_S * v
        z = setpoint[2] - position[2] - _COAST_S * w
        return _admitted((x, y, z), velocity, self._period, self._bound)


def eased(traits: Traits, asked: Vector, before: Vector, period: float) -> Vector:
    """Limit the change from the velocity `before` to `asked`, m/s, to what the body can follow.

    A setpoint can turn and stop instantly, and does so when a constraint requires it. An accelerating body then
    overshoots, so preferred velocities alone do not ask for it. With an acceleration a at a speed v, a multirotor
    overshoots by up to a v lag / braking. It gains speed only so fast that this fits into its tracking error bound.
    """
    if not traits.trails:
        return asked
    x, y, z = asked[0] - before[0], asked[1] - before[1], asked[2] - before[2]
    most, change = EASE * traits.braking * period, math.sqrt(x * x + y * y + z * z)
    share = most / change if change > most else 1.0
    u, v, w = before
    x, y, z = u + share * x, v + share * y, w + share * z
    if traits.flies and traits.lag > 0.0:
        speed2 = x * x + y * y + z * z
        most2 = u * u + v * v + w * w + 2.0 * period * traits.tracking * traits.braking / traits.lag
        if speed2 > most2:
            share = math.sqrt(most2 / speed2)
            return share * x, share * y, share * z
    return x, y, z


def heading_of(orientation: Array) -> float:
    """Return the yaw of a quaternion (x, y, z, w), rad, counter-clockwise from east."""
    return _heading(_quaternion(orientation))


def _heading(turn: Turn) -> float:
    x, y, z, w = turn
    return math.atan2(2.0 * (w * z + x * y), 1.0 - 2.0 * (y * y + z * z))


def followed_point(model: VehicleModel, position: Array, heading: float) -> Array:
    """Return the point of a vehicle that tracks the setpoint, (3,) m.

    This is its centre, except for a rover without inertia. That has a look-ahead point, which unlike the axle can move
    in any direction at once.
    """
    return np.array(_followed(Traits(model), spatial(position), heading)) if model.offset else position


def _followed(traits: Traits, position: Vector, heading: float) -> Vector:
    x, y, z = position
    ahead = traits.lookahead
    return x + ahead * math.cos(heading), y + ahead * math.sin(heading), z


def rest_point(model: VehicleModel, odometry: Odometry) -> Array:
    """Return where the tracked point would come to rest after a stop command, (3,) m.

    Unlike the body, this point responds to commands without inertia.
    """
    return np.array(rest_point_of(Traits(model), VehiclePose(odometry)))


def rest_point_of(traits: Traits, pose: VehiclePose) -> Vector:
    """Return `rest_point` for a converted pose."""
    x, y, z = _followed(traits, pose.position, pose.heading) if traits.lookahead else pose.position
    if not traits.trails:
        return x, y, z
    u, v, w = _followed_velocity(traits, pose)
    ahead = traits.lag + 0.5 * math.sqrt(u * u + v * v + w * w) / traits.braking
    return x + ahead * u, y + ahead * v, z + ahead * w


def followed_velocity(traits: Traits, pose: VehiclePose) -> Array:
    """Return the velocity of the tracked point, (3,) m/s, world frame."""
    return np.array(_followed_velocity(traits, pose))


def _followed_velocity(traits: Traits, pose: VehiclePose) -> Vector:
    u, v, w = pose.velocity
    if traits.lookahead:
        turn = traits.lookahead * spatial(pose.odometry.angular_velocity)[2]
        u, v = u - turn * math.sin(pose.heading), v + turn * math.cos(pose.heading)
    return u, v, w if traits.flies else 0.0


def in_world(orientation: Array, vector: Array) -> Array:
    """Rotate a vector from the body frame into the world frame, (3,)."""
    return np.array(_turned(_quaternion(orientation), spatial(vector)))


def in_body(pose: VehiclePose, vector: Vector) -> Array:
    """Rotate a vector from the world frame into the body frame, (3,)."""
    x, y, z, w = pose.turn
    return np.array(_turned((-x, -y, -z, w), vector))


def _turned(turn: Turn, vector: Vector) -> Vector:
    x, y, z, w = turn
    a, b, c = vector
    p, q, r = 2.0 * (y * c - z * b), 2.0 * (z * a - x * c), 2.0 * (x * b - y * a)
    return a + w * p + y * r - z * q, b + w * q + z * p - x * r, c + w * r + x * q - y * p


def _quaternion(orientation: Array) -> Turn:
    numbers: list[float] = orientation.tolist()
    return numbers[0], numbers[1], numbers[2], numbers[3]


def admit(gap: Array, velocity: Array, period: float, tracking: float) -> float:
    """Return the share of a setpoint's step that keeps it within the tracking error bound of the vehicle.

    This is the largest s in [0, 1] with ``|g + s v T| <= max(tracking, |g|)``, so a vehicle that falls behind (wheel
    slip, a gust) holds its setpoint back. Every constraint that holds for v also holds for s v, since no bound is
    negative.

    g is `gap`, from the tracked point to the setpoint, (d,) m; v is `velocity`, (d,) m/s; T is `period`, s.
    """
    return _admitted(spatial(gap), spatial(velocity), period, tracking)


def _admitted(gap: Vector, velocity: Vector, period: float, tracking: float) -> float:
    x, y, z = gap
    u, v, w = velocity[0] * period, velocity[1] * period, velocity[2] * period
    away, length2 = x * u + y * v + z * w, u * u + v * v + w * w
    slack = max(tracking * tracking - (x * x + y * y + z * z), 0.0)
    if length2 + 2.0 * away <= slack or length2 == 0.0:
        return 1.0
    share = (-away + math.sqrt(away * away + length2 * slack)) / length2
    return min(max(share, 0.0), 1.0)  # the squares of tiny steps underflow


def follow(
    model: VehicleModel, heading: float, gap: Array, velocity: Array, speed: float, ahead: float = 0.0
) -> VelocityCommand:
    """Return the command u = v + k g, in the heading frame, that keeps the tracked point at the moving setpoint.

    The gain k is at most 1 / (T + q). If the node dies, a vehicle that keeps its last command for that long therefore
    does not overshoot where the setpoint would have been.

    For a look-ahead point, u becomes v = u.e and w = u.e' / l, with e its heading and e' the normal to the left (Novel,
    Campion, Bastin, "Control of nonholonomic wheeled mobile robots by state feedback linearization", 1995). Both are
    scaled down together if one exceeds its limit. A vehicle that is `on_axle` takes w from `DifferentialDrive`.

    Parameters
    ----------
    heading
        Yaw of the vehicle, rad.
    gap, velocity
        g, from the tracked point to the setpoint, (3,) m, and v, the setpoint's velocity, (3,) m/s, world frame.
    speed
        Speed limit, m/s.
    ahead
        T + q, the time for which the vehicle may keep this command, s.
    """
    return tracking_command(Traits(model), heading, spatial(gap), spatial(velocity), 1.0, model.tracking, speed, ahead)


def tracking_command(
    traits: Traits,
    heading: float,
    gap: Vector,
    velocity: Vector,
    share: float,
    bound: float,
    speed: float,
    ahead: float,
) -> VelocityCommand:
    """Return `follow` for a setpoint that moves at a `share` of the velocity, under a tracking error `bound`, m."""
    gain = min(traits.gain, 1.0 / max(ahead, 1e-3))
    u, v, w = velocity
    ux, uy, uz = share * u + gain * gap[0], share * v + gain * gap[1], share * w + gain * gap[2]
    cosine, sine = math.cos(heading), math.sin(heading)
    forward, left = cosine * ux + sine * uy, -sine * ux + cosine * uy
    most = _RESERVE * speed
    if traits.flies:
        scale = min(1.0, most / max(math.sqrt(ux * ux + uy * uy + uz * uz), 1e-9))
        return VelocityCommand(np.array((forward * scale, left * scale, uz * scale)), 0.0)
    if traits.drive is not None:
        error = cosine * gap[0] + sine * gap[1], cosine * gap[1] - sine * gap[0]
        forward, wanted = min(max(forward, -most), most), (cosine * u + sine * v, cosine * v - sine * u)
        turn = traits.drive.turn(error, wanted, bound, gain, ahead, max(forward, 0.0))
        return traits.within_wheel_limit(VelocityCommand(np.array((forward, 0.0, 0.0)), turn))
    turn = left / traits.lookahead
    scale = min(1.0, most / max(abs(forward), 1e-9), traits.yaw_rate / max(abs(turn), 1e-9))
    return traits.within_wheel_limit(VelocityCommand(np.array((forward * scale, 0.0, 0.0)), turn * scale))


def reached_share(traits: Traits, pose: VehiclePose, velocity: Vector) -> float:
    """Return the share of a `velocity`, m/s, that a vehicle with inertia already has in that direction; else 0."""
    if not traits.trails:
        return 0.0
    (x, y, z), (u, v, w) = _followed_velocity(traits, pose), velocity
    return min(max((x * u + y * v + z * w) / max(u * u + v * v + w * w, 1e-18), 0.0), 1.0)


def admitted_share(
    traits: Traits,
    setpoint: Vector,
    rest_point: Vector,
    velocity: Vector,
    heading: float,
    period: float,
    margin: WallMargin | None,
    reached: float = 0.0,
) -> float:
    """Return the share of the setpoint's `velocity`, m/s, that the vehicle can follow in this tick.

    `rest_point` is where the tracked point would stop, m. A `margin` lowers the limits of speed and tracking error.
    `reached` is from `reached_share`. That much of the step adds nothing to the lead, since the vehicle advances too.
    """
    x, y, z = setpoint[0] - rest_point[0], setpoint[1] - rest_point[1], setpoint[2] - rest_point[2]
    bound = traits.tracking if margin is None else margin.bound
    leash, z = _LEASH * bound, z if traits.flies else 0.0
    share = _admitted((x, y, z), velocity, period, leash)
    if share < 1.0 and reached > 0.0:
        share = max(share, min(reached + _spare((x, y, z), velocity, leash) / period, 1.0))
    return min(share, speed_share(traits, (x, y, z), velocity, heading, period, margin, reached))


def _spare(gap: Vector, velocity: Vector, leash: float) -> float:
    """Return the largest t, s, with ``|gap + t velocity| <= leash``. It is negative if the setpoint leads by more."""
    (x, y, z), (u, v, w) = gap, velocity
    away, speed2 = x * u + y * v + z * w, u * u + v * v + w * w
    root2 = away * away + speed2 * (leash * leash - (x * x + y * y + z * z))
    return (math.sqrt(root2) - away) / speed2 if root2 >= 0.0 else -math.inf


def speed_share(
    traits: Traits,
    gap: Vector,
    velocity: Vector,
    heading: float,
    period: float,
    margin: WallMargin | None,
    reached: float = 0.0,
) -> float:
    """Return the share of a `velocity`, m/s, that the vehicle's drive and the nearest wall allow. `gap` is in m."""
    (x, y, _), (u, v, w), share = gap, velocity, 1.0
    if traits.drive is not None:
        bound = traits.tracking if margin is None else margin.bound
        cosine, sine = math.cos(heading), math.sin(heading)
        forward, left = cosine * u + sine * v, cosine * v - sine * u
        share = traits.drive.admitted(
            cosine * y - sine * x, left, bound, period, forward < 0.0, reached * max(forward, 0.0)
        )
        if forward < 0.0:
            share = min(share, traits.drive.reversing_speed(bound) / max(math.sqrt(u * u + v * v), 1e-9))
    if traits.wheel_speed < math.inf:
        share = min(share, traits.wheel_speed / max(math.sqrt(u * u + v * v), 1e-9))
    if margin is not None:
        share = min(share, margin.speed / max(math.sqrt(u * u + v * v + w * w), 1e-9))
    return share


def lead(
    traits: Traits, setpoint: Vector, rest_point: Vector, velocity: Vector, heading: float, speed: float, period: float
) -> tuple[float, VelocityCommand]:
    """Return `admitted_share` and the `tracking_command` for it, away from walls. `speed` is the speed limit, m/s."""
    share = admitted_share(traits, setpoint, rest_point, velocity, heading, period, None)
    gap, ahead = (
        (setpoint[0] - rest_point[0], setpoint[1] - rest_point[1], setpoint[2] - rest_point[2]),
        period + traits.silence,
    )
    return share, tracking_command(traits, heading, gap, velocity, share, traits.tracking, speed, ahead)
