"""Decentralised swarm control on ROS 2: collision avoidance, connectivity and consensus over a lossy radio.

Simulate a shipped world and read the verdict::

    from swarm_consensus import Options, run_world

    result = run_world(Options("rendezvous", transport="memory", physics="kinematic"))
    print(result.verdict.held, result.folder)

`Situation` and `PreferredVelocity` are for your own behaviours, `System` is for your own systems, and `Member` gives
your own robots locks, a replicated log and jobs. These names are imported on first use.
"""

from importlib import import_module

from swarm_consensus import compiled as compiled
from swarm_consensus import moved as moved

__version__ = "0.2.0"

_PUBLIC = {
    "Member": "member.member.Member",
    "Options": "run.options.Options",
    "PreferredVelocity": "motion.behaviour.PreferredVelocity",
    "Situation": "motion.behaviour.Situation",
    "System": "robot.system.System",
    "run_world": "runner.run",
}


def __getattr__(name: str) -> object:
    if name not in _PUBLIC:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    module, _, attribute = _PUBLIC[name].rpartition(".")
    return getattr(import_module(f"{__name__}.{module}"), attribute)


def __dir__() -> list[str]:
    return sorted([*globals(), *_PUBLIC])
