"""Stops robots whose world files differ in a safety-relevant setting, or whose releases differ in their `PROTOCOL`.

Each robot sends its `Fingerprint` as a note. A robot that receives a different one uses no frame of that sender, and
stops until the sender is silent or matches. A robot that has never sent one matches.

If only the sites differ, and the log can say which is in force, the frames are used. A robot that starts stands
until it has.
"""

from __future__ import annotations

from collections.abc import Sequence
from hashlib import blake2b
from typing import Final

import msgspec
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import DecodedFrame, decode_frame
from swarm_consensus.network.frame import FrameError, Note, packed
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.fingerprint import LONGEST_NAME, Fingerprint, FingerprintNote, code_of
from swarm_consensus.safety.reasons import Hold, Reason

TOPIC: Final = "world"
# Raise it when a proof comes to assume of other robots what those of earlier releases do not keep.
PROTOCOL: Final = b"\x01"
_PROTOCOL_SECTION: Final = code_of("protocol")
_MARK: Final = b"\xa5world"  # how that topic appears in a packet
_REPAIR: Final = "give all robots the same file"
_decoder: Final = msgspec.msgpack.Decoder(FingerprintNote)


class _Difference:
    def __init__(self, report: FingerprintNote, hold: Hold, tick: int) -> None:
        self.report = report
        self.hold = hold
        self.noted = tick  # of the sender's last different fingerprint
        self.heard = tick  # of its last frame


class WorldCheck:
    """One robot's comparison of fingerprints. It does nothing if `config` has none.

    Attributes
    ----------
    is_site_known
        Set it once the log has said which site is in force, or a quorum with the same site has admitted this robot.
    other_site
        The last tick at which a robot with the same fleet's settings had another site; -1 if none has.
    """

    def __init__(self, config: AgentConfig) -> None:
        self._config = config
        self._every: int = config.rate  # ticks between the notes of a running robot
        self._own: Fingerprint | None = None
        self._digest = b""
        self._required = b""  # how the digest of a usable frame begins
        self._short: tuple[Raw, ...] = ()
        self._full: tuple[Raw, ...] = ()
        self.follow_site()
        self.is_site_known = False
        self.other_site = -1
        self._site_difference: _Difference | None = None
        self._differences: dict[int, _Difference] = {}  # by the sender's index
        self._unverified: _Difference | None = None
        self._hold: Hold | None = None

    def follow_site(self) -> None:
        """Send and compare the fingerprint that the configuration has now."""
        own = self._own = self._config.fingerprint
        if own is not None:
            name = self._config.roster[self._config.index].name[:LONGEST_NAME]
            self._required = _under_protocol(own.fleet or own.digest)
            self._digest = self._required + own.site
            self._short = _note((self._digest,))
            self._full = _note((self._digest, name, {**own.sections, _PROTOCOL_SECTION: PROTOCOL}))

    def accepts(self, frame: DecodedFrame, tick: int) -> bool:
        """Read the fingerprint in a frame that the inbox has accepted, and return whether the frame may be used."""
        report, sender = _report_in(frame, self._digest), int(frame.sender)
        if report is not None and report.digest != self._digest:
            if not report.digest.startswith(self._required):
                self._differences[sender] = self._difference(self._differences.get(sender), report, sender, tick)
                return False
            self.other_site = tick
            self._site_difference = self._difference(self._site_difference, report, sender, tick)
        known = self._differences.get(sender) if self._differences else None
        if known is None:
            return True
        # With different rosters two robots may share an index, and the one that matches must not speak for both.
        if report is not None and abs(tick - known.noted) > self._config.max_age:
            del self._differences[sender]
            return True
        known.heard = tick
        return False

    def refused(self, data: bytes, sender: int | None, tick: int) -> None:
        """Read a frame that the inbox has refused, as it does all those of a robot with another ``control.rate_hz``.

        `sender` is the authenticated sender; None in a world without authentication, where the roster's are trusted.
        """
        frame = self._differing(data)
        if frame is None:
            return
        robot, config = int(frame.sender), self._config
        if robot != config.index and robot < len(config.roster) and (sender is None or sender == robot):
            self.accepts(frame, tick)
        else:
            self._suspect(frame, tick)

    def overhear(self, packets: Sequence[bytes], tick: int) -> None:
        """Read packets that may have failed authentication. Anyone can send them, so they only affect a text."""
        for packet in packets:
            frame = self._differing(inside(bytes(packet)))
            if frame is not None:
                self._suspect(frame, tick)
                return

    def _differing(self, data: bytes) -> DecodedFrame | None:
        """Decode a frame only if it has another fingerprint: a robot on a shared medium receives each of its own."""
        if _MARK not in data or self._required in data:
            return None
        try:
            return decode_frame(data)
        except FrameError:
            return None

    def _suspect(self, frame: DecodedFrame, tick: int) -> None:
        report = _report_in(frame, self._digest)
        if report is not None and not report.digest.startswith(self._required):
            self._unverified = self._difference(self._unverified, report, -1, tick)

    def _difference(self, known: _Difference | None, report: FingerprintNote, sender: int, tick: int) -> _Difference:
        if known is not None and known.report.digest == report.digest and (known.report.name or not report.name):
            known.noted = known.heard = tick
            return known
        assert self._own is not None
        name = report.name or ("another robot" if sender < 0 else self._config.roster[sender].name)
        sections = dict(report.sections)
        if report.name and sections.pop(_PROTOCOL_SECTION, None) != PROTOCOL:
            text = f"{name} runs a release with another protocol: install one release on all robots"
        else:
            settings = self._own.differences(sections) if report.name else []
            where = f" in {', '.join(settings)}" if settings else ""
            text = f"the world file of {name} differs{where}: {_REPAIR}"
        return _Difference(report, Hold(Reason.WORLD_DIFFERS, text, name), tick)

    def update(self, tick: int) -> None:
        """Forget silent senders. Call it after this tick's frames."""
        site = self._site_difference
        if not self._differences and self._hold is None and self._unverified is None and site is None:
            return
        patience = self._config.lost_after
        self._differences = {
            sender: known for sender, known in self._differences.items() if abs(tick - known.heard) <= patience
        }
        self._hold = self._differences[min(self._differences)].hold if self._differences else None
        if site is not None and abs(tick - site.heard) > patience:
            self._site_difference = None
        elif site is not None and not self.is_site_known:
            self._hold = self._hold or site.hold
        if self._unverified is not None and abs(tick - self._unverified.heard) > patience:
            self._unverified = None

    def stop(self, hold: Hold | None) -> Hold | None:
        """Return why the robot must stop, given a stop for lack of frames, which unverified frames may explain."""
        if self._hold is not None or hold is None or self._unverified is None:
            return self._hold or hold
        return Hold(
            hold.reason, f"{hold.text}; by unverified frames, {self._unverified.hold.text}", hold.detail, hold.awaited
        )

    def urgent(self, is_out: bool) -> tuple[Raw, ...]:
        """Return the note that this tick's frame must carry. `is_out`: the robot has finished its start-up."""
        return () if is_out and self._hold is None and self._site_difference is None else self._short

    def spare(self, tick: int) -> tuple[Raw, ...]:
        """Return the note with all sections if it is due, for the space that is left in this tick's frame."""
        is_asked = self._hold is not None or self._unverified is not None or self._site_difference is not None
        return self._full if is_asked or (tick + self._config.index) % self._every == 0 else ()


def _under_protocol(digest: bytes) -> bytes:
    """Return the form in which a digest is sent. Stored files keep the digest itself, so they outlast a protocol."""
    return blake2b(digest, digest_size=len(digest), person=PROTOCOL).digest()


def _note(report: object) -> tuple[Raw, ...]:
    return (packed(Note(TOPIC, Raw(msgspec.msgpack.encode(report)))),)


def _report_in(frame: DecodedFrame, own: bytes) -> FingerprintNote | None:
    """Return a frame's last readable report; None also if this robot has no digest of its `own` to compare."""
    found: FingerprintNote | None = None
    for remark in frame.remarks:
        if remark.topic == TOPIC and remark.words is not None and own:
            try:
                found = remark.meaning = remark.meaning or _decoder.decode(remark.words)
            except UNREADABLE:
                continue
    return found
