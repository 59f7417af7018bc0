"""Carries a law's messages along the edges of ``mission.graph`` that the radio does not cover.

A robot that does not hear a neighbour of its graph floods a request for it. While a request lasts, all robots pass on
that neighbour's newest messages, as far as their frames have room. Requests belong to an epoch of one second, and
last to the end of the next one, so they cannot circle for ever.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated, NamedTuple

from msgspec import Meta, Raw, Struct, msgpack

from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import Bitmap, Count, Index, unpack_ids

BUDGET = 400  # bytes of others' messages in a frame, unless one alone is longer
_REPEATS = 3  # frames that carry the same message, if no newer one comes
_MOST = 64  # messages in a frame


class Carried(Struct, array_like=True, frozen=True):
    """The messages of one frame of a robot's law. Either may be empty."""

    robot: Index
    tick: Count  # of that frame
    state: bytes  # see `laws.values`
    note: bytes  # `PreferredVelocity.note`


class _Relayed(Struct, array_like=True, frozen=True):
    epoch: Count
    wanted: tuple[Bitmap, Bitmap]  # in that epoch and the one before
    carried: Annotated[tuple[Carried, ...], Meta(max_length=_MOST)]


class _Sending(NamedTuple):
    tick: int  # at which a robot's messages were last passed on
    newest: int  # their tick
    times: int  # how often those were


_NEVER = _Sending(-1, 0, 0)
_decoder = msgpack.Decoder(_Relayed)


class LawRelay:
    """One robot's part. `rate` is in ticks per second."""

    def __init__(self, rate: int) -> None:
        self._rate = rate
        self._wanted: dict[int, int] = {}  # bitmaps by epoch
        self._sent: dict[int, _Sending] = {}

    def hear(self, payload: Raw, tick: int) -> tuple[Carried, ...]:
        """Note the requests of another robot's message, and return what it carries."""
        message = try_decode(_decoder, payload)
        if message is None:
            return ()
        for back, robots in enumerate(message.wanted):
            if abs(message.epoch - back - tick // self._rate) <= 1:
                self._want(message.epoch - back, int.from_bytes(robots, "little"))
        return message.carried

    def message(self, tick: int, missed: int, newest: Callable[[int], Carried | None]) -> bytes | None:
        """Return this tick's payload.

        `missed` is the bitmap of the neighbours that this robot does not hear. `newest` gives a robot's last messages.
        """
        epoch = tick // self._rate
        self._wanted = {each: robots for each, robots in self._wanted.items() if each >= epoch - 1}
        self._want(epoch, missed)
        now, before = self._wanted[epoch], self._wanted.get(epoch - 1, 0)
        if not now | before:
            return None
        wanted = [newest(robot) for robot in sorted(unpack_ids(_packed(now | before)))]
        carried = self._choose(tick, [each for each in wanted if each is not None])
        return msgpack.encode(_Relayed(epoch, (_packed(now), _packed(before)), carried))

    def _want(self, epoch: int, robots: int) -> None:
        self._wanted[epoch] = self._wanted.get(epoch, 0) | robots

    def _choose(self, tick: int, wanted: list[Carried]) -> tuple[Carried, ...]:
        """Return those that fit the budget. The robots take turns, by how long ago each had one."""
        chosen: list[Carried] = []
        left = BUDGET
        for each in sorted(wanted, key=lambda each: self._sent.get(each.robot, _NEVER).tick):
            sent = self._sent.get(each.robot, _NEVER)
            times = sent.times if sent.newest == each.tick else 0
            if times >= _REPEATS:
                continue
            left -= len(msgpack.encode(each))
            if chosen and left < 0:
                break
            chosen.append(each)
            self._sent[each.robot] = _Sending(tick, each.tick, times + 1)
        return tuple(chosen)


def _packed(robots: int) -> bytes:
    return robots.to_bytes((robots.bit_length() + 7) // 8, "little")
