"""Delivers an operator's word about a robot to the running robots, and explains their reply."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.ground_station.fleet.additions import additions_of, load_additions
from swarm_consensus.ground_station.fleet.changes import open_fleet
from swarm_consensus.ground_station.fleet.record import GROUND, KEYS, seal_of
from swarm_consensus.network import key_files
from swarm_consensus.network.kinds import SEALED
from swarm_consensus.robot.admission.notices import (
    FLEET,
    VALID_S,
    NoticeOutcome,
    Word,
    WordKind,
    notice_id,
    pack_notice,
    replies,
)
from swarm_consensus.robot.identity import Trust
from swarm_consensus.scenario.identities import swarm_of
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.systems.operators.public import listener

AGAIN_S = 0.25  # between two transmissions
SETTLE_S = 2.0  # after a refusal, for which another robot may still accept
_DONE: dict[WordKind, str] = {
    "away": "{name} is away: the robots do not wait for it or avoid its place",
    "parked": "{name} is parked: the robots outside the parking areas do not wait for it",
    "retire": "{name} is retired and never joins again",
}
_REFUSED = {
    NoticeOutcome.RUNNING: "{name} is running. Stop it, move it, wait {lost:g} s and repeat",
    NoticeOutcome.NO_QUORUM: (
        "the robots in range are no quorum, so others may be moving out of range. Start more robots; or, if you have"
        " made sure that all others are switched off, repeat on the command line with --force"
    ),
    NoticeOutcome.UNKNOWN: "it knows no robot {name}. Its folder is from another 'swarm fleet make': copy it again",
    NoticeOutcome.EXPIRED: (
        f"this computer's clock differs from the robots' by {{ahead:+.0f}} s, must be within {VALID_S} s."
        " Synchronise the clocks; in a simulation, add --sim-time"
    ),
    NoticeOutcome.FORGED: f"its keys/{FLEET}.pub is missing or not this fleet's. Copy its folder again, and restart it",
}


class Courier:
    """Repeats words about one robot, one after the other, until each is accepted or one is refused.

    It has no clock or socket: the caller passes the Unix time in s, and moves the packets.

    Parameters
    ----------
    fleet
        The fleet's folder.
    name
        The robot.
    kinds
        The words, in order.
    force
        The operator states that no robot is running out of radio range.
    sim_time
        Date the words by the robots' frames, for a simulation. On real robots, one with a wrong clock could thereby
        obtain a word that becomes valid later.

    Raises
    ------
    InputError, KeyFault
        If the fleet cannot change, has no such robot, or lacks a key.
    """

    def __init__(
        self, fleet: Path, name: str, kinds: Sequence[WordKind], force: bool = False, sim_time: bool = False
    ) -> None:
        record, scenario = open_fleet(fleet)
        self._names, keys, self._swarm = roster_names(scenario), fleet / GROUND / KEYS, swarm_of(scenario)
        if name not in self._names:
            raise InputError([f"{fleet}: no robot is named '{name}'{nearest(name, self._names)}"])
        if "parked" in kinds and not scenario.parking_m:
            raise InputError([f"--parked needs parking_m in the world file, which '{scenario.name}' lacks"])
        seal = seal_of(record, scenario)
        self._key = None if seal == "none" else key_files.private_key(keys, FLEET)
        self._verifier = listener(scenario, self._names, seal, keys)
        if seal == "none" and scenario.security is None:
            self._additions = tuple(map(pack_notice, additions_of(scenario, None)))
        else:
            ring = tuple(key_files.identity(keys, each) for each in self._names)
            self._additions = load_additions(keys, scenario, Trust(self._swarm, seal, ring))
        self.domain = record.starting.domain
        self.accepted: list[WordKind] = []
        self._name, self._pending, self._force, self._control = name, list(kinds), force, scenario.control
        self._sent: set[bytes] = set()  # IDs of the pending word, which is signed again before it expires
        self._refusals: dict[NoticeOutcome, str] = {}  # each with the first robot that gave it
        self._refused_at: float | None = None
        self._ahead: float | None = None  # s, of this clock relative to the last frame; None: no frame yet
        self._rejected = False  # a frame could not be verified
        self._sim_time, self._is_retired = sim_time, name in record.retired

    def packets(self, now: float) -> list[bytes]:
        """Return the packets to send now."""
        if not self._pending:
            return []
        if self._sim_time:
            if self._ahead is None:
                return []
            now -= self._ahead
        second = int(now) - int(now) % (VALID_S // 4)
        packet = pack_notice(Word(second, self._name, self._pending[0], self._force), self._key, self._swarm)
        self._sent.add(notice_id(packet))
        # The robots have not heard of a robot that was added but never started.
        return [*(self._additions if NoticeOutcome.UNKNOWN in self._refusals else ()), packet]

    def take(self, packet: bytes, now: float) -> None:
        """Read a packet from the radio."""
        frame = self._verifier.frame(packet, int(now))
        if frame is None or frame.sender >= len(self._names):
            self._rejected = self._rejected or packet[:2] == SEALED
            return
        self._ahead = now - frame.tick / self._control.rate_hz
        for notice, outcome in replies(frame):
            if notice not in self._sent:
                continue
            if outcome is NoticeOutcome.DONE:
                self.accepted.append(self._pending.pop(0))
                self._sent, self._refusals, self._refused_at = set(), {}, None
            else:
                self._refusals.setdefault(outcome, self._names[frame.sender])
                self._refused_at = self._refused_at or now

    def is_finished(self, now: float) -> bool:
        """Return whether all words are accepted, or one is refused."""
        return not self._pending or (self._refused_at is not None and now - self._refused_at >= SETTLE_S)

    def confirmations(self) -> list[str]:
        """Return a sentence for each accepted word."""
        lines = [_DONE[kind].format(name=self._name) for kind in self.accepted]
        if self.accepted == ["away"] and not self._is_retired:
            lines[0] += ". It joins again when it is started"
        if self.accepted == ["retire"]:
            lines.append(f"Once it is off the site, run 'swarm fleet away {self._name}': until then it is an obstacle")
        return lines

    def failure(self, wait: float, domain: str) -> str:
        """Return why a word is not accepted after `wait` s in a ROS domain, and the repair; '' if all are."""
        if not self._pending:
            return ""
        if self._refusals:
            outcome = min(self._refusals)
            reason = _REFUSED[outcome].format(name=self._name, lost=self._control.lost_after_s, ahead=self._ahead)
            return f"{self._refusals[outcome]} refuses: {reason}"
        if self._ahead is not None:
            return f"robots are in range, but none replied in {wait:g} s: check them with 'swarm preflight', and repeat"
        if self._rejected:
            return "the robots in range have other keys or another world name than this fleet; check --fleet"
        return (
            f"no robot is in range: no frame arrived in {wait:g} s in ROS_DOMAIN_ID {domain}. Only running robots store"
            " this, so start them or move closer, and repeat"
        )
