"""The world-file section ``agreement``: the replicated log with its jobs, leases and locks."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import CLOCK_DRIFT, MESH_DELAY_S, NotNegative, Number, Positive, Strict


class When(Strict, frozen=True):
    """A condition that each robot evaluates on its own estimate of a quantity."""

    quantity: str  # name of a scalar quantity
    above: Number  # threshold, in the quantity's unit
    quiet_s: Positive  # minimum time between two occurrences


class Job(Strict, frozen=True):
    """A task that one robot executes each time it is due."""

    name: str  # an identifier
    every_s: Annotated[int, Meta(ge=1, le=1_000_000)] | None = None  # due at each multiple of this period
    schedule: str | None = None  # due by this cron expression; needs the extra `jobs`
    when: When | None = None  # due while this condition holds
    missed: Literal["each", "latest"] | None = None  # which missed occurrences run after an outage; default: latest
    expires_s: Annotated[int, Meta(ge=1, le=10_000_000)] | None = None  # skip occurrences that are later than this


class Permits(Strict, frozen=True):
    """Leases on docks, granted by the replicated log, first come first served."""

    per: Literal["dock", "swarm"] = "dock"  # one queue per dock, of which a robot joins the shortest, or one for all
    count: Annotated[int, Meta(ge=1, le=64)] | None = None  # leases per queue; default and maximum: its places
    lease_s: Positive = 12.0  # a lease expires after this time without a renewal
    renew_s: Positive = 1.0  # interval between renewals
    delay_s: Positive = 1.5  # longest usual time until a renewal is known to be committed
    tours: dict[str, list[str]] = {}  # by robot: docks to acquire in order, keeping each until it has the next

    uncompared = "tours"


class Agreement(Strict, frozen=True):
    """The replicated log (Raft) and its state machines; see docs/specification/agreement.md."""

    # 1 to 7 robots, by name or group; default: the first five, three or one, or none if there are `computers`
    voters: list[str] | None = None
    election_s: Positive = 1.5  # election timeout, randomised up to twice this value
    heartbeat_s: Positive = 0.4  # the leader's heartbeat interval
    delay_s: NotNegative = MESH_DELAY_S  # typical one-way latency of the mesh; exceeding it causes extra elections
    clock_drift: Annotated[float, Meta(ge=0, le=0.4)] = CLOCK_DRIFT  # bound on the rate error of any clock
    message_bytes: Annotated[int, Meta(ge=64, le=1000)] = 480  # maximum size of the entries in one message
    # mesh traffic per robot, including relayed messages; default: 8000, or 16000 with `seal: identity`
    budget_bytes_s: Annotated[int, Meta(ge=500, le=1_000_000)] | None = None
    report_s: Positive | None = None  # each robot appends a report to the log at this interval; default: never
    jobs: list[Job] = []  # scheduled and conditional jobs
    replace_s: Positive | None = None  # a learner replaces a voter that the leader has not received for this long
    permits: Permits | None = None  # dock leases from the log
    locks: list[str] = []  # identifiers of locks for your programs, each a service on every robot
    computers: list[str] = []  # names of voters without a body or a position, wired to `radio.access_points_m`

    uncompared = "budget_bytes_s report_s"
