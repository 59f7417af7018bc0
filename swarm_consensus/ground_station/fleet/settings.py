"""The start settings of a fleet that is made again: the stored ones stay, unless the command changes them."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from pathlib import Path

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.record import GROUND, RECORD, read_record
from swarm_consensus.ground_station.fleet.starter import OURS, START, Starting, check_arguments, check_user

_ARGUMENT = re.compile(r"\b([a-z_][a-z_0-9]*):=")
_DOMAIN = re.compile(r"^export ROS_DOMAIN_ID=", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class GivenSettings:
    """What one ``swarm fleet make`` states; None for an option that it leaves out."""

    arguments: tuple[str, ...] = ()  # ``name:=value``; one without a value removes the stored one
    setups: tuple[str, ...] | None = None
    domain: int | None = None
    user: str | None = None
    seed: int | None = None
    resets: bool = False  # what it leaves out gets its default, not the stored value


@dataclass(frozen=True, slots=True)
class FleetSettings:
    """The settings with which the folders are written, and the lines that tell the user what stays and what changes."""

    starting: Starting
    seed: int
    report: tuple[str, ...] = ()


def fleet_settings(fleet: Path, given: GivenSettings) -> FleetSettings:
    """Combine the given settings with those of the fleet in a folder. Raises `InputError` if some would be lost."""
    check_arguments(given.arguments)
    record = read_record(fleet)
    if record is None:
        if not given.resets:
            _refuse_loss(fleet, given)
        return _changed(FleetSettings(Starting(), 0), given)
    stored = FleetSettings(record.starting, record.seed)
    new = _changed(FleetSettings(Starting(), 0) if given.resets else stored, given)
    before, after = _as_options(stored), _as_options(new)
    parts = {
        "Kept from the last 'swarm fleet make'": [each for each in before if each in after],
        "Removed": [each for each in before if each not in after],
        "Added": [each for each in after if each not in before],
    }
    return FleetSettings(
        new.starting, new.seed, tuple(f"{why}: {' '.join(each)}" for why, each in parts.items() if each)
    )


def _changed(settings: FleetSettings, given: GivenSettings) -> FleetSettings:
    old = settings.starting
    values = dict(each.split(":=", 1) for each in (*old.arguments, *given.arguments))
    starting = Starting(
        arguments=tuple(f"{name}:={value}" for name, value in values.items() if value),
        setups=old.setups if given.setups is None else given.setups,
        domain=old.domain if given.domain is None else given.domain,
        user=old.user if given.user is None else given.user,
    )
    check_user(starting.user)
    return FleetSettings(starting, settings.seed if given.seed is None else given.seed)


def _as_options(settings: FleetSettings) -> list[str]:
    """Return the settings that are not defaults, as a user writes them."""
    starting, usual = settings.starting, Starting()
    options = [shlex.quote(each) for each in starting.arguments]
    if starting.domain is not None:
        options.append(f"--domain {starting.domain}")
    if starting.user != usual.user:
        options.append(f"--user {shlex.quote(starting.user)}")
    if starting.setups != usual.setups:
        options.append(f"--setup {shlex.join(starting.setups)}")
    if settings.seed:
        options.append(f"--seed {settings.seed}")
    return options


def _refuse_loss(fleet: Path, given: GivenSettings) -> None:
    """Without a record, only the start scripts show the settings. The command must state each of them again."""
    stated = {*OURS, *(each.partition(":=")[0] for each in given.arguments)}
    for path in sorted(fleet.glob(f"*/{START}")):
        script = path.read_text(encoding="utf-8", errors="replace")
        command = script.partition("\nexec ")[2]
        lost = [f"{name}:=" for name in _ARGUMENT.findall(command) if name not in stated]
        if given.domain is None and _DOMAIN.search(script):
            lost.append("--domain")
        if lost:
            found = f"{path}: was made with {', '.join(lost)}, which {GROUND}/{RECORD} does not record"
            raise InputError([f"{found}; give the same again, or --reset to do without"])
