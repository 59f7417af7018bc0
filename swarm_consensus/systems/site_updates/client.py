"""Submits one robot's commands to the `SiteMachine`, each once until its result has come."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from swarm_consensus.agreement.host import LogClient
from swarm_consensus.systems.site_updates.machine import AnnounceSite, Command, ProposeFolder, read_command

_IN_FLIGHT: Final = 4  # commands; excuses for many robots must not fill the queue


class SiteClient(LogClient):
    """`on_refusal` gets an announcement that the log has refused, and the reason."""

    def __init__(self, on_refusal: Callable[[AnnounceSite, str], None]) -> None:
        self._on_refusal = on_refusal
        self._in_flight: dict[object, bytes] = {}  # by subject

    @property
    def is_proposing(self) -> bool:
        """Whether the result of a `ProposeFolder` is outstanding."""
        return any(isinstance(read_command(data), ProposeFolder) for data in self._in_flight.values())

    def send(self, command: Command) -> None:
        subject = command.manifest if isinstance(command, AnnounceSite) else msgspec.msgpack.encode(command)
        if subject not in self._in_flight and len(self._in_flight) < _IN_FLIGHT:
            data = msgspec.msgpack.encode(command)
            if self.submit(data):
                self._in_flight[subject] = data

    def answered(self, command: bytes, result: bytes) -> None:
        self._in_flight = {subject: data for subject, data in self._in_flight.items() if data != command}
        if result and isinstance(found := read_command(command), AnnounceSite):
            self._on_refusal(found, result.decode(errors="replace"))

    def begin_anew(self) -> None:
        self._in_flight = {}
