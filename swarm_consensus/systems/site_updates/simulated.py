"""The administrator of a simulated site: signs an update, sends it, and rebuilds the floor once it is in force."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.manifest import Manifest
from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.site_updates.exchange import PACKETS_S, upload_packets
from swarm_consensus.systems.site_updates.progress import UpdateProgress, newest_report, progress_of
from swarm_consensus.systems.site_updates.review import SiteReview
from swarm_consensus.systems.site_updates.versions import ANYBODY
from swarm_consensus.utilities.arrays import Array


@dataclass
class SiteUpdate:
    """An update of a simulated site. `Simulation.update_site` returns it, and each step keeps it up to date.

    Attributes
    ----------
    version
        The number that it has if it comes into force.
    state
        ``sending``, ``fetch``, ``joint``, and at the end ``in_force`` or ``refused``.
    waiting
        The robots that the present stage waits for.
    why
        The reason why the fleet has refused it, or ''.
    """

    version: int
    state: str = "sending"
    waiting: tuple[str, ...] = ()
    why: str = ""


@dataclass
class _Sent:
    update: SiteUpdate
    manifest: Manifest
    world: Scenario
    packets: Iterator[bytes] = field(repr=False)


class SiteAdministrator(Device):
    """It joins an engine as a device and as an observer. With access points, only the robots in coverage hear it."""

    def __init__(self, engine: Engine, statuses: Sequence[Status | None]) -> None:
        self._engine = engine
        self._statuses = statuses
        self._access_points = access_points_of(engine.scenario)
        self._rng = np.random.default_rng(engine.tick)
        self._sent: list[_Sent] = []
        engine.devices = (*engine.devices, self)
        engine.observers.append(self)

    def update(self, wanted: Scenario, signer: str | None = None) -> SiteUpdate:
        """Start to send an update, or raise `InputError`. `signer` is an operator; by default the administrator."""
        engine, world = self._engine, self._engine.site
        review = SiteReview(world, wanted, engine.robots, has_keys=_has_keys(world))
        present = [robot for robot in range(len(engine.robots)) if robot not in engine.off_site]
        if problems := list(review.problems({engine.robots[e].name: engine.truth.position[e] for e in present})):
            raise InputError([f"the update is refused: {each}" for each in problems])
        swarm = b"" if world.security is None else swarm_of(world)
        manifest = review.signed(newest_report(self._statuses), swarm, _key_of(world, signer))
        self._sent.append(_Sent(SiteUpdate(manifest.number), manifest, wanted, upload_packets(manifest, review.data)))
        return self._sent[-1].update

    def serves_computers(self) -> bool:
        return True

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        names, radio = range(len(self._statuses)), self._engine.site.radio
        for sent in list(self._sent):
            progress = progress_of(sent.manifest, dict(zip(map(str, names), self._statuses, strict=True)))
            self._note(sent, progress)
            count = (
                max(PACKETS_S // self._engine.site.control.rate_hz, 1) if progress.state in ("sending", "fetch") else 0
            )
            is_covered = [True] * len(heard)
            if self._access_points is not None:
                is_covered[: len(now.position)] = self._access_points.cover(now.position).tolist()
            for packet in islice(sent.packets, count):
                for robot in np.flatnonzero(is_covered & (self._rng.random(len(heard)) >= radio.loss)):
                    heard[robot].append(packet)

    def _note(self, sent: _Sent, progress: UpdateProgress) -> None:
        """The statuses of a fleet that is off say nothing, so the state does not go back."""
        if progress.state != "sending":
            sent.update.state, sent.update.waiting, sent.update.why = progress
        if progress.state in ("in_force", "refused"):
            self._sent.remove(sent)
        if progress.state == "in_force" and sent.manifest.number > self._engine.site_version:
            self._engine.change_site(sent.world, sent.manifest.number)

    def record(self, record: TickRecord) -> None:
        self._statuses = (*record.status, *record.computers)

    def observe(self, path: Array) -> None:
        """Take no notice of the physics."""


def _key_of(world: Scenario, signer: str | None) -> PrivateKey:
    roles = {each.name: each.role for each in world.operators if each.role is not None}
    signer = signer or next((name for name, role in roles.items() if role == "administrator"), None)
    if roles and roles.get(signer or "") != "administrator":
        found = (
            "the world has no administrator" if signer is None else f"{signer} is {roles.get(signer, 'no operator')}"
        )
        raise InputError([f"the update is refused: {found}, and only an operator with that role may sign it"])
    if roles:
        return simulated_key(swarm_of(world), "operator", signer or "")
    return simulated_key(swarm_of(world), "fleet", FLEET) if _has_keys(world) else ANYBODY


def _has_keys(world: Scenario) -> bool:
    return world.security is not None and world.security.seal != "none"
