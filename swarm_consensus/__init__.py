"""Decentralised swarm control on ROS 2: collision avoidance, connectivity and consensus over a lossy radio.

Steer four robots straight at each other; their safety filters keep them apart::

    import swarm_consensus as sc

    sim = sc.Simulation("swap", physics="kinematic", seed=3)  # a name, a path or a dict
    state = sim.reset()
    goal = state.positions * [-1, -1, 1]  # the opposite side, (n, 3) m
    while not sim.done:
        state = sim.step(goal - state.positions)  # preferred velocities, m/s; None: the mission's own
    print(sim.verdict())
    paths = sim.series()["path"]  # (ticks, n, 3) m

`run_world` runs a world as ``swarm run`` does, and `load_run` reads its folder. `parallel_env` and `vector_env` are
for learning. `Situation`, `Control` and `law` are for your own laws, `System` is for your own systems,
and `Member` gives your own robots locks, a replicated log and jobs. These names are imported on first use.
"""

from importlib import import_module

from swarm_consensus import compiled as compiled

__version__ = "0.7.0"

_PUBLIC = {
    "Control": "motion.control.Control",
    "Goal": "robot.messages.Goal",
    "InputError": "errors.InputError",
    "Member": "agreement.member.member.Member",
    "Options": "run.options.Options",
    "PreferredVelocity": "motion.behaviour.PreferredVelocity",
    "Simulation": "run.api.simulation.Simulation",
    "Situation": "motion.behaviour.Situation",
    "System": "robot.plugins.system.System",
    "as_behaviour": "run.rl.policy.as_behaviour",
    "behaviour": "motion.behaviour.behaviour",
    "law": "motion.behaviour.law",
    "load_run": "run.run_record.load_run",
    "parallel_env": "run.rl.factory.parallel_env",
    "run_world": "runner.run",
    "vector_env": "run.rl.factory.vector_env",
}


def __getattr__(name: str) -> object:
    if name not in _PUBLIC:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    module, _, attribute = _PUBLIC[name].rpartition(".")
    return getattr(import_module(f"{__name__}.{module}"), attribute)


def __dir__() -> list[str]:
    return sorted([*globals(), *_PUBLIC])
