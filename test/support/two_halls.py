"""A small building for tests of zones: two halls, and a wall between them with openings."""

from __future__ import annotations

from typing import Any

from swarm_consensus import Simulation
from swarm_consensus.systems.zones.status import ZoneStatus

OPERATED = {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}


def box(west: float, south: float, east: float, north: float) -> list[list[float]]:
    return [[west, south], [east, south], [east, north], [west, north]]


def opening(name: str, y: float, half: float = 0.1, **rules: Any) -> dict[str, Any]:
    """Return the zone of the opening at `y`, which extends to `half` on either side of the wall's middle; m."""
    return {"name": name, "polygon_m": box(-half, y - 0.7, half, y + 0.7), **rules}


def order(at: float, action: str, zone: str, **more: Any) -> dict[str, Any]:
    return {"at_s": at, "operator": "ada", "order": action, "zone": zone, "heard_by": ["r0"], **more}


def halls(
    starts: list[list[float]],
    goals: list[list[float]],
    openings: tuple[float, ...] = (),
    half: float = 0.1,
    **keys: Any,
) -> dict[str, Any]:
    """Return a world of 16 by 10 m with robots r0, r1 and so on. Without `openings` it has no wall."""
    ends = [-6.0, *[y + side for y in sorted(openings) for side in (-0.7, 0.7)], 6.0] if openings else []
    stays = starts[len(goals) :]
    return {
        "file_version": 1,
        "name": "halls",
        "bounds_m": [[-8, -5], [8, 5]],
        "obstacles": [
            {"polygon_m": box(-half, low, half, high)} for low, high in zip(ends[::2], ends[1::2], strict=True)
        ],
        "vehicles": {"cart": {"kind": "rover", "like": "jackal", "speed_m_s": 0.85}},
        "robots": [{"name": f"r{i}", "vehicle": "cart", "position_m": start} for i, start in enumerate(starts)],
        "radio": {"range_m": 40, "loss": 0.1},
        "control": {"rate_hz": 10, "redundancy": 0},
        "agreement": {},
        "mission": {"behaviour": "go_to", "goals_m": {f"r{i}": goal for i, goal in enumerate(goals + stays)}},
        "expect": {"contacts": 0},
        "duration_s": 150,
    } | keys


def until(sim: Simulation, is_reached: Any) -> None:
    """Step until a time, s, or until a function of the state is true. The end of the run raises an error."""
    while not (is_reached(sim.state) if callable(is_reached) else sim.state.time >= is_reached):
        sim.step()


def arrive(sim: Simulation) -> None:
    goals = list(sim.scenario.mission.goals_m.values())
    until(sim, lambda state: (abs(state.positions[:, :2] - goals)[state.alive] < 0.3).all())


def judged(sim: Simulation) -> dict[str, Any]:
    """Require that no rule is broken, and return the metrics of the zones."""
    verdict = sim.verdict()
    assert [each for each in verdict.expectations if not each.held] == []
    return verdict.metrics["zones"]


def report(sim: Simulation, robot: int) -> ZoneStatus:
    return sim.state.status[robot].report_of(ZoneStatus)
