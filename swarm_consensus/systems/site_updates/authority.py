"""Who may update the site: an administrator; without operators, the fleet key; without any keys, anybody."""

from __future__ import annotations

from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.manifest import BundleFault, Manifest, check
from swarm_consensus.robot.identity import Trust
from swarm_consensus.systems.operators.roles import Roles
from swarm_consensus.systems.site_updates.content import LARGEST
from swarm_consensus.systems.site_updates.versions import ANYBODY, succession_of, swarm_mark


def is_by_fleet_key(trust: Trust | None, manifest: Manifest) -> bool:
    """Return whether the fleet key has signed an update."""
    return trust is not None and trust.seal != "none" and not unauthorised(trust, None, manifest)


def unauthorised(trust: Trust | None, roles: Roles | None, manifest: Manifest) -> str:
    """Return why robots do not take an update, by its manifest alone; '' if they do."""
    if manifest.size > LARGEST:
        return f"it has {manifest.size} bytes, must have at most {LARGEST}"
    if succession_of(manifest).swarm != swarm_mark(b"" if trust is None else trust.swarm):
        return "it is no update for this swarm"
    if roles is not None:
        if roles.may(manifest.commander, "grant"):
            return f"{roles.called(manifest.commander)} is no administrator with a valid key"
        key = PublicKey(manifest.commander)
    elif trust is None or trust.seal == "none":
        key = ANYBODY.public
    elif trust.fleet is None:
        return "the robots have neither operators nor a fleet key, so nobody can sign it"
    else:
        key = trust.fleet.key
    try:
        check(manifest, [key])
    except BundleFault:
        return "its signature is not that of an administrator" if roles else "it is not signed by the fleet key"
    return ""
