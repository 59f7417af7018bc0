"""The world-file section ``agreement``: the replicated log with its jobs, leases and locks."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import CLOCK_DRIFT, MESH_DELAY_S, NotNegative, Number, Positive, Strict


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

    uncompared = "tours"


class Agreement(Strict, frozen=True):
    """The replicated log (Raft) and its state machines; see docs/specification/agreement.md."""

    voters: list[str] | None = None  # 1 to 7 robots, by name or group; None: the first five, three or one
    election_s: Positive = 1.5  # election timeout
    heartbeat_s: Positive = 0.4  # heartbeat interval
    delay_s: NotNegative = MESH_DELAY_S  # usual one-way latency of the mesh
    clock_drift: Annotated[float, Meta(ge=0, le=0.4)] = CLOCK_DRIFT  # bound on the rate error of any clock
    message_bytes: Annotated[int, Meta(ge=64, le=1000)] = 480  # of entries in one message
    # mesh budget per robot; None: 8000, or 16000 if messages are signed
    budget_bytes_s: Annotated[int, Meta(ge=500, le=1_000_000)] | None = None
    report_s: Positive | None = None  # each robot appends a report at this interval; None: never
    jobs: list[Job] = []
    replace_s: Positive | None = None  # a voter that is silent for this long is replaced; None: never
    permits: Permits | None = None  # for docks
    locks: list[str] = []  # named locks, offered as services by each robot's node

    uncompared = "budget_bytes_s report_s"
