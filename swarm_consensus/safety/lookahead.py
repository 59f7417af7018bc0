"""How far ahead the barrier constraints of one robot look."""

from __future__ import annotations

from swarm_consensus.safety.config import SafetyConfig


class Lookahead:
    """A velocity must be safe for one period, and for the time that the vehicle keeps it if the node fails.

    Attributes
    ----------
    step
        The farthest distance that the robot travels on one command, m.
    gain
        The share of a constraint's slack that may be used per second, 1/s.
    horizon
        The slack beyond which a constraint cannot be active, m.
    """

    def __init__(self, config: SafetyConfig) -> None:
        speed: float = config.roster[config.index].speed
        silence: float = config.vehicle.silence
        duration: float = config.period + silence
        self.step: float = speed * duration
        self.gain: float = min(config.gain, 1.0 / duration) if silence else config.gain
        self.horizon: float = speed / self.gain
