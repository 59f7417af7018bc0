"""Runs a member's job functions, each in a thread of its own."""

from __future__ import annotations

import threading
from collections.abc import Callable
from pathlib import Path

from swarm_consensus.agreement.job_client import MemberJobs
from swarm_consensus.agreement.trigger import Attempt, MissedRule


class JobRunner:
    """The threads of a member's jobs. `changed` guards `client`; `wake` makes the protocol thread take a step."""

    def __init__(
        self, client: MemberJobs, changed: threading.Condition, wake: Callable[[], object], folder: Path
    ) -> None:
        self._client, self._changed, self._wake, self._folder = client, changed, wake, folder
        self._work: dict[str, Callable[[int], object]] = {}

    def add(self, name: str, do: Callable[[int], object], every_s: int, missed: str, expires_s: int) -> None:
        """Register a job; see `Member.job`."""
        with self._changed:
            self._work[name] = do
            self._client.keep(name, every_s, MissedRule(missed == "latest", expires_s))
        self._wake()

    def start_due(self) -> None:
        """Start the attempts that are due. Call after each step of the protocol, with `changed` held."""
        for name, attempt in self._client.due.items():
            threading.Thread(target=self._do, args=(name, attempt), name=f"job {name}", daemon=True).start()
        self._client.due.clear()

    def close(self) -> None:
        """Start no further attempt. Call without `changed` held, while the protocol thread still runs."""
        with self._changed:
            self._client.schedules.clear()

    def _do(self, name: str, attempt: Attempt) -> None:
        done = False
        try:
            self._work[name](attempt.number)
            done = True
        finally:
            with self._changed:
                self._client.end(name, attempt, done)
            self._wake()
