"""Log time: a replicated wall clock that no single faulty clock can move.

Each robot reports its time with every request that it submits, and also periodically. Log time is the second highest of
the robots' latest reports, and never decreases. One fast clock therefore cannot advance it, and one slow clock cannot
hold it back while two others report. With fewer than three robots the highest report is used, because a key should
expire too early rather than too late. Log time depends only on the log, so all robots agree on it.
"""

from __future__ import annotations

APART = 60  # s; largest lag of a request's timestamp behind log time, from latency or a slow clock


class Clocks:
    """The times reported by a swarm of `count` robots, in Unix seconds."""

    def __init__(self, count: int) -> None:
        self._count = count
        self._stated: dict[int, int] = {}  # latest report of each robot
        self.now: int | None = None  # log time; None until enough robots have reported

    def state(self, robot: int, second: int) -> None:
        """Record a robot's report of the time."""
        if robot >= self._count:
            return
        self._stated[robot] = second
        rank = 2 if self._count > 2 else 1
        if len(self._stated) >= rank:
            agreed = sorted(self._stated.values())[-rank]
            self.now = agreed if self.now is None else max(self.now, agreed)

    def objection(self, name: str, expires: int, stated: int) -> str:
        """Return why the key of `name`, valid until `expires`, is rejected for a request timed `stated`, or ''."""
        if self.now is None:
            return f"the key of {name} expires, and the log does not know the time so far: too few robots stated theirs"
        if max(self.now, stated) >= expires:
            whose = "by the log" if self.now >= expires else "by the robot that brought the request"
            return f"the key of {name} expired at second {expires}; {whose} it is {max(self.now, stated)}"
        if stated < self.now - APART:
            return (
                f"the key of {name} expires, and the request was brought at second {stated}, when by the log it is "
                f"{self.now}: it was too long on its way, or the clock of the robot that brought it is behind"
            )
        return ""

    def snapshot(self) -> tuple[dict[int, int], int | None]:
        """Return the reports and the log time."""
        return dict(sorted(self._stated.items())), self.now

    def restore(self, state: tuple[dict[int, int], int | None]) -> None:
        self._stated, self.now = dict(state[0]), state[1]
