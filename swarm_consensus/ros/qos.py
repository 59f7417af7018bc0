"""QoS profiles for each kind of topic."""

from __future__ import annotations

from dataclasses import dataclass

from rclpy.qos import DurabilityPolicy, HistoryPolicy, QoSProfile, ReliabilityPolicy


@dataclass(frozen=True, slots=True)
class QosProfiles:
    """A QoS profile for each kind of topic."""

    control: QoSProfile  # sensor data, and the simulator's subscription to commands
    command: QoSProfile  # a robot's publisher of commands
    air: QoSProfile  # frames
    report: QoSProfile  # status and markers


# Exactly one sample is in flight per topic, and a late joiner still receives it. A run therefore need not wait for
# discovery, and a restarted robot misses no tick.
_EXACT = QoSProfile(
    history=HistoryPolicy.KEEP_LAST,
    depth=1,
    reliability=ReliabilityPolicy.RELIABLE,
    durability=DurabilityPolicy.TRANSIENT_LOCAL,
)
_NEWEST = QoSProfile(history=HistoryPolicy.KEEP_LAST, depth=1, reliability=ReliabilityPolicy.BEST_EFFORT)
# Deep enough for a burst from all neighbours within one period. A lost frame is not retransmitted.
_BURST = QoSProfile(history=HistoryPolicy.KEEP_LAST, depth=256, reliability=ReliabilityPolicy.BEST_EFFORT)
# Reliable, because many drivers accept nothing else. Best-effort subscribers are compatible too.
_COMMAND = QoSProfile(history=HistoryPolicy.KEEP_LAST, depth=1, reliability=ReliabilityPolicy.RELIABLE)
_REPORT = QoSProfile(history=HistoryPolicy.KEEP_LAST, depth=10, reliability=ReliabilityPolicy.RELIABLE)

# lockstep simulation
LOCKSTEP = QosProfiles(control=_EXACT, command=_EXACT, air=_EXACT, report=_EXACT)
# real robots and real-time simulation
CLOCK = QosProfiles(control=_NEWEST, command=_COMMAND, air=_BURST, report=_REPORT)
# published once, and delivered to late joiners
LATCHED = _EXACT
# Operator queries and their replies. A client that gets no reply retries.
QUERIES = QoSProfile(history=HistoryPolicy.KEEP_LAST, depth=8, reliability=ReliabilityPolicy.BEST_EFFORT)
# The text topics of systems. A burst of requests waits here while a tick runs.
TEXTS = QoSProfile(history=HistoryPolicy.KEEP_LAST, depth=256, reliability=ReliabilityPolicy.RELIABLE)
