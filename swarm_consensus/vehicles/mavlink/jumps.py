"""Jumps of an autopilot's position estimate and of its GNSS receiver.

A reset of the estimate after a GNSS gap corrects the drift of dead reckoning, so the odometry follows it. Any other
reset may go to a false fix, so the odometry continues without it. The bound allows for the opposite in both cases.
Horizontal vectors are complex: north + east * 1j.
"""

from __future__ import annotations

import math

from swarm_consensus.utilities.arrays import Vector

MIN_RESET = 0.3  # m; smaller steps are ordinary corrections by the estimator
MIN_GLITCH = 1.0  # m; smaller steps are the receiver's noise
MAX_ACCELERATION = 10.0  # m/s^2, assumed maximum between two samples
MAX_SAMPLE_GAP_S = 1.0  # maximum gap between samples; across a longer one, a jump is indistinguishable from motion
LATENCY_S = 0.3  # maximum age of a fix, relative to the estimate
HORIZONTAL_95 = 1.62  # radius that holds 95 % of the positions, over the RMS horizontal error of a receiver
RECOVERY_S = 6.0  # after a gap or a step, until the estimator has settled; PX4 waits for 5 s of good fixes
DRIFT, MAX_DRIFT = 0.2, 1.0  # m/s^2, usual and largest acceleration error of dead reckoning
PROBATION_S = 20.0  # for which the fix after a gap is doubted

Sample = tuple[float, Vector, Vector]  # time on the autopilot's clock, s, position, m, and velocity, m/s


class Jumps:
    """Sums the steps that the velocity does not explain. ArduPilot reports no resets, and PX4 only their number."""

    def __init__(self) -> None:
        self._glitches = 0j  # m, the sum of the receiver's steps; a glitch may outlast a flight
        self._accuracy = 0.0  # m, of the last fix
        self.fix: Sample | None = None  # the last one, once the motors have run
        self.clear()

    def clear(self) -> None:
        """Begin a new flight, in which the autopilot's estimate is used unchanged."""
        self.offset: Vector = (0.0, 0.0, 0.0)  # m, north, east, down: the sum of all resets
        self.corrected = 0j  # m, the part of it that corrected dead reckoning
        self.corrected_at = self.stepped_at = -math.inf  # the second: the receiver's last step
        self._doubt, self._doubt_ends = 0.0, -math.inf  # m, about the last correction, and s
        self._gap = (-math.inf, -math.inf)  # start and end of the last dead reckoning
        self._estimate: Sample | None = None

    def blind(self, now: float) -> None:
        """Note that the estimator has no GNSS at a time, s."""
        self._gap = (self._gap[0] if self.recovers(now) else now, now)

    def recovers(self, now: float) -> bool:
        """Return whether the estimate may still contain the drift of a GNSS gap at a time, s."""
        return now - self._gap[1] < RECOVERY_S

    def take_estimate(self, sample: Sample, now: float) -> None:
        """Process an estimate that arrived at a time, s."""
        last, self._estimate = self._estimate, sample
        step, down = _step(last, sample, MIN_RESET)
        self.offset = (self.offset[0] + step.real, self.offset[1] + step.imag, self.offset[2] + down)
        drift = 0.5 * (self._gap[1] - self._gap[0]) ** 2 if self.recovers(now) else 0.0  # m per m/s^2
        if 0.0 < abs(step) <= MAX_DRIFT * drift:
            self._doubt = max(self._doubt_at(now), DRIFT * drift) + abs(step)
            self._doubt_ends = max(self._doubt_ends, now + PROBATION_S)
            self.corrected, self.corrected_at = self.corrected + step, now

    def take_fix(self, sample: Sample, accuracy: float, now: float) -> None:
        """Process a fix with its RMS error, m. A step within that error, as when RTK converges, is no glitch."""
        last, self.fix = self.fix, sample
        least = max(MIN_GLITCH, HORIZONTAL_95 * max(accuracy, self._accuracy)) + LATENCY_S * math.hypot(*sample[2])
        step, self._accuracy = _step(last, sample, least)[0], accuracy
        if step:
            self._glitches, self.stepped_at = self._glitches + step, now
            if now < self._doubt_ends:  # the doubted fix may have been false
                self._doubt_ends = math.inf

    def error(self, now: float) -> float:
        """Return the horizontal error that the jumps may have left in the odometry at a time, m.

        The receiver was right either after its steps or before them. An estimator may also follow a step gradually.
        """
        ignored = complex(*self.offset[:2]) - self.corrected
        return max(abs(ignored), abs(self._glitches - ignored)) + self._doubt_at(now)

    def _doubt_at(self, now: float) -> float:
        return self._doubt if now < self._doubt_ends else 0.0


def _step(last: Sample | None, new: Sample, least: float) -> tuple[complex, float]:
    """Return the horizontal and the vertical jump between two samples, m; each is 0 unless it exceeds `least`."""
    if last is None or not 0.0 <= (period := new[0] - last[0]) <= MAX_SAMPLE_GAP_S:
        return 0j, 0.0
    north, east, down = (new[1][i] - last[1][i] - 0.5 * period * (new[2][i] + last[2][i]) for i in range(3))
    least += 0.25 * MAX_ACCELERATION * period * period  # the error of the trapezoidal rule
    return complex(north, east) if math.hypot(north, east) > least else 0j, down if abs(down) > least else 0.0
