"""The keys of real robots: where they come from, and how frames are authenticated unless a parameter says so."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from swarm_consensus.errors import InputError
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.seal import Identity
from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.robot.identity import Sealing
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import Kin
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.reading.find import folder_version
from swarm_consensus.scenario.reading.migration import is_migrated
from swarm_consensus.scenario.syntax.earlier import read_stored


@dataclass(frozen=True, slots=True)
class FolderKeys:
    """The `KeySource` of a key folder. Each method raises `KeyFault` if its file is missing or invalid."""

    folder: Path
    swarm: bytes
    seal: Sealing

    def identity(self, kin: Kin, name: str) -> Identity:
        return key_files.identity(self.folder, name)

    def fleet(self) -> Identity | None:
        return key_files.identity(self.folder, FLEET) if (self.folder / (FLEET + key_files.PUBLIC)).exists() else None

    def private_key(self, robot: str) -> PrivateKey:
        return key_files.private_key(self.folder, robot)

    def group_secret(self) -> bytes:
        return key_files.group_secret(self.folder, self.swarm.decode())


def hardware_seal(scenario: Scenario, version: int | None) -> Sealing:
    """Return the default authentication of real robots. `version` is that of their fleet folder, if any."""
    return _seal(scenario.security is not None and scenario.security.seal == "group", version)


def default_seal(world: Path) -> Sealing:
    """Return the `hardware_seal` of a world file without checking the file, which takes long."""
    security = None
    with suppress(InputError, OSError):  # whoever loads the world reports this
        content = read_stored(read_text(world), "")[0] if world.is_file() else None
        security = content.get("security") if isinstance(content, dict) else None
    return _seal(isinstance(security, dict) and security.get("seal") == "group", folder_version(world))


def _seal(asks_for_group: bool, version: int | None) -> Sealing:
    """A world cannot switch authentication off on hardware. Earlier fleet folders have no group key."""
    return "group" if asks_for_group and not is_migrated(version) else "identity"
