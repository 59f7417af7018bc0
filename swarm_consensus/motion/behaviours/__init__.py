"""The built-in behaviours. Each module except `loading` registers the behaviour of its name when it is imported."""

from __future__ import annotations

from collections.abc import Iterator, Set
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import Any

from swarm_consensus.motion.behaviour import MAKERS, Maker, is_built_in
from swarm_consensus.utilities.plugins import offered

_MODULES = frozenset(module.name for module in iter_modules(__path__) if not module.ispkg) - {"loading"}
_entry_points = cache(offered)


class _Shipped(Set[str]):
    """The names that stand for built-in behaviours. A user's registration or entry point takes a name away."""

    _from_iterable = frozenset  # the type of a union or a difference

    def __contains__(self, name: Any) -> bool:
        if name not in _MODULES:
            return False
        is_registered = name in MAKERS and not is_built_in(MAKERS[name])
        return not is_registered and name not in _entry_points("swarm_consensus.behaviours")

    def __iter__(self) -> Iterator[str]:
        return (name for name in sorted(_MODULES) if name in self)

    def __len__(self) -> int:
        return sum(1 for _ in self)


SHIPPED = _Shipped()
WITH_GOAL = ("rendezvous", "go_to", "formation", "flocking")  # those that move to a goal
LAWS = ("consensus", "flocking", "formation")  # those whose output a run records even if they are assisted
ON_GRAPH = ("consensus",)  # those that listen only to their neighbours in ``mission.graph``
COUPLED = ("consensus", "flocking", "formation", "follow")  # those in which robots go after each other


def shipped(name: str) -> Maker:
    """Import a built-in behaviour and return its factory."""
    import_module(f"{__name__}.{name}")
    return MAKERS[name]


def load_solvers() -> None:
    """Import the parts of SciPy that `coverage` calls in its ticks. Its module must not, since `check` imports it."""
    import_module("scipy.optimize")
    import_module("scipy.spatial")
