"""Searches the files of a run for key material."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import _seed, devices_of, group_secret, swarm_of
from swarm_consensus.scenario.roster import roster_names


def secrets_of(scenario: Scenario) -> list[bytes]:
    """Return all key material, which must never appear in a recording or a log."""
    swarm = swarm_of(scenario)
    found = [_seed(swarm, "robot", name) for name in roster_names(scenario)]
    found += [_seed(swarm, "operator", each.name) for each in scenario.operators]
    found.append(_seed(swarm, "fleet", FLEET))
    return [*found, *(_seed(swarm, "device", name) for name in devices_of(scenario)), group_secret(swarm)]


def leaks(folder: Path, secrets: Iterable[bytes]) -> list[str]:
    """Return the files under a folder that contain a secret, raw or in hexadecimal. A run folder must have none."""
    forms = [form for secret in secrets for form in (secret, secret.hex().encode(), secret.hex().upper().encode())]
    found = []
    for path in sorted(each for each in folder.rglob("*") if each.is_file()):
        data = path.read_bytes()
        if any(form in data for form in forms):
            found.append(str(path))
    return found
