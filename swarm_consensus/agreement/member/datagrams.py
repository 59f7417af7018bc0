"""The datagrams between members: version, sender, authentication and replay protection.

=========  =====  =====================================================================================
field      bytes
=========  =====  =====================================================================================
marker     1      0xC1, which MessagePack never uses, so 0.2.0 (format 1) drops the datagram
version    1
kind       1      plain, authenticated, or a notice of the receiver's ticket
sender     1      its index among the sorted peers
group      4      hash of the group's name and the peers
clock      4      the sender's Unix time, s
ticket     8      the receiver's random number of this start; absent from a plain datagram
counter    5      increases with each datagram for that ticket; absent from a plain datagram
payload
MAC        16     keyed BLAKE2b of all the above; absent from a plain datagram
=========  =====  =====================================================================================

The MAC key of each direction is derived from the pair's X25519 secret, both names, the group and its peers. A receiver
accepts only its own ticket, and each counter once within a sliding window. It answers any other authentic datagram with
a notice of its ticket and highest counter. A recording is therefore worthless even after a restart, and nothing depends
on a disk or a clock. The sender accepts a notice only if it names the ticket that the sender is using; that is random
at first, so a recorded notice cannot lead back to an older ticket.
"""

from __future__ import annotations

import hmac
import logging
import os
import struct
import time
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from hashlib import blake2b
from pathlib import Path

import msgspec

from swarm_consensus.network import key_files
from swarm_consensus.network.keys import KeyFault

MARKER, VERSION = 0xC1, 2
PLAIN, SEALED, NOTICE = range(3)
HEAD, TICKET, COUNTER, MAC = 12, 8, 5, 16  # bytes
WINDOW = 1024  # counters below the highest that are still accepted, once each
_HEAD = struct.Struct("!BBBB4sI")
_logger = logging.getLogger(__name__)


@dataclass(slots=True)
class _Channel:
    """The keys and counters of both directions between this member and one peer."""

    send_key: bytes
    receive_key: bytes
    expires: int  # Unix time; 0 for never
    ticket: bytes = field(default_factory=lambda: os.urandom(TICKET))  # the peer's, once it has sent a notice
    sent: int = 0
    highest: int = 0
    seen: int = 1  # bit i: counter `highest - i` was accepted
    noticed: float = 0.0  # time of the last notice to the peer

    def take(self, counter: int) -> bool:
        """Record a counter; return False if it was seen before or is below the window."""
        behind = self.highest - counter
        if behind < 0:
            self.seen, self.highest = (self.seen << min(-behind, WINDOW) | 1) % (1 << WINDOW), counter
        elif behind >= WINDOW or self.seen >> behind & 1:
            return False
        else:
            self.seen |= 1 << behind
        return True


def _hash(*parts: str, size: int, key: bytes = b"") -> bytes:
    return blake2b(msgspec.msgpack.encode(parts), digest_size=size, key=key).digest()


def _mac(key: bytes, data: bytes) -> bytes:
    return blake2b(data, digest_size=MAC, key=key).digest()


def _channels(own: str, peers: Sequence[str], group: str, keys: Path) -> dict[int, _Channel]:
    private, channels = key_files.private_key(keys, own), {}
    if key_files.identity(keys, own).key != private.public:
        raise KeyFault(f"{keys / own}.pub does not belong to {own}.key; copy both from where the key was made")
    for index, peer in enumerate(peers):
        if peer != own:
            identity = key_files.identity(keys, peer)
            secret = private.shared_secret(identity.key)
            out = _hash("member", group, own, peer, *peers, size=32, key=secret)
            back = _hash("member", group, peer, own, *peers, size=32, key=secret)
            channels[index] = _Channel(out, back, identity.expires)
    return channels


class Datagram(msgspec.Struct, frozen=True):
    """An accepted datagram."""

    sender: int
    clock: int  # the sender's Unix time, s
    payload: bytes


class MemberWire:
    """Wraps and checks the datagrams of member `own`, and counts those that it refuses. Not thread-safe.

    `peers` are the sorted names of all members. `keys` is a folder of `swarm keys`, or None for no authentication.
    `send` takes a peer's name and a datagram. Raises `KeyFault` if a key is missing or unusable.
    """

    def __init__(
        self, own: str, peers: Sequence[str], group: str, keys: Path | None, send: Callable[[str, bytes], None]
    ) -> None:
        self.refused: Counter[str] = Counter()  # by explanation
        self._own, self._peers, self._send = peers.index(own), peers, send
        self._group, self._ticket = _hash(group, *peers, size=4), os.urandom(TICKET)
        self._channels = None if keys is None else _channels(own, peers, group, keys)

    def greet(self) -> None:
        """Exchange tickets with the peers that are running, so that the first real messages are accepted."""
        for peer in self._channels or ():
            self.send(peer, b"")

    def send(self, peer: int, payload: bytes) -> None:
        """Send a payload to a peer."""
        if self._channels is None:
            self._send(self._peers[peer], self._head(PLAIN) + payload)
            return
        channel = self._channels[peer]
        channel.sent += 1
        self._seal(peer, channel, SEALED, channel.ticket + channel.sent.to_bytes(COUNTER, "big") + payload)

    def _head(self, kind: int) -> bytes:
        return _HEAD.pack(MARKER, VERSION, kind, self._own, self._group, int(time.time()) % 2**32)

    def _seal(self, peer: int, channel: _Channel, kind: int, body: bytes) -> None:
        data = self._head(kind) + body
        self._send(self._peers[peer], data + _mac(channel.send_key, data))

    def read(self, data: bytes) -> Datagram | None:
        """Check a datagram; return None if it has no payload to process."""
        if len(data) < HEAD or data[0] != MARKER:
            is_old = data[2:3] == b"r" and data[0] >> 4 == 9  # an array that begins with a Raft message's tag
            self.refuse("from a member of version 0.2.0; update it" if is_old else "that are not from a member")
            return None
        _, version, kind, peer, group, clock = _HEAD.unpack_from(data)
        if version != VERSION:
            self.refuse(f"of format {version}, must be {VERSION}; run the same version on all members")
        elif group != self._group or peer >= len(self._peers):
            self.refuse("from a member with other peers or another group; give all members the same")
        elif peer == self._own:
            self.refuse("with its own name; give each member its own name and address")
        elif (kind == PLAIN) != (self._channels is None):
            has = "has no keys" if kind == PLAIN else "has keys"
            self.refuse(f"from '{self._peers[peer]}', which {has}; give keys to all members or to none")
        elif payload := data[HEAD:] if self._channels is None else self._open(peer, self._channels[peer], data):
            return Datagram(peer, clock, payload)
        return None

    def _open(self, peer: int, channel: _Channel, data: bytes) -> bytes:
        name, now = self._peers[peer], time.time()
        if not hmac.compare_digest(_mac(channel.receive_key, data[:-MAC]), data[-MAC:]):
            self.refuse(f"from '{name}' with a wrong MAC; compare 'swarm keys list' on both members")
            return b""
        if 0 < channel.expires <= now:
            self.refuse(f"from '{name}', whose key has expired; make it a new key")
            return b""
        start = HEAD + TICKET + COUNTER
        ticket, payload = data[HEAD : HEAD + TICKET], data[start:-MAC]
        counter = int.from_bytes(data[HEAD + TICKET : start], "big")
        if data[2] == NOTICE:
            if ticket == channel.ticket:
                channel.ticket, channel.sent = payload, max(channel.sent, counter)
            return b""
        if ticket == self._ticket and channel.take(counter):
            return payload
        if payload:
            self.refuse(f"from '{name}' that were duplicated or sent before a restart", logging.DEBUG)
        if abs(now - channel.noticed) >= 0.05:  # bounds the traffic that replays can cause
            channel.noticed = now
            self._seal(peer, channel, NOTICE, ticket + channel.highest.to_bytes(COUNTER, "big") + self._ticket)
            self.send(peer, b"")  # the peer may have restarted and have a new ticket
        return b""

    def refuse(self, why: str, level: int = logging.WARNING) -> None:
        """Count a refused datagram, and log the first of each kind."""
        text = f"datagrams {why}"
        self.refused[text] += 1
        if self.refused[text] == 1:
            _logger.log(level, "member '%s' refuses %s", self._peers[self._own], text)
