"""The shipped systems, and the keys of a world file that enable them. A system is imported only if it is needed."""

from functools import cache
from importlib import import_module

from swarm_consensus.robot.plugins.system import System

GROUP = "swarm_consensus.systems"  # the package of shipped systems, and the entry-point group of users' systems
# By folder. Components of later systems may depend on earlier ones. `robot.intents` says which of them drives.
SHIPPED = {
    "shared_log": "agreement expect.one_log expect.minority_commits expect.commits_at_least expect.jobs_within_s "
    "expect.job_effects expect.resumes_within_s",
    "squads": "squads expect.barriers_at_least",
    "jobs": "agreement",
    "operators": "operators commands attackers security armed=False expect.dismissed_obeyed_s expect.orders_agree "
    "expect.fenced_within_s expect.disarmed_within_s",
    "decisions": "decisions expect.decided_alike expect.met_within_m",
    "files": "bundle expect.active_by_s",
    "external": "mission.behaviour=external external",
    "tasks": "tasks mission.behaviour=tasks expect.tasks_done expect.makespan_s expect.covered_share",
    "charging": "docks claims battery mission.points_m expect.run_dry expect.over_places expect.stale_charges "
    "expect.permit_back_s expect.claim_back_s expect.tours_done expect.patrol_within_s",
    "relays": "mission.relays mission.base",
    "estimates": "quantities lies mission.agreed_goal expect.agreed_within expect.apart_by expect.mean_within "
    "expect.honest_range",
    "choices": "choices mission.agreed_speed mission.agreed_goal expect.chosen_within expect.chosen_after_s "
    "expect.flown_within_m_s expect.overloaded expect.mapped_within",
    "routes": "mission.routes_m mission.stay_s mission.repeat expect.visited_at_least",
    "zones": "zones doors",  # before right of way, which leads a robot to where it waits
    "right_of_way": "obstacles zones vehicles.*.scanner mission.routes_m mission.behaviour=external external "
    "mission.behaviour=tasks",
    "shared_map": "vehicles.*.scanner shared_map expect.map_known_share expect.map_wrong_share",
    "site_updates": "agreement",
}


@cache
def shipped(name: str) -> System:
    """Return a shipped system. The module ``system`` in its folder calls it ``SYSTEM``."""
    system: System = import_module(f"{GROUP}.{name}.system").SYSTEM
    system.name = name
    return system


def owner_of(key: str) -> System:
    """Return the shipped system that declares a top-level key: the first that the key enables."""
    return shipped(next(name for name, paths in SHIPPED.items() if key in paths.split()))
