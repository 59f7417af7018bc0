"""Query a running robot instead of a run folder: select the robot, authenticate its replies, and report failures.

The result has the same form as the log of a run folder that contains only this robot.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE, InputError, SwarmError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import KeyFault, PublicKey
from swarm_consensus.network.seal import Identity
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of, trust_of
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.systems.shared_log.layout import layout_of
from swarm_consensus.systems.shared_log.queries import RADIO_ROOM, Seal, is_page_signed_by
from swarm_consensus.systems.shared_log.query_client import QueryClient, Wanted
from swarm_consensus.systems.shared_log.reading import SharedLog, name_of

FIRST = 2**52  # bound on the random first request number


@dataclass(frozen=True, slots=True)
class Call:
    """A query to one robot, with the keys to verify the replies."""

    scenario: Scenario
    names: tuple[str, ...]  # the roster
    robot: str
    key: PublicKey | None  # key that must sign the pages; None accepts unsigned pages
    signer: PublicKey | None  # key that signs the journal heads; None if unknown
    swarm: bytes
    asker: QueryClient

    @property
    def topics(self) -> tuple[str, str]:
        """The request topic and the reply topic."""
        return f"/{self.robot}/asked", f"/{self.robot}/told"


def call(
    robot: str,
    scenario_file: str | Path | Scenario,
    wanted: Wanted,
    seal: Seal = "identity",
    keys: Path | None = None,
    swarm: str = "",
    wall: int = 0,
) -> Call:
    """Prepare a query to a robot.

    Parameters
    ----------
    scenario_file
        The robots' world file, the name of a shipped world, or a loaded world.
    seal
        How robots authenticate. ``simulated`` uses the world file's setting and its publicly known keys.
    keys
        Folder of public keys; by default `$SWARM_KEYS`, else `~/.swarm/keys`.
    swarm
        Swarm name that signatures cover; by default the scenario's name.
    wall
        Unix time, s; used only for key expiry.

    Raises
    ------
    InputError
        If the world file is invalid, or lacks the robot or the requested log or journal.
    KeyFault
        If the robot's public key is missing or has expired.
    """
    if isinstance(scenario_file, Scenario):
        scenario, scenario_file = scenario_file, scenario_file.name
    else:
        scenario = load(find_world(scenario_file))
    names = tuple(roster_names(scenario))
    if robot not in names:
        hint = nearest(robot, names) or f"; its robots are {', '.join(names)}"
        raise InputError([f"{scenario_file}: no robot is named '{robot}'{hint}"])
    if scenario.agreement is None:
        raise InputError([f"{scenario_file}: its robots share no log, because it has no section agreement"])
    if wanted == "journal" and not scenario.operators:
        what = "its robots keep no journal, because it has no section operators"
        raise InputError([f"{scenario_file}: {what}"])
    of = (swarm or scenario.name).encode()
    known = None if seal == "none" else _identity(scenario, robot, seal, keys)
    if known is not None and known.expires and wall >= known.expires:
        raise KeyFault(f"the key of {robot} has expired; its signatures are invalid")
    signer = None if known is None else known.key
    trust = trust_of(scenario)
    key = None if seal == "simulated" and (trust is None or trust.seal == "none") else signer
    accept: Callable[[bytes, bytes], bool] = lambda _, __: True  # noqa: E731
    if key is not None:
        accept = lambda data, signature: is_page_signed_by(data, signature, key, of)  # noqa: E731
    asker = QueryClient(names.index(robot), wanted, secrets.randbelow(FIRST), accept)
    return Call(scenario, names, robot, key, signer, of, asker)


def _identity(scenario: Scenario, robot: str, seal: Seal, keys: Path | None) -> Identity:
    if seal == "simulated":
        return Identity(simulated_key(swarm_of(scenario), "robot", robot).public)
    try:
        return key_files.identity(keys or key_files.folder(None), robot)
    except KeyFault as error:
        raise KeyFault(
            f"{error}. Replies are verified with {robot}'s key; use --seal simulated for robots of 'swarm "
            "run', or --seal none to skip verification"
        ) from error


def log_of(done: Call) -> SharedLog:
    """Return the log that the robot sent."""
    asker = done.asker
    assert asker.known is not None
    rate, commit = done.scenario.control.rate_hz, asker.known.commit
    return SharedLog.shared(done.names, rate, {done.robot: asker.saved}, {done.robot: commit}, layout_of(done.scenario))


def standing(done: Call) -> str:
    """Describe the state of the robot's log and how its replies were authenticated."""
    known, names = done.asker.known, done.names
    assert known is not None
    leader = "it knows no leader" if known.leader is None else f"{name_of(names, known.leader)} leads"
    vouched = (
        f"signed by {done.key.fingerprint}" if done.key else "not signed: any node on this network could impersonate it"
    )
    return (
        f"{done.robot}, queried just now: {known.last} entries, committed up to {known.commit}, applied up to "
        f"{known.applied}; in term {known.term} {leader}; {vouched}"
    )


def refusals(call: Call) -> str:
    """Describe the replies that were rejected, or return ''."""
    found = {cause: count for cause, count in call.asker.refused.items() if cause != "late"}
    if not found:
        return ""
    counts = ", ".join(f"{count} {cause}" for cause, count in sorted(found.items()))
    by = f" signed by {call.robot}'s key {call.key.fingerprint}" if call.key else f" of {call.robot}"
    return f"messages on {call.topics[1]} were rejected, as they are not pages{by}: {counts}"


def check(call: Call, waited: float, environ: Mapping[str, str]) -> None:
    """Check that a query completed within `waited` seconds; `environ` supplies the ROS settings for the error.

    Raises
    ------
    SwarmError
        If it did not, with the likely causes.
    """
    asker = call.asker
    if asker.fault:
        raise SwarmError(f"{call.robot}: {asker.fault}")
    if asker.done:
        return
    if refused := refusals(call):
        raise SwarmError(f"{refused}; no other answer within {waited:g} s")
    request, reply = call.topics
    domain = environ.get("ROS_DOMAIN_ID") or "not set, so 0"
    discovery_range = environ.get("ROS_AUTOMATIC_DISCOVERY_RANGE") or "not set, so SUBNET"
    silent = "did not answer" if asker.known is None else "stopped answering during the transfer"
    by_radio = " or on the radio" if asker.room == RADIO_ROOM else ""
    raise SwarmError(
        f"{call.robot} {silent}: nothing on {reply} within {waited:g} s, though asked {asker.sent} times on {request}"
        f"{by_radio}; it may be off{', out of range, on another link' if by_radio else ''}, "
        f"or have another ROS_DOMAIN_ID (here {domain}; a 'swarm run' lists its own in log.txt) "
        f"or ROS_AUTOMATIC_DISCOVERY_RANGE (here {discovery_range})"
    )


@contextmanager
def believed(call: Call) -> Iterator[None]:
    """Report decoding errors in a robot's replies, which can be authentic and still malformed.

    Raises
    ------
    SwarmError
        In place of any decoding error.
    """
    try:
        yield
    except StorageError as error:
        raise SwarmError(f"the reply of {call.robot} is malformed: {error}") from error
    except SwarmError:
        raise
    except (*UNREADABLE, TypeError, LookupError) as error:
        raise SwarmError(f"the reply of {call.robot} is malformed: {str(error) or type(error).__name__}") from error
