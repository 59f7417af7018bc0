"""Hand-made frames of other robots, for tests that drive one agent or one table of neighbours."""

from __future__ import annotations

import msgspec

from swarm_consensus.network.frame import Note, pack_ids


def echo(count, silent=None, tick=0, doubts=()):
    """Return the echo of a robot that hears all, except the `silent` ones, given with their last signs of life."""
    heard = pack_ids(robot for robot in range(count) if robot not in (silent or {}))
    ages = [(robot, tick - last) for robot, last in (silent or {}).items()]
    reports = [(heard, pack_ids(silent))] if silent else []
    doubted = [None if doubts is None else pack_ids(doubts)] * len(reports)
    return Note("echo", msgspec.Raw(msgspec.msgpack.encode((count, 0, heard, b"", reports, ages, doubted))))


def roll_call(count):
    """Return the report of a robot that knows all robots, and knows that they all do."""
    everybody = pack_ids(range(count))
    return Note("here", msgspec.Raw(msgspec.msgpack.encode((everybody, everybody, True))))
