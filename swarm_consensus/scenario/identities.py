"""Builds a robot's trust and secrets from a source of keys, and is that source for a simulation.

A simulation's keys derive from the world's name, so that every process gets the same ones, and none appears in a
recording, a log or a run folder. Anyone with the world file can derive them all. They prove nothing outside a
simulation, and a robot's node accepts them only with ``seal:=simulated``.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from hashlib import blake2b
from pathlib import Path
from typing import Literal, Protocol

from swarm_consensus.network import key_files
from swarm_consensus.network.keys import SEED, PrivateKey, PublicKey
from swarm_consensus.network.replay import MarkShelf, MemoryMarks
from swarm_consensus.network.seal import Identity, by_group, by_identity
from swarm_consensus.robot.admission.notices import FLEET, Addition, Word, pack_notice
from swarm_consensus.robot.devices import EXECUTOR, Voice, dock_device, plain, voice
from swarm_consensus.robot.identity import Freshness, Person, Sealing, Secrets, Trust
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario import CLOCK_DRIFT, MESH_DELAY_S, Scenario
from swarm_consensus.scenario.roster import roster_names

ASK_S = 0.25  # between two reads of the log while a request awaits its ruling
TRIPS = 4  # one-way mesh latencies per read of the log
SPARE_S = 0.5
Kin = Literal["robot", "operator", "group", "stranger", "device", "fleet"]


def swarm_of(scenario: Scenario) -> bytes:
    """Return the name that the swarm's signatures are bound to."""
    return scenario.name.encode()


def _seed(swarm: bytes, kin: Kin, name: str) -> bytes:
    return blake2b(swarm + b"\0" + name.encode(), digest_size=SEED, person=b"swarm " + kin.encode()).digest()


@lru_cache(maxsize=4096)
def simulated_key(swarm: bytes, kin: Kin, name: str) -> PrivateKey:
    """Return the key of a simulated robot, operator or stranger."""
    return PrivateKey(_seed(swarm, kin, name))


def group_secret(swarm: bytes) -> bytes:
    """Return the group key of a simulated swarm."""
    return _seed(swarm, "group", "")


def key_ring(swarm: bytes, names: Sequence[str]) -> tuple[PublicKey, ...]:
    """Return the public keys of robots, in the order of their names."""
    return tuple(simulated_key(swarm, "robot", name).public for name in names)


class KeySource(Protocol):
    """Where a robot's keys come from."""

    @property
    def swarm(self) -> bytes:
        """The name that signatures are bound to."""

    @property
    def seal(self) -> Sealing:
        """How frames are authenticated."""

    def identity(self, kin: Kin, name: str) -> Identity:
        """Return the public key of a robot, an operator or a device."""

    def fleet(self) -> Identity | None:
        """Return the public key that signs changes of the fleet; None if there is none."""

    def private_key(self, robot: str) -> PrivateKey: ...

    def group_secret(self) -> bytes: ...


@dataclass(frozen=True, slots=True)
class SimulatedKeys:
    """The `KeySource` of a simulation. `expiries` has the time at which an operator's key expires, s, by name."""

    swarm: bytes
    seal: Sealing
    expiries: Mapping[str, int] = field(default_factory=dict)

    @classmethod
    def of(cls, scenario: Scenario) -> SimulatedKeys:
        seal = "none" if scenario.security is None else scenario.security.seal
        return cls(swarm_of(scenario), seal, {each.name: each.expires_s or 0 for each in scenario.operators})

    def identity(self, kin: Kin, name: str) -> Identity:
        return Identity(simulated_key(self.swarm, kin, name).public, self.expiries.get(name, 0))

    def fleet(self) -> Identity:
        return Identity(simulated_key(self.swarm, "fleet", FLEET).public)

    def private_key(self, robot: str) -> PrivateKey:
        return simulated_key(self.swarm, "robot", robot)

    def group_secret(self) -> bytes:
        return group_secret(self.swarm)


def trust_from(scenario: Scenario, keys: KeySource) -> Trust | None:
    """Return the public keys that all robots trust, in a simulation and on hardware; None if nothing is signed."""
    if scenario.security is None and keys.seal == "none":
        return None
    devices = [] if keys.seal == "none" else devices_of(scenario)
    return Trust(
        swarm=keys.swarm,
        seal=keys.seal,
        roster=tuple(keys.identity("robot", name) for name in roster_names(scenario)),
        people=tuple(_operators(scenario, keys).items()),
        freshness=freshness_of(scenario),
        devices=tuple((name, keys.identity("device", name)) for name in devices),
        fleet=keys.fleet(),
    )


def secrets_from(keys: KeySource, robot: str, epoch: int, shelf: MarkShelf) -> Secrets:
    """Return a robot's private state. `shelf` stores its replay marks across crashes."""
    return Secrets(keys.private_key(robot), epoch, shelf, keys.group_secret() if keys.seal == "group" else b"")


def _operators(scenario: Scenario, keys: KeySource) -> dict[bytes, Person]:
    found = {}
    for each in scenario.operators:
        if each.role is not None:
            identity = keys.identity("operator", each.name)
            found[identity.key.raw] = Person(each.name, each.role, identity.expires, 0)
    return found


def founders(scenario: Scenario) -> dict[bytes, Person]:
    """Return the initial operators of a simulation by public key."""
    return _operators(scenario, SimulatedKeys.of(scenario))


def trust_of(scenario: Scenario) -> Trust | None:
    """Return the public keys that all simulated robots trust; None without the section `security`."""
    return trust_from(scenario, SimulatedKeys.of(scenario))


def simulated_notice(scenario: Scenario, notice: Word | Addition) -> bytes:
    """Return the packet of a notice, signed by the simulated fleet key if frames are authenticated."""
    if scenario.security is None or scenario.security.seal == "none":
        return pack_notice(notice)
    return pack_notice(notice, simulated_key(swarm_of(scenario), "fleet", FLEET), swarm_of(scenario))


def devices_of(scenario: Scenario) -> list[str]:
    """Return the names of the executor of jobs and tasks, and of the docks that have a key."""
    has_jobs = scenario.agreement is not None and bool(scenario.agreement.jobs)
    docks = [dock_device(dock.name) for dock in scenario.docks] if scenario.claims is not None else []
    has_doors = any(zone.door for zone in scenario.zones)
    return [EXECUTOR, *docks] if has_jobs or has_doors or scenario.mission.behaviour == "tasks" else docks


def voice_of(scenario: Scenario, name: str) -> Voice:
    """Return the function that signs a device's answers; it does nothing without authentication."""
    if scenario.security is None or scenario.security.seal == "none":
        return plain
    return voice(simulated_key(swarm_of(scenario), "device", name), swarm_of(scenario))


def freshness_of(scenario: Scenario) -> Freshness:
    """Return how long a view of the roles stays valid: the time of one read of the log, plus half a second."""
    agreement, rate = scenario.agreement, scenario.control.rate_hz
    latency, drift = (MESH_DELAY_S, CLOCK_DRIFT) if agreement is None else (agreement.delay_s, agreement.clock_drift)
    ask, delay = max(round(ASK_S * rate), 1), round(TRIPS * latency * rate)
    fresh = ask + delay + max(round(SPARE_S * rate), 1)
    return Freshness(fresh, ask, delay, drift)


def simulated_secrets(trust: Trust, name: str, epoch: int, shelf: MarkShelf) -> Secrets:
    """Return a simulated robot's private state. `shelf` stores its replay marks across crashes."""
    return secrets_from(SimulatedKeys(trust.swarm, trust.seal), name, epoch, shelf)


def proof_of(scenario: Scenario, name: str) -> Callable[[bytes], bytes] | None:
    """Return the function that authenticates a robot's frames; None without authentication."""
    trust = trust_of(scenario)
    if trust is None or trust.seal == "none":
        return None
    if trust.seal == "group":
        return by_group(group_secret(trust.swarm), trust.swarm)
    return by_identity(simulated_key(trust.swarm, "robot", name), trust.swarm)


def verifier_of(scenario: Scenario) -> FrameVerifier:
    """Return a verifier of the robots' frames, for a passive receiver."""
    return FrameVerifier(trust_of(scenario), group_secret(swarm_of(scenario)), MemoryMarks())


def open_secrets(folder: Path, name: str, trust: Trust) -> Secrets:
    """Return a simulated robot's private state, with epoch and replay marks in a folder, or raise `KeyFault`."""
    key_files.begin_epochs(folder, name)
    epoch = key_files.next_epoch(folder, name)
    return simulated_secrets(trust, name, epoch, key_files.MarkFile(folder / (name + key_files.MARKS)))
