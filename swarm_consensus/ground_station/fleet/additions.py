"""Signed additions: the files ``NAME.added`` by which running robots accept a robot that their world file lacks."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import numpy as np
from msgspec import structs, to_builtins

from swarm_consensus.network import key_files
from swarm_consensus.network.keys import SIGNATURE, KeyFault
from swarm_consensus.network.seal import Identity
from swarm_consensus.robot.admission.notices import FLEET, Addition, read_notice, roster_digest
from swarm_consensus.robot.identity import Trust
from swarm_consensus.safety.config import Peer
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import peer_of
from swarm_consensus.scenario.placement import placed_roster


def added_names(scenario: Scenario) -> list[str]:
    """Return the names of the robots with ``added: true``."""
    return [str(entry.name) for entry in scenario.robots if entry.added]


def additions_of(scenario: Scenario, keys: Sequence[Identity] | None) -> list[Addition]:
    """Return the additions of a world, given the public keys of all its robots; None: without authentication."""
    robots, added = placed_roster(scenario), added_names(scenario)
    names, found = [robot.name for robot in robots], []
    for index in map(names.index, added):
        key, expires = (b"", 0) if keys is None else (keys[index].key.raw, keys[index].expires)
        found.append(Addition(index, peer_of(robots[index]), key, roster_digest(names[:index]), expires))
    return found


def load_additions(folder: Path, scenario: Scenario, trust: Trust) -> tuple[bytes, ...]:
    """Return the radio packets of a world's additions, from a key folder.

    Raises `KeyFault` if one is missing, is not signed by the fleet key, or does not match the world file and the keys.
    """
    if not added_names(scenario):
        return ()
    signer = Trust(trust.swarm, "identity", (), fleet=key_files.identity(folder, FLEET))
    packets = []
    for wanted in additions_of(scenario, trust.roster):
        packet = key_files.addition(folder, wanted.peer.name)
        found, path = read_notice(packet, signer), folder / (wanted.peer.name + key_files.ADDED)
        repair = "run 'swarm fleet make' and copy the folders again"
        if not isinstance(found, Addition):
            raise KeyFault(f"{path}: is not signed by {FLEET}.pub for the swarm '{trust.swarm.decode()}'; {repair}")
        if structs.replace(found, peer=wanted.peer) != wanted or not _is_same(found.peer, wanted.peer):
            raise KeyFault(f"{path}: was signed for another roster, vehicle or key than the world file has; {repair}")
        packets.append(packet[:-SIGNATURE] if trust.seal == "none" else packet)
    return tuple(packets)


def _is_same(signed: Peer, computed: Peer) -> bool:
    """Compare two roster entries, allowing for the rounding of the computer that signed one."""
    pairs = zip(to_builtins(signed).values(), to_builtins(computed).values(), strict=True)
    return all(
        one == other or (not isinstance(one, str) and np.allclose(one, other, rtol=1e-9)) for one, other in pairs
    )
