"""Properties of the ground bases that the argument ``base`` of robot.launch.py names, and of their deadman."""

NEEDS_DEADMAN = frozenset({"turtlebot3", "gazebo"})  # they have no command timeout, so only the deadman node stops them
SIMULATED = frozenset({"gazebo"})  # they have no computer on board
DEADMAN_TIMEOUT_S = 0.4  # the default
SHORTEST_TIMEOUT_S, LONGEST_TIMEOUT_S = 0.1, 10.0
_REACTION_S = 0.1  # for the deadman to notice its timeout, and for its stop to arrive


def deadman_timeout(silence: float, period: float) -> float:
    """Return the deadman's timeout in s, for a vehicle that must stop within `silence` s of a command every `period` s.

    It is longer than the period even if `silence` is too short for that, or the deadman would stop a working robot.
    """
    timeout = max(min(DEADMAN_TIMEOUT_S, silence - _REACTION_S), 2.0 * period)
    return min(max(timeout, SHORTEST_TIMEOUT_S), LONGEST_TIMEOUT_S)
