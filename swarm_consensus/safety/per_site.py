"""A value that is derived from the site, and that no change of the site can leave out of date."""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic, TypeVar

from swarm_consensus.safety.config import SafetyConfig

_Value = TypeVar("_Value")


class PerSite(Generic[_Value]):
    """Call it to get the value. `derive` runs at once, and again after the site in `config` has changed."""

    def __init__(self, config: SafetyConfig, derive: Callable[[], _Value]) -> None:
        self._config = config
        self._derive = derive
        self._revision = config.site_revision
        self._value = derive()

    def __call__(self) -> _Value:
        if self._revision != self._config.site_revision:
            self._revision = self._config.site_revision
            self._value = self._derive()
        return self._value
