"""Reads an autopilot's parameters, and corrects the wrong ones if that is allowed."""

from __future__ import annotations

from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.parameters import ParameterFault, ParameterValue, Stated, check, names_of, untold
from swarm_consensus.vehicles.mavlink.requests import ParameterRead, Request, Write, decode

ROUND_S = 0.25  # interval between two batches of requests
HANDFUL = 8  # requests per batch; every supported autopilot can queue this many
PATIENCE = 6  # attempts to read an optional parameter, or to set a value


class Tuning:
    """Checks the parameters of one autopilot against the world file, and corrects them if `configure` is true.

    Required parameters are requested until they arrive, because a booting autopilot does not answer. Only after that
    does a missing reply mean that the firmware lacks an optional parameter.
    """

    def __init__(self, autopilot: Autopilot, stated: Stated, configure: bool) -> None:
        self._autopilot, self._stated, self._configure = autopilot, stated, configure
        self._found: dict[str, ParameterValue] = {}
        self._asked = dict.fromkeys(names_of(autopilot.rules), 0)
        self._set: dict[str, int] = {}
        self._due = 0.0
        self._open = self._unread()
        self.faults: tuple[ParameterFault, ...] = ()

    @property
    def read(self) -> bool:
        """Whether every parameter that the firmware has is known."""
        return not self._open

    @property
    def settled(self) -> bool:
        """Whether nothing is left to read or to set."""
        return self.read and not (self._configure and any(map(self._settable, self.faults)))

    def take_parameter(self, name: str, value: float, kind: int) -> None:
        """Process the fields of a PARAM_VALUE."""
        if name in self._asked:
            self._found[name] = ParameterValue(decode(value, kind) if self._autopilot.bytewise else value, kind)
            self.faults = tuple(check(self._autopilot.rules, self._found, self._stated))
            self._open = self._unread()

    def wrong(self) -> str:
        """Return why the parameters do not allow a flight, or ''."""
        name = self._autopilot.name
        if self._open:
            overdue = self._open[0] if self._asked[self._open[0]] > PATIENCE else ""
            return f"{name} does not report its parameter {overdue}" if overdue else f"reading {name}'s parameters"
        if not self.faults:
            return ""
        if not self.settled:
            return f"setting {name}'s parameters"
        more = f" (and {len(self.faults) - 1} more)" if len(self.faults) > 1 else ""
        settable = not self._configure and self.faults[0].repair is not None
        return f"parameter {self.faults[0]}{more}{'; configure:=true sets it' if settable else ''}"

    def tick(self, now: float, write: bool) -> list[Request]:
        """Return the requests that are due at a time, s. `write` is true if parameters may be set now."""
        if now < self._due:
            return []
        self._due = now + ROUND_S
        if self._open:
            names = sorted(self._open, key=self._asked.__getitem__)[:HANDFUL]
            for name in names:
                self._asked[name] += 1
            self._open = self._unread()
            return [ParameterRead(name) for name in names]
        if not (self._configure and write):
            return []
        self._due = now + 4 * ROUND_S
        requests: list[Request] = []
        for fault in [fault for fault in self.faults if self._settable(fault)][:HANDFUL]:
            self._set[fault.name] = self._set.get(fault.name, 0) + 1
            requests += [
                Write(fault.name, fault.repair or 0.0, self._found[fault.name].kind, self._autopilot.bytewise),
                ParameterRead(fault.name),  # only the value that is read back counts
            ]
        return requests

    def _unread(self) -> list[str]:
        rules = self._autopilot.rules
        missing = untold(rules, self._found)
        if missing:
            return [name for rule in rules if rule.names.keys() & missing for name in rule.names]
        known = {name for rule in rules if self._found.keys() & rule.names.keys() for name in rule.names}
        return [name for name, n in self._asked.items() if n < PATIENCE and name not in known | self._found.keys()]

    def _settable(self, fault: ParameterFault) -> bool:
        return fault.repair is not None and self._set.get(fault.name, 0) < PATIENCE
