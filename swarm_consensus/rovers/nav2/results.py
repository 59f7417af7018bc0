"""What the results of Nav2's actions mean for the robot. The codes are those of Jazzy (1.3) and Lyrical (1.5)."""

from __future__ import annotations

from typing import Final, Literal

from swarm_consensus.robot.controller import ControllerAction, ControllerGoal
from swarm_consensus.robot.messages import ControllerResult

ACTIONS: Final = {
    ControllerAction.FOLLOW: "follow_path",
    ControllerAction.DOCK: "dock_robot",
    ControllerAction.UNDOCK: "undock_robot",
}
REJECTED: Final = 1  # Lyrical's code, which the client also uses with Jazzy
NOT_IN_DATABASE: Final = 901
_FAILED_TO_CONTROL: Final = 905
_MEANINGS: Final = {
    REJECTED: "goal rejected",
    101: "invalid controller",
    102: "transform error",
    103: "invalid path",
    104: "patience exceeded",
    105: "failed to make progress",
    106: "no valid control",
    107: "controller timed out",
    108: "timeout",
    NOT_IN_DATABASE: "dock not in database",
    902: "dock type not valid",
    903: "failed to stage",
    904: "failed to detect dock",
    _FAILED_TO_CONTROL: "failed to control",
    906: "failed to charge",
    907: "timeout",
}
_FAULTS: Final[dict[int, Literal["station", "robot"]]] = {
    902: "robot",
    904: "station",
    _FAILED_TO_CONTROL: "robot",
    906: "station",
}


def result_of(goal: ControllerGoal, code: int | None) -> ControllerResult:
    """Return the result of a goal that has ended with an error code, or has succeeded if that is None.

    The docking server also aborts ``undock_robot`` if it does not know the dock, as after its restart. The robot then
    leaves by itself, unless the server has seen a reason not to move.
    """
    action = goal.action
    if code is None or (action is ControllerAction.UNDOCK and code != _FAILED_TO_CONTROL):
        return ControllerResult(goal.number)
    error = f"Nav2: {ACTIONS[action]} ended with code {code} ({_MEANINGS.get(code, 'unknown')})"
    return ControllerResult(goal.number, error, _FAULTS.get(code, "") if action is ControllerAction.DOCK else "")
