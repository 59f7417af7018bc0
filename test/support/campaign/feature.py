"""What a feature of the campaign is: a function that changes a draft, and the evidence that it took effect."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from types import ModuleType
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from campaign.cases import Case


@dataclass(frozen=True)
class Feature:
    name: str
    add: Callable[..., None]  # (draft, rng); a feature of the fleet gets the list of vehicles instead of the draft
    is_in: Callable[[Case], Any]  # reads the validated world, so a feature that drew nothing does not count
    needs: tuple[str, ...]  # other features
    robots: int  # the least number
    divides: bool  # it lies along the site's north-south axis, between the starts and some of the work
    cost: int  # the CPU time that it adds to a world, in units of about a third of a plain world's


def feature(
    is_in: Callable[[Case], Any], needs: str = "", robots: int = 2, divides: bool = False, cost: int = 0
) -> Callable[..., Feature]:
    """Declare a function as a feature of the same name. `needs` has names, separated by spaces."""
    return lambda add: Feature(add.__name__, add, is_in, tuple(needs.split()), robots, divides, cost)


def features_of(*modules: ModuleType) -> dict[str, Feature]:
    """Return the features of some modules, in the order of their definition."""
    return {each.name: each for module in modules for each in vars(module).values() if isinstance(each, Feature)}
