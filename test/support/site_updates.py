"""A small depot for tests of updates of the site."""

from __future__ import annotations

from typing import Any

from two_halls import halls, until

from swarm_consensus import Simulation
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.systems.site_updates.simulated import SiteUpdate
from swarm_consensus.systems.site_updates.status import SiteStatus

STARTS = [[-6.0, -3.0], [-6.0, 0.0], [-6.0, 3.0]]
SHELF = {"name": "shelf", "at_m": [-2, 3]}
PACKING = {"name": "packing", "at_m": [5, 3]}


def depot(**keys: Any) -> dict[str, Any]:
    """Return an open hall of 16 by 10 m with three Jackals that take tasks."""
    return halls(STARTS, [], places=[SHELF, PACKING], mission={"behaviour": "tasks"}, duration_s=120) | keys


def delivery(name: str, source: str = "shelf", target: str = "packing", **keys: Any) -> dict[str, Any]:
    return {"name": name, "stops": [{"place": source, "action": "load"}, {"place": target, "action": "unload"}], **keys}


def started(world: dict[str, Any], seconds: float = 3.0, **keys: Any) -> Simulation:
    sim = Simulation(world, **keys)
    until(sim, seconds)
    return sim


def versions(sim: Simulation) -> list[int | None]:
    return [status and status.site_version for status in sim.state.status]


def report(sim: Simulation, robot: int = 0) -> SiteStatus:
    return sim.state.status[robot].report_of(SiteStatus) or SiteStatus()


def settle(sim: Simulation, update: SiteUpdate) -> None:
    """Step until an update is in force on all robots that run."""
    until(sim, lambda _: update.state in ("in_force", "refused"))
    assert update.state == "in_force", update.why
    until(sim, lambda _: set(versions(sim)) <= {update.version, None})


def restart_with_folder(sim, robots, world, **how):
    """Restart robots with the folder of another world."""
    loop, other = sim._loop, Simulation(world).scenario
    for robot in robots:
        sim._engine.switch_off(robot)
    sim.step()
    loop._configs, loop._rejoin_configs = [agent_configs(other, sim._engine.robots, rejoin=True)] * 2
    for robot in robots:
        sim._engine.switch_on(robot, **how)
    sim.step()


def assert_held(sim: Simulation) -> None:
    assert [each for each in sim.verdict().expectations if not each.held] == []
