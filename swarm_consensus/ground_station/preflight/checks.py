"""Per-robot preflight checks: compare measurements with the world file, and report each problem with its repair."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from hashlib import blake2b

import numpy as np
from msgspec import structs

from swarm_consensus.ground_station.fleet.modules import module_digests
from swarm_consensus.ground_station.preflight.readiness import LinkStats, Readiness
from swarm_consensus.robot.admission.start_check import StartCheck
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S, astray
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.emulation import emulation_notice
from swarm_consensus.scenario.fingerprint import takes_updates
from swarm_consensus.scenario.placement import as_placed, place
from swarm_consensus.scenario.reading.loading import dump

SLOWEST_HZ = 2.0 / DEADMAN_S  # lowest odometry rate at which one lost message does not make it stale
LOW, EMPTY = 0.3, 0.15  # state of charge
MIN_FREE_BYTES = 50e6  # required free disk space
SLOW_DISK_S = 0.1  # each commit of the log and each admission waits for a write


@dataclass(frozen=True, slots=True)
class Problem:
    """A failed check."""

    check: str  # name of the check
    text: str  # message, including the repair
    red: bool = True  # False: a warning that does not prevent flight


def problems(measured: Readiness, config: AgentConfig) -> list[Problem]:
    """Return all problems that one robot's own measurements show."""
    return [problem for name in checks_of(config) for problem in CHECKS[name](measured, config)]


def reason_to_wait(measured: Readiness, config: AgentConfig) -> str:
    """Return why a robot must not start moving yet, or ''.

    This covers only what no other on-board check does. A robot without keys, neighbour data or a position does not move
    anyway, and one with a low battery goes to its dock.
    """
    blocking = [name for name in BLOCKING if name in checks_of(config)]
    found = (problem for name in blocking for problem in CHECKS[name](measured, config) if problem.red)
    return next((problem.text for problem in found), "")


def assumed_body(frame: str) -> str:
    """Return the warning that the odometry's child frame counts as the body frame without evidence."""
    return (
        f"odometry describes '{frame}', which is assumed to be the robot's centre: if it is, set body_frame:={frame};"
        " if it is a sensor, publish its transform from base_link"
    )


def _odometry(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    odometry, vehicle = measured.odometer, config.vehicle
    if measured.blind and not measured.stale:
        yield Problem("odometry", measured.blind)
        return
    if odometry is None:
        yield Problem("odometry", "no odometry received: start the vehicle's driver, or set the topic (odom:=...)")
        return
    if measured.assumed_body:
        yield Problem("odometry", assumed_body(measured.assumed_body), red=False)
    oldest = max(odometry.age or 0.0, 0.0) + 1.0 / max(odometry.rate, 1e-3)
    bound = vehicle.reach / config.roster[config.index].speed  # s
    if odometry.rate < SLOWEST_HZ:
        text = f"odometry arrives at {odometry.rate:.1f} Hz, must be at least {SLOWEST_HZ:g}: raise the driver's rate"
        yield Problem("odometry", text)
    elif measured.blind:
        yield Problem("odometry", "odometry is frozen: check the driver's link to the vehicle")
    elif oldest > bound:
        text = f"odometry age reaches {oldest:.2f} s; above {bound:.2f} s the tracking error bound can be exceeded"
        yield Problem("odometry", text, red=False)
    if odometry.jump > vehicle.reach:
        text = (
            f"odometry jumps by {odometry.jump:.2f} m, must stay below {vehicle.reach:.2f}: let the localisation settle"
        )
        yield Problem("odometry", text)
    if measured.place is not None and not measured.set_out:
        turn = np.array([0.0, 0.0, math.sin(measured.heading / 2.0), math.cos(measured.heading / 2.0)])
        still = np.zeros(3)
        pose = VehiclePose(Odometry(0, np.array(measured.place), turn, still, still))
        elsewhere = StartCheck(config).place_fault(pose) if config.anywhere else astray(pose.odometry, config)
        if elsewhere:
            repair = "" if config.anywhere else ": move the robot there, or publish odometry in the world frame"
            yield Problem("odometry", elsewhere + repair)


def _scanner(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    if config.vehicle.scanners:
        from swarm_consensus.ground_station.preflight.scan_checks import scanner_faults  # noqa: PLC0415 - few have one

        yield from (Problem("scanner", text, red) for text, red in scanner_faults(measured, config))


def _commands(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    if not measured.takers:
        text = (
            "cmd_vel has no subscriber: start the vehicle's driver, or set the topic (cmd_vel:=...);"
            " a driver on another computer or behind a discovery server needs on_board:=false"
        )
        yield Problem("commands", text)
    elif measured.commands not in measured.takers:
        given, taken = measured.commands.rpartition("/")[2], measured.takers[0].rpartition("/")[2]
        text = f"cmd_vel is a {given}, but the driver expects a {taken}: set stamped:={str(taken != 'Twist').lower()}"
        yield Problem("commands", text)
    elif len(measured.takers) > 1:
        given = measured.commands.rpartition("/")[2]
        taken = " and ".join(each.rpartition("/")[2] for each in measured.takers)
        text = f"cmd_vel is a {given}, but has subscribers for {taken}"
        yield Problem("commands", f"{text}: make sure that the driver takes a {given}, or set stamped", red=False)
    for text in command_conflicts(measured.rivals, measured.misread, measured.exposed):
        yield Problem("commands", text)


def command_conflicts(rivals: Iterable[str], misread: str, exposed: str) -> Iterator[str]:
    """Yield why the vehicle may not do what its node commands. The arguments are as in `Readiness`."""
    for rival in rivals:
        yield f"{rival} also commands the vehicle, past the safety filter: end it, or remap its cmd_vel to cmd_vel_in"
    yield from filter(None, (misread, exposed))


def _battery(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    if measured.battery_pending:
        yield Problem("battery", "the battery has not reported yet, which can take 10 s: run preflight again")
    elif measured.charge is None:
        if config.battery is not None:
            yield Problem("battery", "battery charge unknown: publish `percentage`, 0 to 1, on `battery`")
    elif measured.charge < LOW:
        yield Problem("battery", f"battery is at {measured.charge:.0%}: charge it", red=measured.charge < EMPTY)


def _vehicle(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    for text in measured.parameters:
        yield Problem("vehicle", f"{text}; or start the driver with configure:=true")
    if measured.nav2 is not None:
        yield from (Problem("vehicle", text) for text in [measured.nav2.unavailable] if text)
        yield from (Problem("vehicle", text, red=False) for text in measured.nav2.problems)
    if measured.speed_warning:
        yield Problem("vehicle", measured.speed_warning, red=False)
    if measured.vehicle and not measured.parameters:
        yield Problem("vehicle", f"the driver reports: {measured.vehicle}", red=False)


def _keys(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    """Report robots whose frames arrive on time and are rejected."""
    causes = {cause: count for cause, count in measured.refused.items() if cause in _KEYS}
    most = max(causes, key=causes.__getitem__, default="")
    for name, link in measured.air.items():
        if link.believed or link.frames < 2 or not most or not _timely(link, config):
            continue
        yield Problem("keys", f"rejects frames from {name} ({most}): {_KEYS[most].format(name=name)}")


_KEYS = {
    "forged": "copy {name}.pub from {name} again, and check that both world files have the same name",
    "stranger": "the two robots have different world files; copy one to all robots",
    "kind": "the parameter seal must be the same on all robots",
    "expired": "the key of {name} has expired; generate a new one",
    "replayed": "the file {name}.epoch is an old copy; generate a new key for {name}",
    "garbage": "the parameter seal must be the same on all robots",
}


def _timely(link: LinkStats, config: AgentConfig) -> bool:
    """Return whether frames arrive within the time window in which they can be accepted."""
    return -config.period <= link.late < config.lost_after * config.period


def _clock(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    """Report frames that arrive before they were sent, which proves a clock offset."""
    for name, link in measured.air.items():
        if -link.late > allowed_offset(config):
            text = f"its clock is at least {-link.late:.2f} s behind {name}, limit {allowed_offset(config):.2f} s"
            yield Problem("clock", f"{text}: synchronise all clocks with NTP, PTP or GPS")
    if measured.gnss_time is not None and measured.gnss_time.problem:
        yield Problem("clock", measured.gnss_time.problem, red=False)
    elif measured.synchronised is False:
        gnss = "" if measured.gnss_time is None else ", or give the driver a time_socket for GNSS time"
        yield Problem("clock", f"clock is not synchronised: check 'timedatectl'{gnss}", red=False)


def allowed_offset(config: AgentConfig) -> float:
    """Return the allowed offset between two clocks in s: what `control.margin_m` covers, and at most one tick."""
    fastest = max(peer.speed for peer in config.roster)
    return min(config.margin / fastest, config.period)


def _radio(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    """Check reception from the robots to which a link is maintained from the start, and from the computers."""
    if measured.emulation:
        yield Problem("radio", emulation_notice(measured.emulation), red=False)
    for name in [config.names[robot] for robot in config.computers if robot != config.index]:
        if name not in measured.air:
            yield Problem("radio", f"no frames from the computer {name}: check its node and the network", red=False)
    most = config.max_age * config.period
    for robot in sorted(config.start_links):
        name = config.roster[robot].name
        link = measured.air.get(name)
        if link is None:
            yield Problem("radio", f"no frames from {name}: check its node, its odometry and the network")
        elif link.oldest > most and _timely(link, config):
            share = link.lost / (link.lost + link.frames)
            text = f"data age of {name} reaches {link.oldest:.2f} s, must stay below control.max_age_s, {most:g}"
            yield Problem("radio", f"{text}; packet loss {share:.0%}: move the robots closer or reduce network load")


def _disk(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    if measured.store is None:
        yield Problem("disk", "the storage folder is not writable: check permissions and free space")
    elif measured.free < MIN_FREE_BYTES:
        text = f"{measured.free / 1e6:.0f} MB are free on the disk, must be at least {MIN_FREE_BYTES / 1e6:.0f}"
        yield Problem("disk", f"{text}: remove old files")
    elif measured.store > SLOW_DISK_S:
        text = f"a disk write takes {measured.store:.2f} s and delays the log: use a faster disk"
        yield Problem("disk", text, red=False)


def _tick(measured: Readiness, config: AgentConfig) -> Iterator[Problem]:
    took, period = measured.longest_tick or 0.0, 1.0 / config.rate
    if took > period:
        text = f"a tick took {1e3 * took:.0f} ms, must stay below the period, {1e3 * period:.0f} ms"
        repair = "stop other programs, or lower control.rate_hz"
        yield Problem("tick", f"{text}: {repair}", red=took > DEADMAN_S)
    if measured.uncompiled:
        repair = "see 'Builds' in docs/installation.md"
        yield Problem("tick", f"the node is {measured.uncompiled}. Ticks can overrun: {repair}", red=False)


CHECKS: dict[str, Callable[[Readiness, AgentConfig], Iterator[Problem]]] = {
    "keys": _keys,
    "clock": _clock,
    "odometry": _odometry,
    "scanner": _scanner,
    "commands": _commands,
    "vehicle": _vehicle,
    "battery": _battery,
    "radio": _radio,
    "disk": _disk,
    "tick": _tick,
}
# Checks that must pass before the robot moves. Their errors become its status.
BLOCKING = ("odometry", "commands", "clock", "disk", "scanner")
_OF_A_BODY = ("odometry", "scanner", "commands", "vehicle", "battery")


def checks_of(config: AgentConfig) -> list[str]:
    """Return the names of the checks that apply to a robot or a computer."""
    return [name for name in CHECKS if not (config.is_computer and name in _OF_A_BODY)]


def settings_digest(scenario: Scenario) -> str:
    """Return a digest of all that robots read from a world file. Comments and added robots do not change it.

    If the world has local modules, a space and their digest follow.
    """
    # `swarm fleet make` lists the robots of a group one by one. The fingerprint covers starts that count.
    listed = [each for each in as_placed(scenario, place(scenario, np.random.default_rng(0))).robots if not each.added]
    founders = [structs.replace(each, position_m=(each.position_m or [])[2:], heading_rad=0.0) for each in listed]
    # the fingerprint covers the founders' vehicles, and the parameter `seal` overrides `security`
    compared = structs.replace(scenario, robots=founders, vehicles={}, security=None, floor_plan="", included_map=None)
    if takes_updates(scenario):  # the fingerprint covers the site, which changes without the file
        compared = structs.replace(compared, bounds_m=[], obstacles=[], parking_m=[], places=[], zones=[], docks=[])
    settings, modules = digest(dump(compared).encode()), sorted(module_digests(scenario).items())
    return f"{settings} {digest(repr(modules).encode())}" if modules else settings


def digest(data: bytes) -> str:
    """Return a short hash by which robots compare data."""
    return blake2b(data, digest_size=8).hexdigest()
