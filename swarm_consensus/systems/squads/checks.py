"""World-file validation of squads: their number, timing margins, and features that need a single log."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.agreement.clocks import APART
from swarm_consensus.agreement.raft.membership import advice, members
from swarm_consensus.agreement.raft.settings import LARGEST_MESSAGE
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.charging.configuration import permits_of
from swarm_consensus.systems.shared_log.configuration import mesh_of
from swarm_consensus.systems.shared_log.log_node import SESSION
from swarm_consensus.systems.shared_log.schema import Agreement, Permits
from swarm_consensus.systems.squads.global_state import TERM, GlobalState, Title
from swarm_consensus.systems.squads.ledger import SQUAD, Adopt, pack
from swarm_consensus.systems.squads.logs import AROUND
from swarm_consensus.systems.squads.schema import Squads

LEAST = 3  # squads; fewer cannot tolerate the loss of one


def problems(scenario: Scenario) -> Iterator[str]:
    given, agreement = scenario.squads, scenario.agreement
    if given is None:
        yield "expect.barriers_at_least is given, but squads is missing: only squads have barriers"
        return
    if agreement is None:
        yield "squads is given, but agreement is missing: it configures the squads' logs"
        return
    if scenario.control.starts == "anywhere":
        why = "squads are formed from the start positions of a fixed roster"
        yield f"control.starts is 'anywhere', must be 'file' with squads: {why}; remove squads to use one log"
        return
    count = len(robot_names(scenario))
    if count < LEAST * given.size:
        most = count // LEAST
        repair = f"it must be at most {most}" if most >= 4 else f"this size needs at least {LEAST * given.size} robots"
        yield f"squads.size is {given.size}, which divides {count} robots into fewer than {LEAST} squads; {repair}"
    yield from _time_problems(scenario, given, agreement)
    yield from _expiry_problems(scenario, given)
    yield from _single_log_problems(scenario, agreement)
    yield from _tour_problems(scenario, agreement)
    needs = _state_size(scenario, count)
    if needs > agreement.message_bytes:
        why = "one entry must hold the global state"
        yield f"agreement.message_bytes is {agreement.message_bytes}, must be at least {needs} with squads: {why}"


def _time_problems(scenario: Scenario, given: Squads, agreement: Agreement) -> Iterator[str]:
    rate, mesh = scenario.control.rate_hz, mesh_of(scenario, agreement)
    clocks = (mesh.lifetime + mesh.fresh) / rate
    lease = (agreement.permits or Permits()).lease_s if agreement.permits or agreement.locks else 0.0
    least = max(clocks, (lease + clocks) / TERM)
    if given.barrier_s < least:
        why = "it must cover the clock skew that the mesh accepts, and leases must end before a dock's ownership does"
        yield f"squads.barrier_s is {given.barrier_s:g}, must be at least {least:g}: {why}"
    if given.wait_s is not None and given.wait_s >= given.barrier_s:
        yield f"squads.wait_s is {given.wait_s:g}, must be less than squads.barrier_s, which is {given.barrier_s:g}"


def _expiry_problems(scenario: Scenario, given: Squads) -> Iterator[str]:
    """Check that a request cannot become too old, in log time, before a barrier commits it."""
    wait = given.barrier_s / 3 if given.wait_s is None else given.wait_s
    if any(operator.expires_s is not None for operator in scenario.operators) and given.barrier_s + wait > APART:
        most = f"{APART} s together with squads.wait_s if operator keys expire"
        yield (
            f"squads.barrier_s is {given.barrier_s:g}, must be at most {most}: a request that waits longer is denied"
        )


def _single_log_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    """Check for features that need one log shared by all robots."""
    one = {
        "agreement.voters": agreement.voters is not None,
        "expect.minority_commits": scenario.expect.minority_commits is not None,
        "expect.resumes_within_s": scenario.expect.resumes_within_s is not None,
    }
    for path, is_given in one.items():
        if is_given:
            yield f"{path} is given, but needs one log for all robots; remove it or squads"
    most = LARGEST_MESSAGE - AROUND
    if (scenario.operators or scenario.bundle) and agreement.message_bytes > most:
        why = "global changes add an envelope to each message"
        yield f"agreement.message_bytes is {agreement.message_bytes}, must be at most {most} with squads: {why}"
    if agreement.permits is not None and agreement.permits.per == "swarm":
        yield "agreement.permits.per is 'swarm', must be 'dock' with squads, since each dock belongs to one squad"


def _tour_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    """Check that tours visit docks in the world file's order; this lock ordering prevents deadlock across squads."""
    names = [dock.name for dock in scenario.docks]
    for robot, tour in ({} if agreement.permits is None else agreement.permits.tours).items():
        places = [names.index(dock) for dock in tour if dock in names]
        if places != sorted(places):
            order = ", ".join(sorted(tour, key=names.index))
            why = "no log could detect a deadlock across squads"
            yield (
                f"agreement.permits.tours.{robot} must list its docks in the order of the docks section ({order}) "
                f"with squads: {why}"
            )


def _state_size(scenario: Scenario, count: int) -> int:
    """Return an upper bound on the size of the entry that adopts a global state, bytes."""
    log, docks, large = scenario.agreement, permits_of(scenario), 2**32 - 1  # bounds Unix times and barrier numbers
    if log is None:
        return 0
    resources = len(log.locks) + len(log.jobs) + (0 if docks is None else len(docks.queues))
    titles = (Title(255, large, large),) * resources
    here = tuple(range(count // 4))
    state = GlobalState(large, large, bytes(count), titles, (large,) * resources, here, bytes(32))
    return len(pack(Adopt(state))) + len(SQUAD) + SESSION


def notes(scenario: Scenario) -> Iterator[str]:
    """Yield a warning if the number of squads gives the root log poor fault tolerance."""
    if scenario.squads is not None:
        squads = len(robot_names(scenario)) // scenario.squads.size
        warning = advice(members(range(max(squads, 1))))
        if warning:
            yield f"the root log has one voter per squad: {warning}"
