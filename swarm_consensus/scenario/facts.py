"""World-file sections for the replicated log, jobs, leases, squads, docks and batteries."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario.basics import NotNegative, Number, Point, Positive, Share, Strict


class When(Strict, frozen=True):
    """A condition that each robot evaluates on its own estimate of a quantity."""

    quantity: str
    above: Number  # in the quantity's unit
    quiet_s: Positive  # minimum time between two triggers


class Job(Strict, frozen=True):
    """A task that one robot executes each time it is due."""

    name: str
    every_s: Annotated[int, Meta(ge=1, le=1_000_000)] | None = None  # due at each multiple of this period
    schedule: str | None = None  # or a crontab expression; a simulation starts at midnight UTC
    when: When | None = None  # or while a condition holds
    missed: Literal["each", "latest"] = "each"  # run all missed occurrences in order, or only the newest
    expires_s: Annotated[int, Meta(ge=1, le=10_000_000)] | None = None  # drop an occurrence this late


class Permits(Strict, frozen=True):
    """Leases on docks, granted by the replicated log, first come first served."""

    per: Literal["dock", "swarm"] = "dock"  # one queue per dock, or one for all docks
    count: Annotated[int, Meta(ge=1, le=64)] | None = None  # leases per queue; None: one per slot
    lease_s: Positive = 12.0  # a lease expires after this time without a renewal
    renew_s: Positive = 1.0  # between renewals
    delay_s: Positive = 1.5  # longest usual time until a renewal is known to be committed
    tours: dict[str, list[str]] = {}  # by robot: docks in order; it keeps each until it has the next


class Claims(Strict, frozen=True):
    """Leases that each dock grants on its own over the radio, without a log."""

    lease_s: Positive = 12.0  # a lease expires after this time without a renewal
    renew_s: Positive = 1.0  # between renewals, and between requests of a waiting robot
    delay_s: Positive = 0.3  # an unanswered request is repeated after this time
    clock_drift: Annotated[float, Meta(ge=0, le=0.4)] = 0.01  # bound on the rate error of any clock


class Agreement(Strict, frozen=True):
    """The replicated log (Raft) and its state machines; see docs/agreement.md."""

    voters: list[str] | None = None  # 1 to 7 robots, by name or group; None: the first five, three or one
    election_s: Positive = 1.5  # election timeout
    heartbeat_s: Positive = 0.4  # heartbeat interval
    delay_s: NotNegative = 0.3  # usual one-way latency of the mesh
    clock_drift: Annotated[float, Meta(ge=0, le=0.4)] = 0.01  # bound on the rate error of any clock
    message_bytes: Annotated[int, Meta(ge=64, le=1000)] = 480  # of entries in one message
    # mesh budget per robot; None: 8000, or 16000 if messages are signed
    budget_bytes_s: Annotated[int, Meta(ge=500, le=1_000_000)] | None = None
    report_s: Positive | None = None  # each robot appends a report at this interval; None: never
    jobs: list[Job] = []
    replace_s: Positive | None = None  # a voter that is silent for this long is replaced; None: never
    permits: Permits | None = None  # for docks
    locks: list[str] = []  # named locks, offered as services by each robot's node


class Squads(Strict, frozen=True):
    """Divides the swarm into groups with one log each, which synchronise at barriers."""

    size: Annotated[int, Meta(ge=4, le=64)] = 10  # approximate number of robots per squad
    barrier_s: Annotated[float, Meta(ge=1, le=3600)] = 30.0  # between two barriers
    wait_s: Positive | None = None  # a squad that is this late counts as absent; None: barrier_s / 3


class Battery(Strict, frozen=True):
    """The battery of every robot. A robot with an empty battery stays off."""

    capacity_j: Positive
    idle_w: NotNegative = 2.0  # drawn while the robot is on
    motion_j_m: NotNegative = 5.0  # drawn in addition per metre travelled
    charge_w: Positive = 50.0  # maximum charging power
    start: dict[str, Share] = {}  # initial state of charge by robot or group; default 1


class Dock(Strict, frozen=True):
    """A charging dock. A robot is on it if its centre is within ``reach_m``."""

    name: str
    position_m: Point  # [x, y] of its centre
    reach_m: Positive = 1.0
    places: Annotated[int, Meta(ge=1, le=8)] = 1  # number of slots
    power_w: Positive = 40.0  # per slot
