"""The expectations of a world file."""

from typing import Annotated

from msgspec import Meta

from swarm_consensus.scenario.basics import Commits, NotNegative, Positive, Share, Strict


class Expect(Strict, frozen=True):
    """What must hold for a run to pass. An omitted field is not evaluated."""

    connected: bool | None = None  # running robots form one radio network at every physics step
    links_kept: bool | None = None  # no link that both ends maintain exceeds radio range or is cut by a wall
    one_side_moves: bool | None = None  # robots on at most one side of a partition move
    contacts: Annotated[int, Meta(ge=0, le=1_000_000)] | None = None  # maximum number of contacts
    pedestrian_contacts: Commits | None = None  # maximum number for which a robot is at fault; None: 0
    arrived_within_m: Positive | None = None  # maximum distance of each robot from its goal, or the centroid
    formation_error_m: Positive | None = None  # maximum distance of each robot from its slot
    by_s: Positive | None = None  # time from which these hold (default: at the end)
    covered_within_m: Positive | None = None  # at the end, maximum distance of a free point from a robot
    coverage_rms_m: Positive | None = None  # at the end, density-weighted RMS of those distances
    explored_share: Share | None = None  # minimum share of the free area that robots have seen
    map_known_share: Share | None = None  # at the end, minimum share of the reachable floor in the shared map
    map_wrong_share: Share | None = None  # at the end, maximum share of its known cells that are wrong
    min_separation_m: NotNegative | None = None  # minimum distance between the centres of two robots
    agreed_within: dict[str, Positive] = {}  # by quantity: maximum spread of honest estimates from by_s on
    apart_by: dict[str, Positive] = {}  # by quantity: minimum spread of honest estimates from by_s on
    mean_within: dict[str, Positive] = {}  # by quantity: maximum error from the true mean from by_s on
    honest_range: list[str] = []  # quantities whose honest estimates stay within their initial range
    one_log: bool | None = None  # all robots apply the same commands, and each term has one leader
    minority_commits: Commits | None = None  # maximum commits by robots cut off from the majority
    visited_at_least: Commits | None = None  # minimum waypoints visited by each robot with a route
    barriers_at_least: Commits | None = None  # minimum global states that the squads agree on
    commits_at_least: Commits | None = None  # minimum commits known to every robot at the end
    jobs_within_s: Positive | None = None  # each occurrence of a job takes effect once, within this delay
    job_effects: dict[str, Commits] = {}  # by job: exact number of effects, one per occurrence
    resumes_within_s: Positive | None = None  # time to a new commit after each partition, healing or crash
    dismissed_obeyed_s: NotNegative | None = None  # how long a revoked operator may still be obeyed
    orders_agree: bool | None = None  # at the end all robots follow the same orders, each obeyed once
    fenced_within_s: NotNegative | None = None  # time until all robots are inside an ordered geofence
    disarmed_within_s: NotNegative | None = None  # time until all robots have stopped after a disarm order
    chosen_within: dict[str, Positive] = {}  # by choice: maximum distance from the central optimum
    chosen_after_s: Positive | None = None  # time allowed for that after the start, a crash or a restart
    flown_within_m_s: Positive | None = None  # maximum error of the true speed (1 s mean) from the optimum
    overloaded: bool | None = None  # false: the power drawn never exceeds the charger's limit
    mapped_within: dict[str, Positive] = {}  # by map: maximum RMS error from the true field at the end
    decided_alike: bool | None = None  # from by_s on, all honest robots know the same decisions
    met_within_m: Positive | None = None  # maximum distance from the decided meeting point from by_s on
    active_by_s: Positive | None = None  # time by which all robots have verified and activated the bundle
    inside_fence: bool | None = None  # no running robot ever leaves the fence or the altitude band
    run_dry: Commits | None = None  # maximum number of empty batteries
    over_places: Commits | None = None  # maximum number of robots on a dock beyond its capacity
    stale_charges: Commits | None = None  # how often a dock may charge on an outdated fencing token
    permit_back_s: Positive | None = None  # time until a crashed holder's lease in the log is free
    claim_back_s: Positive | None = None  # time until a dock frees a crashed holder's slot
    tours_done: bool | None = None  # each robot with a tour has charged at each of its docks
    patrol_within_s: Positive | None = None  # maximum time between visits of a patrol point
    landed: bool | None = None  # at the end every multirotor is on the ground, with the motors of its autopilot off
    home_within_m: Positive | None = None  # at the end, maximum horizontal distance of a drone from its start
    flights_at_least: Commits | None = None  # minimum take-offs and landings of each multirotor
    unordered_arming: Commits | None = None  # maximum motor starts without an order
