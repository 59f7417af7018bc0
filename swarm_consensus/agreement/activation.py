"""Atomic activation of bundles (distributed files): all robots switch to a new version at one log index.

This is a deterministic state machine. A commander announces a bundle and the robots that need it. Each of them reports
when its copy is complete, and the last report activates the bundle. A robot uses a bundle only if it is active, its own
copy is complete, and it has applied the log up to that index.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.errors import try_decode
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.manifest import BundleFault, Manifest, check

Name = Annotated[str, Meta(max_length=64)]


class Announce(msgspec.Struct, array_like=True, frozen=True, tag="aa"):
    """Announces a bundle. The result is '' or the reason for rejection."""

    manifest: Manifest
    needed: Annotated[tuple[Member, ...], Meta(max_length=256)]  # empty: a robot reports a bundle it rejected
    robot: Member = 0  # the robot that submits the announcement
    tick: Count = 0  # by that robot's clock


class Whole(msgspec.Struct, array_like=True, frozen=True, tag="aw"):
    """Reports that a robot's copy of a bundle is complete. The result is '' or the reason why it is ignored."""

    name: Name
    number: Count
    robot: Member


class Active(msgspec.Struct, array_like=True, frozen=True):
    """The active version of a bundle."""

    manifest: Manifest
    index: int  # log index of the activation


class Coming(msgspec.Struct, array_like=True, frozen=True):
    """A bundle that is announced but not yet active."""

    manifest: Manifest
    missing: tuple[int, ...]  # robots that have not reported a complete copy


Request = Announce | Whole
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Request] = msgspec.msgpack.Decoder(Request)
_State = tuple[dict[str, Active], dict[str, Coming]]
_state_decoder: msgspec.msgpack.Decoder[_State] = msgspec.msgpack.Decoder(_State)


def pack(request: Request) -> bytes:
    """Encode a request as a log command."""
    return _encoder.encode(request)


def unwritten(index: int, announced: Announce, proven: bool, why: str) -> str:
    """Keep no journal; the default for `Activations.journal`."""
    return ""


@dataclass(slots=True)
class Activations:
    """The state machine of active and announced bundles.

    Parameters
    ----------
    commanders
        Returns the commanders' keys *as of the entry being applied*. Part of the replicated state.
    journal
        Records an announcement, given its index, whether the signature is valid, and the reason for rejection or ''.
        Returns '' or a reason to reject every announcement. Also part of the replicated state.
    """

    commanders: Callable[[], Collection[PublicKey]]
    journal: Callable[[int, Announce, bool, str], str] = unwritten
    active: dict[str, Active] = field(default_factory=dict)
    coming: dict[str, Coming] = field(default_factory=dict)

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request. A rejected one changes nothing and returns the reason."""
        request = try_decode(_decoder, command)
        if request is None:
            return _encoder.encode("bytes that are no request about bundles")
        if isinstance(request, Announce):
            return _encoder.encode(self._announce(index, request))
        return _encoder.encode(self._whole(index, request))

    def subject(self, command: bytes) -> bytes:
        """Return a command's deduplication key: of several commands with the same key, the first is enough."""
        request = try_decode(_decoder, command)
        return _encoder.encode((request.manifest, request.needed)) if isinstance(request, Announce) else command

    def hurries(self, command: bytes) -> bool:
        """Return whether a command goes ahead of those that wait; never true for bundles."""
        return False

    def _announce(self, index: int, request: Announce) -> str:
        manifest = request.manifest
        known = [each[manifest.name].manifest for each in (self.active, self.coming) if manifest.name in each]
        proven, why = self._objection(request, max([each.number for each in known], default=-1))
        if manifest in known:  # a duplicate, already in the journal
            return why
        why = self.journal(index, request, proven, why) or why
        if not why:
            self.coming[manifest.name] = Coming(manifest, tuple(sorted(set(request.needed))))
        return why

    def _objection(self, request: Announce, newest: int) -> tuple[bool, str]:
        """Return whether a commander signed the bundle, and the reason for rejection or ''."""
        manifest = request.manifest
        try:
            check(manifest, self.commanders())
        except BundleFault as fault:
            return False, str(fault)
        if manifest.number <= newest:
            return True, f"bundle '{manifest.name}' number {manifest.number} is not newer than number {newest}"
        if not request.needed:
            return True, f"bundle '{manifest.name}' number {manifest.number} is for nobody"
        return True, ""

    def _whole(self, index: int, request: Whole) -> str:
        coming = self.coming.get(request.name)
        if coming is None or coming.manifest.number != request.number:
            return f"bundle '{request.name}' number {request.number} is not awaited"
        missing = tuple(robot for robot in coming.missing if robot != request.robot)
        if missing == coming.missing:
            return f"robot {request.robot} is not awaited for bundle '{request.name}'"
        if missing:
            self.coming[request.name] = Coming(coming.manifest, missing)
        else:
            del self.coming[request.name]
            self.active[request.name] = Active(coming.manifest, index)
        return ""

    def renumber(self, change: Renumbering) -> None:
        """Follow a change of the roster. If only removed robots are awaited, the first robot reports in their place."""
        for name, coming in self.coming.items():
            missing = sorted(new for robot in coming.missing if (new := change.of(robot)) is not None)
            self.coming[name] = Coming(coming.manifest, tuple(missing or [0]))

    def snapshot(self) -> bytes:
        """Serialise the active and announced bundles."""
        return _encoder.encode((dict(sorted(self.active.items())), dict(sorted(self.coming.items()))))

    def restore(self, state: bytes) -> None:
        self.active, self.coming = _state_decoder.decode(state)
