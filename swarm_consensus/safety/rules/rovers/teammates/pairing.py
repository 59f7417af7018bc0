"""The handover between radio and scanners.

A robot keeps the separation constraint (S2) to every robot of which it has a state, and drops a state only at the age
`keep`. Its frames list the robots whose states are fresh, and thereby promise that constraint for a known time. Two
robots are *paired* while both promises outlast the motion of any command, from an instant at which they were certainly
their separation apart. Paired robots need not slow down for each other's possible hiding places.
"""

from __future__ import annotations

import math
from collections.abc import Container
from typing import NamedTuple

import msgspec
from msgspec import Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.known_places import KnownPlaces
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.margins import Margins
from swarm_consensus.safety.rules.rovers.teammates.promised_areas import PromisedAreas
from swarm_consensus.safety.settings.teammates import TeammateModel

TOPIC = "~pairing"  # users' notes may already have any plain word as their topic
_TRUSTED_S = 10.0  # for which a state bounds where a robot can be; one that is put elsewhere stands for as long
_CLOCKS = 2  # ticks that allow for the offset of two clocks
_decoder = msgspec.msgpack.Decoder(bytes)


class LastState(NamedTuple):
    """A disc that contained a robot's segment at a tick; m."""

    tick: int
    centre: complex
    radius: float


class Pairing:
    """In each tick, call `hear` for each note, then `update`, and send `notes`.

    Attributes
    ----------
    areas
        Where robots are once their states are older than `trusted`, if they have promised that.
    lasts
        For how long the motion that a command has begun may go on, ticks.
    keep
        The age up to which a state constrains this robot, ticks.
    trusted
        The age up to which a state excludes places that its robot cannot have reached, ticks.
    """

    def __init__(
        self, config: SafetyConfig, model: TeammateModel, places: KnownPlaces, margins: Margins, liveness: Liveness
    ) -> None:
        self._config = config
        self._places = places
        self._margins = margins
        self._liveness = liveness
        self._fresh = max(config.max_age // 2, 1)  # ticks, of a state and of a promise
        self.lasts = math.ceil(model.window * config.rate) + _CLOCKS
        self.keep = 2 * self._fresh + self.lasts
        self.trusted = max(round(_TRUSTED_S * config.rate), self.keep)
        self._promised: dict[int, int] = {}  # by robot: tick of its last frame that listed this one
        self._listed = 0  # bitmap for this tick's frame
        self._tick = 0
        self.areas = PromisedAreas(config, model.promise, liveness)
        self.states: dict[int, LastState] = {}
        self.paired: set[int] = set()

    def hear(self, sender: int, tick: int, payload: Raw) -> None:
        """Read the note in a frame with this tick."""
        listed = try_decode(_decoder, payload)
        if listed and int.from_bytes(listed, "little") >> self._config.index & 1:
            self._promised[sender] = max(self._promised.get(sender, tick), tick)

    def update(self, tick: int, doubted: Container[int], is_located: bool, placed_at: int) -> None:
        """`doubted` robots may not be at their states. Unless this one `is_located`, it neither promises nor pairs.

        Nor does it just after the tick at which it was placed, so that every pairing from before lapses.
        """
        places, paired = self._places, set()
        is_ready = is_located and (not placed_at or tick > placed_at + self._fresh + _CLOCKS)
        self._listed = 0
        for robot in range(places.count):
            if robot in doubted:
                self.states.pop(robot, None)
            elif robot != self._config.index and places.ticks[robot] >= 0:
                head, tail = complex(places.x[robot], places.y[robot]), complex(places.u[robot], places.v[robot])
                self.states[robot] = LastState(places.ticks[robot], 0.5 * (head + tail), 0.5 * abs(head - tail))
                if is_ready and tick - places.ticks[robot] < self._fresh and not self._liveness.needs_admission(robot):
                    self._listed |= 1 << robot
                if is_ready and self._is_paired(robot, tick):
                    paired.add(robot)
        self.paired = paired if tick <= self._tick + 1 else set()  # a promise may have lapsed in missed ticks
        self._tick = tick

    def _is_paired(self, robot: int, tick: int) -> bool:
        places = self._places
        is_promised = min(self._promised.get(robot, -math.inf), places.ticks[robot]) >= tick - self._fresh
        is_apart = places.gap[robot] - places.rho_running[robot] >= self._margins.apart[robot]
        return is_promised and (is_apart or robot in self.paired)

    def is_known_to(self, robot: int, since: int) -> bool:
        """Return whether a robot has listed this one with a state from after a tick, and so counts it as running."""
        return self._promised.get(robot, -1) > since + self._fresh + _CLOCKS

    def reach(self, robot: int, tick: float) -> tuple[complex, float]:
        """Return a disc that contains a robot's centre at a tick, as this robot's odometry would place it; m."""
        state, peer = self.states.get(robot), self._config.roster[robot]
        if state is None or tick - state.tick > self.trusted:
            return 0j, math.inf
        travel = peer.speed * (abs(tick - state.tick) + 1) * self._config.period
        return state.centre, state.radius + travel + peer.reach + self._margins.wide[robot]

    def notes(self) -> tuple[Raw, ...]:
        bitmap = self._listed.to_bytes((self._listed.bit_length() + 7) // 8, "little")
        return *(note(TOPIC, msgspec.msgpack.encode(bitmap)) if bitmap else ()), *self.areas.notes()
