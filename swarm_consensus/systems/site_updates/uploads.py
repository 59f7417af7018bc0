"""The updates that stations are giving to one robot, until the log has ruled on them."""

from __future__ import annotations

from typing import Final

from swarm_consensus.network.manifest import Manifest
from swarm_consensus.systems.site_updates.machine import SiteMachine
from swarm_consensus.systems.site_updates.versions import succession_of, update_id

_MOST: Final = 2  # at a time
_KEPT_S: Final = 10.0  # after its station has last offered one
_REMEMBERED: Final = 8  # refusals, so that a repeated offer costs no signature check
_REASON: Final = 200  # characters


class Uploads:
    """`rate` is in ticks per second.

    Attributes
    ----------
    refused
        The `update_id` of the last one that was refused, and the reason.
    """

    def __init__(self, machine: SiteMachine, rate: int) -> None:
        self._machine = machine
        self._rate = rate
        self._offered: dict[Manifest, int] = {}  # the tick of the last offer
        self._refusals: dict[Manifest, tuple[str, int]] = {}  # the reason, and its tick
        self._checked_at = -1  # tick of the last signature check
        self.refused = ""

    @property
    def manifests(self) -> list[Manifest]:
        return list(self._offered)

    def offer(self, manifest: Manifest, own_site: bytes, tick: int, has_read_log: bool) -> None:
        """Take a manifest from anybody. `own_site` is the digest of the robot's folder.

        A replica that may still be replaying its entries refuses nothing: the log may have taken that very update.
        """
        state, (why, since) = self._machine.state, self._refusals.get(manifest, ("", 0))
        if manifest in self._offered:
            self._offered[manifest] = tick
        elif why and tick - since < self._rate:
            self.refuse(manifest, why, since)
        elif manifest not in (state.current, state.coming) and tick != self._checked_at and len(self._offered) < _MOST:
            self._checked_at = tick
            if not (why := self._objection(manifest, own_site)):
                self._offered[manifest] = tick
            elif has_read_log:
                self.refuse(manifest, why, tick)

    def _objection(self, manifest: Manifest, own_site: bytes) -> str:
        machine = self._machine
        if machine.state.current is not None:
            return machine.objection(manifest)
        is_first = manifest.number == 2 and succession_of(manifest).before == own_site
        why = "" if is_first else "it was checked against another site than this robot's"
        return machine.unauthorised(manifest) or why

    def refuse(self, manifest: Manifest, why: str, tick: int) -> None:
        self._offered.pop(manifest, None)
        self._refusals = dict([*self._refusals.items(), (manifest, (why, tick))][-_REMEMBERED:])
        self.refused = f"{update_id(manifest)} {why[:_REASON]}"

    def prune(self, tick: int) -> None:
        """Forget those that the log has taken, and those whose station has given up."""
        taken, oldest = (self._machine.state.current, self._machine.state.coming), tick - _KEPT_S * self._rate
        self._offered = {key: at for key, at in self._offered.items() if key not in taken and at >= oldest}
