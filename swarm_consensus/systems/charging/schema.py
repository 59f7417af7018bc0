"""The world-file sections ``docks`` and ``claims``."""

from typing import Annotated

from msgspec import Meta

from swarm_consensus.scenario import CLOCK_DRIFT, Point, Positive, Strict


class Claims(Strict, frozen=True):
    """Leases that each dock grants on its own over the radio, without a log."""

    lease_s: Positive = 12.0  # a lease expires after this time without a renewal, by the dock's clock
    renew_s: Positive = 1.0  # interval between renewals, and between requests of a waiting robot
    delay_s: Positive = 0.3  # an unanswered request is repeated after this time
    clock_drift: Annotated[float, Meta(ge=0, le=0.4)] = CLOCK_DRIFT  # bound on the rate error of any clock


class Dock(Strict, frozen=True):
    """A charging dock. A robot is on it if its centre is within ``reach_m``."""

    name: str  # an identifier
    position_m: Point = []  # unless `place` is given: its centre [x, y], in free space
    reach_m: Positive = 1.0  # its radius, which must be large enough for its places
    places: Annotated[int, Meta(ge=1, le=8)] = 1  # number of robots that it can charge at once
    power_w: Positive = 40.0  # charging power per robot, above battery.idle_w
    place: str = ""  # the name of an entry of `places`, at whose pose one robot charges

    uncompared = "power_w"
