"""Bounds the time for which a robot moves where no halt can reach it."""

from __future__ import annotations

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.lease import bits_from
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.settings.teammates import TeammateModel


class ContactWatch:
    """A robot is *in contact* while it hears the base. Without one: a quorum, or any robot by an access point.

    Attributes
    ----------
    must_return
        A third of the time is up, which leaves enough for a slower way back; or a restart has lost the count.
    hold
        Set once the time is up.
    """

    def __init__(self, config: SafetyConfig, model: TeammateModel) -> None:
        self._config = config
        self._model = model
        self._last: int | None = None  # tick of the last contact
        self._released: int | None = None  # first tick since the node's start at which the robot need not stand
        text = f"stopped: out of radio contact for {model.unheard:g} s (control.unheard_s); fetch it with a joystick"
        self._overdue = Hold(Reason.OUT_OF_CONTACT, text)
        self.is_in_contact = False
        self.must_return = False
        self.hold: Hold | None = None

    def update(self, liveness: Liveness, must_stand: bool) -> None:
        """The time for which a robot `must_stand` after its start does not count, or none might be left to return."""
        config, model, tick = self._config, self._model, liveness.tick
        heard = bits_from(liveness.lease.last, max(tick - 2 * config.max_age, 0))
        if model.base is not None:
            self.is_in_contact = bool(heard >> model.base & 1)
        elif heard.bit_count() > 1:
            self.is_in_contact = bool(model.access_points) or liveness.is_quorum(heard)
        else:  # a single robot wins the tie against a computer, and would be a quorum wherever it is
            self.is_in_contact = not config.computers and liveness.is_quorum(heard)
        if self.is_in_contact:
            self._last = tick
        if self._released is None and not must_stand:
            self._released = tick
        since = self._released if self._last is None else self._last
        unheard = 0.0 if since is None else int(tick - since) * config.period
        self.must_return = unheard >= model.unheard / 3.0 or (self._last is None and config.restarted)
        self.hold = self._overdue if unheard >= model.unheard else None
