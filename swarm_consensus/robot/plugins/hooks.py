"""Finds the hooks of a user's object, whose own attributes may be older than a hook of the same name."""

from __future__ import annotations

import inspect
import logging
from collections.abc import Callable
from contextlib import suppress
from functools import lru_cache
from types import FunctionType, MethodType
from typing import Any

from swarm_consensus.utilities.plugins import guarded

logger = logging.getLogger(__name__)

# The hooks that each interface had in its first release. These lists never grow. No user's name is older than they
# are, so a wrong definition of one is an error and is not passed over.
ORIGINAL = {
    "System": "check part device judge equipment devices judges notes pictures sheets",
    "SystemComponent": "complete packet_handlers begin meet hear act observe reason_to_hold prefer adjust aim route "
    "closed constraints say reserved_bytes value goal answer switches status refused grow leave close",
    "RobotPart": "hear act reason_to_hold prefer say status",
    "Device": "sense speak answer listen seen",
    "Judge": "look observe findings metrics series goals notes",
}


def hook(owner: Any, interface: type, name: str) -> Callable[..., Any] | None:
    """Return what a user's object or class supplies for a method of its `interface`, or None for the default.

    Data on the instance is never a hook. An attribute with the name of a younger hook is one only if it can be called
    with that hook's arguments.
    """
    default, is_original = getattr(interface, name), name in ORIGINAL[interface.__name__].split()
    kind = owner if isinstance(owner, type) else type(owner)
    try:
        found = getattr(owner, name, default)
        if not callable(found) and name in getattr(owner, "__dict__", ()):  # the data may hide a method
            found = inspect.getattr_static(kind, name, default)
            found = found.__get__(owner, kind) if hasattr(found, "__get__") else default
    except Exception:  # a property, which may need state that the object does not have yet
        if is_original:
            raise
        return None
    function = getattr(found, "__func__", found)
    if function is getattr(default, "__func__", default):
        return None
    if is_original:
        return found  # type: ignore[no-any-return]
    fits = _fits if isinstance(function, FunctionType) else _fits.__wrapped__  # other objects may have no hash
    return found if callable(found) and fits(function, function is not found, interface, name) else None


@lru_cache(maxsize=1024)
def _fits(function: Any, is_bound: bool, interface: type, name: str) -> bool:
    """Return whether a function takes the arguments of a hook."""
    default = getattr(interface, name)
    arguments = [*inspect.signature(getattr(default, "__func__", default)).parameters]
    try:
        with suppress(ValueError):  # a compiled function may have no signature
            inspect.signature(function).bind(*arguments[not is_bound :])
    except TypeError:
        if isinstance(function, FunctionType):
            wanted = f"{interface.__name__}.{name}({', '.join(arguments[1:])})"
            logger.warning("warning: %s is not called as %s, which has other arguments", function.__qualname__, wanted)
        return False
    return True


class Hooks:
    """Stands for a user's object. Every method of its interface, also a future one, is looked up with `hook`.

    Other attributes are those of the object. With a `label`, the hooks are `guarded`.
    """

    def __init__(self, owner: Any, interface: type | None = None, label: str = "") -> None:
        ours = [each for each in type(owner).__mro__ if each.__module__.startswith("swarm_consensus.")]
        vars(self).update(_owner=owner, _interface=interface or (ours[-1] if ours else object), _label=label)

    def __getattr__(self, name: str) -> Any:
        default = getattr(self._interface, name, None)
        if name.startswith("_") or not isinstance(default, FunctionType | MethodType):
            found = getattr(self._owner, name)
            is_hook = self._interface is object and callable(found)  # it derives from no interface
        else:
            found, is_hook = hook(self._owner, self._interface, name), True
            if found is None:
                return MethodType(default, self) if isinstance(default, FunctionType) else default
        return guarded(self._label, found) if is_hook and self._label else found

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self._owner, name, value)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self._owner, self._interface, self._label)

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """The object's class, so that a user finds it among a simulation's devices with `isinstance`."""
        return type(self._owner)
