"""From the world file to the settings of the replicated log and the mesh."""

from __future__ import annotations

from typing import Protocol

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.schedule import Every, Schedule
from swarm_consensus.agreement.trigger import Times
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import members, names_of, roster_names
from swarm_consensus.systems.shared_log.log_node import LogConfig
from swarm_consensus.systems.shared_log.schema import Agreement, Job, Permits

VOTERS = 5  # default number of voters; fewer robots use the largest odd number
_RETAINED = 12  # entries behind a snapshot, per robot: about two minutes of deliveries


class LeaseTimes(Protocol):
    """A section of the world file that configures leases; all times are in s."""

    @property
    def lease_s(self) -> float: ...
    @property
    def renew_s(self) -> float: ...
    @property
    def delay_s(self) -> float: ...


def voters_of(agreement: Agreement, names: list[str], added: int = 0) -> list[str]:
    """Return the voters' names: those in the world file, or the first of the roster without its `added` last."""
    if agreement.voters is not None or agreement.computers:
        named = {name for label in agreement.voters or () for name in members(label, names)}
        return [name for name in names if name in named or name in agreement.computers]
    most = min(VOTERS, len(names) - added)
    return names[: most - (most % 2 == 0)]


def settings_of(agreement: Agreement, rate: int, robots: int = 0) -> Settings:
    """Return the Raft settings in ticks."""
    return Settings(
        election_ticks=round(agreement.election_s * rate),
        heartbeat_ticks=max(round(agreement.heartbeat_s * rate), 1),
        delay_ticks=round(agreement.delay_s * rate),
        message_bytes=agreement.message_bytes,
        clock_drift=agreement.clock_drift,
        retained_entries=_RETAINED * robots,
        broadcasts=True,
    )


def mesh_of(scenario: Scenario, agreement: Agreement | None) -> MeshSettings:
    """Return the settings of the mesh, with or without a log. Its timeouts grow with the radio's latency."""
    rate, radio = scenario.control.rate_hz, scenario.radio
    late = round((radio.delay_s + radio.jitter_s) * rate)
    usual = MeshSettings()
    signed = scenario.security is not None and scenario.security.seal == "identity"
    return MeshSettings(
        bytes_s=(agreement or Agreement()).budget_bytes_s or usual.bytes_s * (1 + signed),
        gap=usual.gap + 2 * late,
        fresh=usual.fresh + late,
        lifetime=usual.lifetime + usual.hops * late,
    )


def times_of(job: Job) -> Times:
    """Return when a job is due. Raises `SettingsError` if its schedule is invalid."""
    return Schedule(job.schedule) if job.schedule is not None else Every(job.every_s or 0)


def lease_of(given: LeaseTimes, clock_drift: float, rate: int) -> LeaseSettings:
    """Return the timing of a lease in ticks."""
    return LeaseSettings(
        lease_ticks=round(given.lease_s * rate),
        renew_ticks=max(round(given.renew_s * rate), 1),
        delay_ticks=max(round(given.delay_s * rate), 1),
        clock_drift=clock_drift,
    )


def log_config_of(scenario: Scenario) -> LogConfig | None:
    """Return the log's settings, the same on all robots; None if the world has no log."""
    agreement = scenario.agreement
    if agreement is None:
        return None
    names, rate = roster_names(scenario), scenario.control.rate_hz
    added = sum(len(names_of(entry)) for entry in scenario.robots if entry.added)
    return LogConfig(
        voters=tuple(names.index(name) for name in voters_of(agreement, names, added)),
        settings=settings_of(agreement, rate, len(names)),
        mesh=mesh_of(scenario, agreement),
        replace=0 if agreement.replace_s is None else round(agreement.replace_s * rate),
        report=0 if agreement.report_s is None else max(round(agreement.report_s * rate), 1),
        locks=tuple(agreement.locks),
        lock_lease=lease_of(agreement.permits or Permits(), agreement.clock_drift, rate),
        computers=tuple(map(names.index, agreement.computers)),
    )
