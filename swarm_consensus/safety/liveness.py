"""Whether a robot may move as far as the radio is concerned: it hears a quorum, and a quorum hears it."""

from __future__ import annotations

from mypy_extensions import i64

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.lease import Lease, bits_from
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.quorum import is_majority


class Liveness:
    """The quorum is that of the `ledger` if there is one, and otherwise a majority of the roster.

    Attributes
    ----------
    present
        Bitmap of the robots that were recently alive, including this one.
    has_quorum, has_lease
        Whether they are a quorum, and whether a quorum has recently heard this robot (`Lease`).
    casting
        Bitmap of the robot that breaks a tie if there is no ledger.
    """

    def __init__(self, config: SafetyConfig, boot: int, ledger: Ledger | None = None) -> None:
        self._ledger = ledger
        self._starts_linked = bool(config.start_links)
        self._everybody: int = (1 << len(config.roster)) - 1
        self._max_age: i64 = config.max_age
        self._lost_after: i64 = config.lost_after
        self.lease = Lease(config, self.is_quorum, self._running)
        self.present = 0
        self.casting = 1
        self.has_quorum = False
        self.has_lease = False
        self.boot: i64 = 0  # tick at which this robot was switched on
        self.tick: i64 = 0  # of the last update
        self._still_until: i64 = 0
        self.switch_on(boot)

    def switch_on(self, tick: i64) -> None:
        """Set the first tick. After a restart, the robot waits until the others know of it."""
        self.boot = tick
        self.tick = tick
        self._still_until = 0 if self._starts_linked else tick + self._lost_after
        self.lease.switch_on(tick)

    def is_quorum(self, robots: int) -> bool:
        if self._ledger is not None:
            return self._ledger.is_quorum(robots)
        return is_majority(robots, self._everybody & ~robots, self.casting)

    def needs_admission(self, robot: int) -> bool:
        """Return whether a robot has shut down or is retired, and cannot move before a quorum has admitted it again.

        One that was removed without a quorum may never hear of that, and be a quorum by its own ledger.
        """
        ledger = self._ledger
        if ledger is None or not ledger.is_gone(robot):
            return False
        seat = ledger.seats[robot]
        return seat.place is not None or (seat.retired and not (seat.forced or seat.pending))

    @property
    def may_be_split(self) -> bool:
        """Whether robots were removed without a quorum, so that two quorums need not share a robot."""
        return self._ledger is not None and any(seat.forced for seat in self._ledger.seats)

    def parked_at(self, robot: int) -> complex | None:
        """Return where a robot has shut down, m; None if it is running, or an operator has said where it is."""
        place = None if self._ledger is None else self._ledger.seats[robot].place
        return None if place is None else complex(place[0], place[1]) / 100.0

    def _running(self) -> int:
        return self._everybody if self._ledger is None else self._ledger.members | self._ledger.joiners

    def begin(self, tick: i64) -> None:
        """Call this before a tick's frames are read, so that a lapse during skipped ticks is not missed."""
        if tick > self.tick + 1 and not self.lease.is_granted(tick - 1 - self._lost_after):
            self.wait_to_be_heard(tick)

    def update(self, tick: i64) -> None:
        """Stop without a quorum or a lease. A robot that regains both waits until the others have noticed."""
        newest: i64 = tick - max(self._lost_after - self._max_age, self._max_age)
        if self._ledger is not None:
            self.present = bits_from(self.lease.last, max(newest, self.boot + 1))
        else:  # at its start, every robot counts as alive
            self.present = self._everybody if newest <= self.boot else bits_from(self.lease.last, newest)
        self.tick = tick
        self.has_quorum = self.is_quorum(self.present)
        self.has_lease = self.lease.is_granted(tick - self._lost_after)
        if not (self.has_quorum and self.has_lease):
            self.wait_to_be_heard(tick)

    def note_admitted(self, tick: i64, by_all: bool) -> None:
        """Wait a whole epoch, in which the links form. If all robots have acknowledged this one, that is enough."""
        linked: i64 = (tick // self._max_age + 2) * self._max_age
        self._still_until = linked if by_all else max(linked, self._still_until)

    def wait_to_be_heard(self, tick: i64) -> None:
        """Stop until no robot can still take this one to be stationary."""
        self._still_until = tick + self._lost_after

    def quorate(self, tick: int) -> bool:
        """Return whether the robot has had its quorum and its lease for long enough to move."""
        return tick >= self._still_until
