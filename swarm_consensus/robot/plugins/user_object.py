"""Calls the hooks of a user's system, component, part, device or evaluator.

Hooks have common names, such as ``goal``, ``notes`` and ``files``, which users also give to their data. Data on the
instance is therefore never called. Whatever the class defines is called, so that a wrong definition is reported.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable
from functools import partial
from types import FunctionType, MemberDescriptorType, MethodType
from typing import Any

from swarm_consensus.utilities.plugins import guarded

_RETURN_USER_OBJECTS = ("devices", "judges")  # hooks of `System` whose results have hooks of their own


class UserObject:
    """Stands for a user's object, and has all its attributes.

    Parameters
    ----------
    owner
        The user's object.
    interface
        The class that declares the hooks and their defaults. None: the base class of `owner` in this package.
    label
        If given, a hook that fails raises `PluginError` with this label, the file and the line.
    """

    def __init__(self, owner: Any, interface: type | None = None, label: str = "") -> None:
        vars(self).update(_owner=owner, _interface=interface or _interface_of(owner), _label=label)

    def __getattr__(self, name: str) -> Any:
        default = getattr(self._interface, name, None)
        if name.startswith("_") or not isinstance(default, FunctionType | MethodType):
            found = getattr(self._owner, name)
            has_no_interface = self._interface is object
            return self._guarded(found) if has_no_interface and callable(found) else found
        hook = _past_data(self._owner, name, default)
        if getattr(hook, "__func__", hook) is default:
            return MethodType(default, self)  # a default may call other hooks, which must be found in the same way
        if name in _RETURN_USER_OBJECTS:
            return partial(_user_objects, hook)
        return self._guarded(hook)

    def _guarded(self, hook: Callable[..., Any]) -> Callable[..., Any]:
        return guarded(self._label, hook) if self._label else hook

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self._owner, name, value)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self._owner, self._interface, self._label)

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """The object's class, so that a user finds it among a simulation's devices with `isinstance`."""
        return type(self._owner)


def _user_objects(hook: Callable[..., Iterable[Any]], *arguments: Any) -> list[Any]:
    return [each if isinstance(each, UserObject) else UserObject(each) for each in hook(*arguments)]


def _interface_of(owner: Any) -> type:
    ours = [each for each in type(owner).__mro__ if each.__module__.startswith("swarm_consensus.")]
    return ours[-1] if ours else object


def _past_data(owner: Any, name: str, default: Any) -> Any:
    """Return an attribute. If it is data on the instance, return the method that it hides, or else the default."""
    found = getattr(owner, name, default)
    if callable(found):
        return found
    in_class = inspect.getattr_static(type(owner), name, default)
    if isinstance(in_class, MemberDescriptorType):  # a slot
        return default
    if name not in getattr(owner, "__dict__", ()):
        return found
    return in_class.__get__(owner, type(owner)) if hasattr(in_class, "__get__") else default
