"""The site in force, as a station follows it, and the upload of an update. See docs/specification/site-updates.md."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cached_property

import msgspec
import numpy as np

from swarm_consensus.errors import try_decode
from swarm_consensus.ground_station.client.errors import UnconfirmedError
from swarm_consensus.ground_station.client.questions import Questions, StationPacket, Steps
from swarm_consensus.network.frame import Frame, notes_of
from swarm_consensus.network.manifest import BundleFault, Manifest
from swarm_consensus.robot.fingerprint import HALF, Fingerprint, FingerprintNote
from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.radio.world_check import TOPIC
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.fingerprint import fingerprint_of, takes_updates
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.systems.site_updates.public import (
    LARGEST,
    PACKETS_S,
    UpdateProgress,
    newest_report,
    progress_of,
    read_site,
    upload_packets,
    with_site,
)

_LOOK_S = 0.25  # between two looks at the statuses
_AGAIN_S = 3.0  # after an attempt to fetch a site has failed
_note_decoder = msgspec.msgpack.Decoder(FingerprintNote)
_page_decoder = msgspec.msgpack.Decoder(tuple[int, bytes])


class SiteVersions(msgspec.Struct, frozen=True):
    """The versions of the site."""

    version: int | None  # in force; null while no robot is heard
    is_current: bool  # the gateway's places and zones are those of that version
    robots: dict[str, int | None]  # the version that each obeys; null if it is silent
    coming: int | None = None  # the update that is under way
    stage: str = ""  # of that: fetch or joint
    waiting: tuple[str, ...] = ()  # the robots that have not completed that stage


class FleetSite:
    """`on_change` gets each new `world`.

    Attributes
    ----------
    world
        The station's world, with the site that is in force as far as the station has fetched it.
    """

    def __init__(
        self,
        scenario: Scenario,
        questions: Questions,
        statuses: Callable[[], Mapping[str, Status | None]],
        clock: Callable[[], float],
        on_change: Callable[[Scenario], None],
    ) -> None:
        self.world = self._file = scenario
        self._questions = questions
        self._statuses = statuses
        self._clock = clock
        self._on_change = on_change
        self._fetched: tuple[bytes, bytes] | None = None  # the digest and the packed site of `world`
        self._heard = b""  # the digest of the site in the last frame that had one
        self._is_following = False

    @cached_property
    def _robots(self) -> tuple[PlacedRobot, ...]:
        return tuple(place(self._file, np.random.default_rng(0)))

    @cached_property
    def _own(self) -> Fingerprint:
        return fingerprint_of(self._file, self._robots)

    def rebase(self, scenario: Scenario) -> None:
        """Take the fleet's settings from a new copy of the world file, and keep the site in force."""
        digest = self._digest
        self.world = self._file = scenario
        del self._robots, self._own
        if self._fetched is not None and digest != self._own.site:
            self.world = with_site(scenario, read_site(self._fetched[1]))
        else:
            self._fetched = None
        self._on_change(self.world)

    def take_frame(self, frame: Frame) -> None:
        for note in notes_of(frame, TOPIC) if self._is_following else ():
            found = try_decode(_note_decoder, note.words)
            if found is not None:
                self._heard = found.digest[HALF:]

    @property
    def _digest(self) -> bytes:
        own = self._own.site
        return own if self._fetched is None else self._fetched[0]

    @property
    def _in_force(self) -> bytes:
        """Robots report no digest while the log has no version, and then all have the site of their folders."""
        with suppress(ValueError):
            return bytes.fromhex(newest_report(self._statuses().values()).digest) or self._heard
        return b""

    @property
    def is_current(self) -> bool:
        """Whether robots have confirmed the site of `world`."""
        return not takes_updates(self._file) or self._in_force == self._digest

    def versions(self) -> SiteVersions:
        statuses = self._statuses()
        report = newest_report(statuses.values())
        return SiteVersions(
            version=report.version if any(statuses.values()) else None,
            is_current=self.is_current,
            robots={name: None if status is None else status.site_version for name, status in statuses.items()},
            coming=report.newest if report.coming else None,
            stage=report.stage,
            waiting=report.waiting,
        )

    def follow(self) -> Steps[None]:
        """Fetch each site that comes into force. It ends at once if the site cannot be updated."""
        self._is_following = takes_updates(self._file)
        while self._is_following:
            due, digest = self._clock() + _LOOK_S, self._in_force
            if digest and digest != self._digest:
                try:
                    self._adopt(digest, (yield from self._fetch(digest)))
                except (UnconfirmedError, BundleFault):
                    due = self._clock() + _AGAIN_S
            while self._clock() < due:
                yield

    def _fetch(self, digest: bytes) -> Steps[bytes]:
        data, size = b"", 1
        while len(data) < min(size, LARGEST):
            size, page = yield from self._questions.ask(
                "site_content", _page_decoder, lambda found, _: bool(found[1]), len(data), digest.hex()
            )
            data += page
        return data

    def _adopt(self, digest: bytes, data: bytes) -> None:
        world = with_site(self._file, read_site(data))
        if fingerprint_of(world, self._robots).site != digest:
            raise BundleFault("it is another site")
        self.world = world
        self._fetched = digest, data
        self._on_change(world)

    def upload(
        self,
        manifest: Manifest,
        data: bytes,
        send: Callable[[StationPacket], None],
        tell: Callable[[UpdateProgress], None],
    ) -> Steps[UpdateProgress]:
        """Repeat a signed site until it is in force or refused, and `tell` each change of its progress."""
        packets, told, due = upload_packets(manifest, data), UpdateProgress(), self._clock()
        while told.state not in ("in_force", "refused"):
            progress = progress_of(manifest, self._statuses())
            if progress.state != "sending" and progress != told:  # a silence undoes nothing
                tell(told := progress)
            due = max(due, self._clock() - _LOOK_S)
            while due <= self._clock() and told.state in ("sending", "fetch"):
                send(StationPacket(next(packets)))
                due += 1.0 / PACKETS_S
            yield
        return told
