"""Keeps a failure of a user's state machine out of the replicated log."""

from __future__ import annotations

from collections.abc import Callable

from swarm_consensus.agreement.renumbering import Renumbered, Renumbering
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.plugins import where


class GuardedMachine:
    """After its first exception the machine is not called again, since its state may differ from other replicas.

    The log goes on, so that operators' orders are still committed. The snapshot of a failed machine is empty, and a
    replica that restores it fails too instead of continuing from a wrong state.
    """

    def __init__(self, name: str, machine: Machine) -> None:
        self._name, self._machine = name, machine
        self.fault = ""

    def apply(self, index: int, command: bytes) -> bytes:
        return self._try(lambda: bytes(self._machine.apply(index, command) or b""))

    def snapshot(self) -> bytes:
        return self._try(lambda: b"+" + self._machine.snapshot())

    def restore(self, state: bytes) -> None:
        if not state:
            self.fault = f"state machine {self._name} failed before this snapshot of the log was taken"
        self._try(lambda: self._machine.restore(state[1:]) or b"")  # type: ignore[func-returns-value]

    def renumber(self, change: Renumbering) -> None:
        machine = self._machine
        if isinstance(machine, Renumbered):
            self._try(lambda: machine.renumber(change) or b"")  # type: ignore[func-returns-value]

    def _try(self, call: Callable[[], bytes]) -> bytes:
        if not self.fault:
            try:
                return call()
            except Exception as error:
                self.fault = f"state machine {self._name} failed: {where(error)}"
        return b""
