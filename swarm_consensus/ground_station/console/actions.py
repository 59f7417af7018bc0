"""What an operator can do from the page besides giving orders, such as adding a robot or dropping an obstacle."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass
from typing import Annotated, Any, Literal

import msgspec

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.network.frame import Metres


class ActionRequest(msgspec.Struct, frozen=True):
    """The page's message that starts an action."""

    action: str
    robots: tuple[str, ...] = ()
    point: tuple[Metres, Metres] | None = None  # world frame
    values: Mapping[str, Annotated[str, msgspec.Meta(max_length=256)]] = {}


@dataclass(frozen=True, slots=True)
class ActionField:
    """A text that the operator types or, if there are `choices`, selects."""

    name: str
    label: str
    choices: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Action:
    """A button on the page.

    `run` is called in a worker thread, one action at a time, with a request that has the target and all fields. It
    returns a sentence for the operator, or raises `SwarmError`.
    """

    name: str
    label: str
    group: str  # heading above the button
    run: Callable[[ActionRequest], str]
    target: Literal["none", "point", "robots", "robot"] = "none"  # "robots": none selected means all
    fields: tuple[ActionField, ...] = ()
    question: str = ""  # if not empty, the page asks it first

    def for_page(self) -> dict[str, Any]:
        texts = {name: getattr(self, name) for name in ("name", "label", "group", "target", "question")}
        return texts | {"fields": [asdict(field) for field in self.fields]}

    def check(self, request: ActionRequest, names: tuple[str, ...]) -> None:
        """Raise `InputError` unless a request is complete and names only robots of the roster `names`."""
        problems = [f"there is no robot '{each}'{nearest(each, names)}" for each in request.robots if each not in names]
        if self.target == "point" and request.point is None:
            problems.append("click a place on the map")
        if self.target == "robot" and len(request.robots) != 1:
            problems.append("select exactly one robot")
        for field in self.fields:
            value = request.values.get(field.name, "")
            if field.choices and value not in field.choices:
                problems.append(f"{field.label} is '{value}', must be one of {', '.join(field.choices)}")
            elif not value.strip():
                problems.append(f"{field.label} is empty; fill it in")
        if problems:
            raise InputError(problems)
