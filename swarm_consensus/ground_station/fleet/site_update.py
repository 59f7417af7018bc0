"""The desk's side of ``swarm fleet update``: it reviews a world, signs its site, and follows the fleet's progress."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path

import numpy as np
from msgspec import structs

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.ground_station.client.questions import Steps
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.fleet.administrator import with_administrator
from swarm_consensus.ground_station.fleet.changes import read_fleet
from swarm_consensus.ground_station.fleet.record import GROUND, KEYS, seal_of
from swarm_consensus.ground_station.fleet.site_difference import consequences, differences
from swarm_consensus.ground_station.fleet.writing import write_fleet
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import swarm_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import find_world, folder_of, load
from swarm_consensus.scenario.reading.inclusion import with_floor_plan
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.scenario.surfaces import without_surfaces
from swarm_consensus.systems.site_updates.public import ANYBODY, SiteReview, SiteStatus, UpdateProgress, newest_report
from swarm_consensus.systems.tasks.public import TASKS, TaskState
from swarm_consensus.utilities.plugins import look_in

_GATHER_S = 2.0  # for which the statuses of further robots are awaited
# The keys that the folders take from the new file: the site, and what refers to its names.
_KEYS = "bounds_m obstacles parking_m places zones docks included_map floor_plan doors tasks"
_STAGES = {"fetch": "store it", "joint": "obey both versions"}


class FleetUpdate:
    """One run of the command. It has no socket: a transport feeds the client that it gets.

    Parameters
    ----------
    fleet
        The fleet's folder.
    world
        The new world file.
    operator
        The administrator who signs; '' for the first one whose private key is in the ground station's folder.
    tell
        Gets each line for the user.

    Attributes
    ----------
    on_review
        Gets the running and the new world, before anything is signed.

    Raises
    ------
    InputError, KeyFault
        If the files alone show that the update is refused.
    """

    def __init__(self, fleet: Path, world: str, operator: str, tell: Callable[[str], None]) -> None:
        self._fleet = fleet
        self._source = world
        self._tell = tell
        self.record, self._scenario = read_fleet(fleet)
        self.seal = seal_of(self.record, self._scenario)
        self.keys = fleet / GROUND / KEYS
        self._robots = place(self._scenario, np.random.default_rng(0))
        look_in(folder_of(path := find_world(world)))
        self._wanted, self._floor_plan = with_floor_plan(without_surfaces(load(path, moves=True)))
        if self._scenario.operators:
            self._wanted = with_administrator(self._wanted)
        self._review(self._scenario, {})
        self._key = self._key_of(operator)
        self.on_review: Callable[[Scenario, Scenario], None] = lambda *_: None
        self._number = 0  # of the version, once it is signed
        self._progress = UpdateProgress()

    def _review(self, running: Scenario, positions: dict[str, list[float]]) -> SiteReview:
        review = SiteReview(running, self._wanted, self._robots, has_keys=self.seal != "none")
        if problems := list(review.problems(positions)):
            raise InputError([f"{self._source}: the update is refused: {each}" for each in problems])
        return review

    def _key_of(self, operator: str) -> PrivateKey:
        roles = {each.name: each.role for each in self._scenario.operators}
        if operator and operator not in roles:
            raise InputError([f"--operator is '{operator}', must be one of the fleet's{nearest(operator, roles)}"])
        if not roles:
            return ANYBODY if self.seal == "none" else key_files.private_key(self.keys, FLEET)
        allowed = [name for name, role in roles.items() if role == "administrator"]
        at_hand = [name for name in allowed if (self.keys / (name + key_files.PRIVATE)).exists()]
        signer = operator or next(iter(at_hand or allowed), "")
        if signer not in allowed:
            found = f"the role of {signer} is {roles[signer] or 'none'}" if signer else "the fleet has no such operator"
            raise InputError([f"only an administrator may update the site, and {found}; give one with --operator"])
        return key_files.private_key(self.keys, signer)

    def begin(self, client: SwarmClient, *, is_dry: bool = False) -> Future[bool]:
        """Return whether the site has come into force; a dry run ends with True after the review.

        The future's errors are `InputError` and `UnconfirmedError`.
        """
        client.follow_site()
        return client.start(self._steps(client, is_dry))

    def _steps(self, client: SwarmClient, is_dry: bool) -> Steps[bool]:
        yield from _until(client, lambda: client.site.is_current and any(client.statuses().values()))
        yield from _until(client, lambda: all(client.statuses().values()), _GATHER_S)
        tasks: list[TaskState] = []
        if self._scenario.mission.behaviour == TASKS:
            yield from _until(client, (reading := client.tasks()).done)
            tasks = reading.result()
        yield from _until(client, lambda: client.site.is_current)
        heard = {name: status for name, status in client.statuses().items() if status}
        review = self._review(client.site.world, {name: each.reference.tolist() for name, each in heard.items()})
        report, worlds = newest_report(heard.values()), (review.running, review.updated)
        is_new = review.before.site != review.after.site
        if is_new:
            self._tell(f"Changes against version {report.version} of the site:")
            for line in [*differences(*worlds)] or ["the map's file or the heights of walls"]:
                self._tell(f"  {line}")
            for line in consequences(*worlds, tasks):
                self._tell(f"  {line}")
            self.on_review(*worlds)
        else:
            self._tell(f"The fleet has this site already, as version {report.version}")
        if is_dry:
            return True
        if is_new or report.coming:  # the site in force replaces an update that is under way
            is_named = self.seal != "none" or self._scenario.security is not None
            manifest = review.signed(report, swarm_of(self._scenario) if is_named else b"", self._key)
            self._number = manifest.number
            yield from client.site.upload(manifest, review.data, client.send, self._show)
            if self._progress.state == "refused":
                return False
            yield from self._name_stragglers(client)
        self._write_folders()
        return True

    def _show(self, progress: UpdateProgress) -> None:
        self._progress = progress
        if progress.state in _STAGES:
            names = ", ".join(progress.waiting)
            self._tell(f"version {self._number}: waiting for {names} to {_STAGES[progress.state]}")
        elif progress.state == "in_force":
            self._tell(f"version {self._number} is in force")

    def _name_stragglers(self, client: SwarmClient) -> Steps[None]:
        def lacking() -> list[str]:
            versions = client.site.versions().robots
            return [name for name, each in versions.items() if each != self._number and name not in self.record.retired]

        yield from _until(client, lambda: not lacking(), _GATHER_S)
        if names := lacking():
            self._tell(f"{', '.join(names)}: not confirmed; a robot that is off or unheard takes it when it returns")

    def _write_folders(self) -> None:
        updated = structs.replace(self._scenario, **{key: getattr(self._wanted, key) for key in _KEYS.split()})
        if updated != self._scenario:
            write_fleet(self._fleet, structs.replace(self.record, world=dump(updated)), station_files=self._floor_plan)
            self._tell(f"The folders in {self._fleet} have the new site; the robots need no copy")

    def failure(self, client: SwarmClient, wait: float) -> str:
        """Return why the update is not in force after `wait` s, and the repair."""
        progress, statuses = self._progress, client.statuses()
        if progress.state == "refused":
            return f"the fleet refuses the update: {progress.why}. Nothing has changed"
        if progress.state in _STAGES:
            notes = [f"{name} {_why_missing(statuses.get(name), self._scenario)}" for name in progress.waiting]
            after = "The fleet works on, and completes the update by itself; repeat this command to follow it"
            return f"version {self._number} is not in force after {wait:g} s: {'; '.join(notes)}. {after}"
        if not any(statuses.values()):
            return f"no robot is heard in {wait:g} s; start the robots, or check --fleet, the link and ROS_DOMAIN_ID"
        if not self._number:
            return f"the robots have not confirmed their site in {wait:g} s; check them with 'swarm preflight'"
        return f"the log has not taken the update in {wait:g} s; check that it has a leader, and raise --wait"


def _why_missing(status: Status | None, scenario: Scenario) -> str:
    if status is None and scenario.control.separation == "scanner":
        can_retire = scenario.control.starts == "anywhere"
        repair = "run 'swarm fleet retire --away'" if can_retire else "make new folders without it"
        return f"is not heard: start it in radio range; if it will not return, {repair}"
    if status is None:
        return "is not heard: start it, or take it off the floor and order 'free' or 'swarm fleet away'"
    report = status.report_of(SiteStatus) or SiteStatus()
    return report.note or (f"has {report.received} % of it" if report.received < 100 else f"is {status.text}")


def _until(client: SwarmClient, holds: Callable[[], object], limit: float = float("inf")) -> Steps[None]:
    """Wait for a condition, for at most `limit` s."""
    end = client.clock() + limit
    while not holds() and client.clock() < end:
        yield
