"""Freshness check for access control: a robot obeys an order only if its copy of the roles is provably recent.

The robot repeatedly requests linearizable reads from the log. A read *requested* at tick a and served at any later time
proves that everything committed before a is applied locally. The robot obeys at tick t of its own clock only if

    t - a <= fresh_ticks,

and it decides by applied state alone. After a revocation commits, no robot obeys the revoked key for longer than

    (fresh_ticks + 1) (1 + clock_drift)  nominal ticks,

whatever the radio does: a partitioned robot stops obeying without receiving any message.

A halt is always safe, so it is obeyed from every locally known operator, whether or not the roles are fresh.

Key expiry is evaluated in log time (`agreement.clocks`), never by a robot's own clock, and acts like a revocation.

References
----------
D. Ongaro, "Consensus: bridging theory and practice", 2014, section 6.4: reads without writing to the log.
"""

from __future__ import annotations

from swarm_consensus.robot.identity import Freshness
from swarm_consensus.systems.operators.roles import ALWAYS, Roles

PAST = 64  # outstanding reads that are tracked; older ones would prove too little anyway


class FreshnessGate:
    """Authorises commands on one robot by its applied `roles`. Times are local ticks; all robots share `settings`."""

    def __init__(self, settings: Freshness, roles: Roles) -> None:
        settings.validate()
        self._settings, self._roles = settings, roles
        self._asked: dict[int, int] = {}  # tick of the request, by read token
        self._fresh_as_of: int | None = None  # tick at which the newest served read was requested
        self._last_asked: int | None = None

    def read_due(self, now: int, crowd: float = 1.0) -> bool:
        """Return whether to request a read; if so, call `asked`.

        The leader answers every robot, so `crowd` stretches the interval, up to half of the freshness bound.
        """
        usual = self._settings.ask_ticks
        interval = max(usual, min(usual * crowd, self._settings.fresh_ticks / 2))
        return self._last_asked is None or now - self._last_asked >= interval

    def asked(self, token: int, now: int) -> None:
        """Record the tick of a read request. Call this before sending the request."""
        self._last_asked = now
        self._asked[token] = now
        while len(self._asked) > PAST:
            del self._asked[next(iter(self._asked))]

    def served(self, token: int) -> None:
        """Record that a read was served and that everything it covers is applied."""
        when = self._asked.pop(token, None)
        if when is not None and (self._fresh_as_of is None or when > self._fresh_as_of):
            self._fresh_as_of = when

    def age(self, now: int) -> int | None:
        """Return the ticks since the local copy was last known to be complete; None if it never was."""
        return None if self._fresh_as_of is None else now - self._fresh_as_of

    def judge(self, author: bytes, action: str, now: int) -> str:
        """Return why a command is denied, for status and journal, or '' if it is allowed.

        `author` is a public key whose signature has been verified, and `action` is one of `roles.ACTIONS`.
        """
        return self._roles.may(author, action) or self.doubt(action, now)

    def doubt(self, action: str, now: int) -> str:
        """Return why the applied roles may be too stale to act on, or ''."""
        if action == ALWAYS:
            return ""
        age = self.age(now)
        if age is None:
            return "roles are not known to be fresh: the log has not answered since this robot started"
        if not 0 <= age <= self._settings.fresh_ticks:
            return f"roles are {age} ticks old, must be at most {self._settings.fresh_ticks}: the log does not answer"
        return ""
