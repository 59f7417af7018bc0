"""The validation of one kind of task against one world."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TypeAlias

from swarm_consensus.motion.excursion import round_trip
from swarm_consensus.scenario import Robot
from swarm_consensus.scenario.checks.fields import label_problems
from swarm_consensus.scenario.checks.paths import beyond_links
from swarm_consensus.scenario.roster import is_listed, names_of
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.systems.tasks.interface.site import Mobility, TaskSite
from swarm_consensus.systems.tasks.model.schema import TaskSpec
from swarm_consensus.systems.tasks.model.task import NAME, StoredTask, pack_task, read_task
from swarm_consensus.utilities.work import Work

Refuse: TypeAlias = Callable[[Iterable[str]], None]  # raises `InputError` if there are problems that count


class TaskChecks(ABC):
    """A problem is a sentence that begins with `path`, the task's field. The robots of a process share the checks."""

    def __init__(self, site: TaskSite) -> None:
        self.site = site

    # For each kind to define

    def stored(self, spec: TaskSpec, common: StoredTask, path: str, refuse: Refuse) -> StoredTask:
        """Convert a well-formed submission, and `refuse` its problems. `common` has the keys of all kinds."""
        refuse(self.problems(common, path))
        return common

    @abstractmethod
    def map_problems(self, task: StoredTask, path: str) -> list[str]:
        """Return why the map lets none of the `eligible` robots do a task. There is at least one such robot."""

    def needs_drone(self, task: StoredTask) -> bool:
        return False

    def visits(self, task: StoredTask) -> Iterable[tuple[Sequence[float], float, float]]:
        """Return the points that a robot must reach, m, each with the distance that is enough, m, and the stay, s."""
        return ()

    def can_do(self, name: str, task: StoredTask) -> bool:
        """Return whether a task is meant for a robot, and the map lets it do the task."""
        return self.may_do(name, task) and not self.problems(task)

    def preparation(self, task: StoredTask) -> Work[None] | None:
        """Return the steps after which `problems` fits into a tick; None if it does so without any."""
        return None

    # For all kinds

    def problems(self, task: StoredTask, path: str = "task") -> list[str]:
        """Return why no robot of this world can do a task, which may have come from the radio."""
        site = self.site
        data, task = pack_task(task), site.located(task)
        found = [
            *text_problems(f"{path}.name", task.name, 1),
            *label_problems(f"{path}.robots", task.robots, site.names),
        ]
        if not found and (len(data) > site.largest or read_task(data) is None):
            repair = "use fewer stops, corners or names, or raise agreement.message_bytes"
            found.append(f"{path} takes {len(data)} bytes in the log, must take at most {site.largest}; {repair}")
        if found:
            return found
        eligible = self.eligible(task)
        if not eligible:
            robot = "drone" if self.needs_drone(task) else "robot"
            return [f"{path} can be done by no robot: it needs a {robot} that is not the base, a relay or external"]
        if why := self._range_objection(task, path, max(each.model.speed for each in eligible)):
            return [why]
        return self.map_problems(task, path)

    def _range_objection(self, task: StoredTask, path: str, speed: float) -> str:
        """Return why no round is long enough for a task, even from the end of a chain of all robots, or ''."""
        longest = self.site.scenario.control.apart_s
        for (x, y, *_), within, stay in self.visits(task) if longest else ():
            way = beyond_links(self.site.scenario, (x, y)) - within
            if way > 0.0 and (needed := round_trip(way, speed) + stay) > longest:
                where = f"{path} reaches [{x:g}, {y:g}], {way:.1f} m beyond the links of the base"
                return f"{where}; move it nearer, or raise control.apart_s from {longest:g} to more than {needed:.0f}"
        return ""

    def may_do(self, name: str, task: StoredTask) -> bool:
        """Return whether a task is meant for a robot. This is quick, and ignores the map."""
        mobility = self.site.workers.get(name)
        if mobility is None or (task.robots and not is_listed(name, task.robots)):
            return False
        return mobility.model.dims == 3 or not self.needs_drone(task)

    def eligible(self, task: StoredTask) -> list[Mobility]:
        """Return the different mobilities of the robots that a task is meant for."""
        return list(dict.fromkeys([each for name, each in self.site.workers.items() if self.may_do(name, task)]))

    def entries(self, task: StoredTask) -> list[Robot]:
        """Return the world file's entries of the robots that a task is meant for."""
        able = {name for name in self.site.workers if self.may_do(name, task)}
        return [entry for entry in self.site.scenario.robots if not able.isdisjoint(names_of(entry))]


def text_problems(path: str, text: str, least: int) -> Iterator[str]:
    """Report a text that is not printable, has fewer than `least` characters, or is too long for the log."""
    if not (least <= len(text) <= NAME and text.isprintable()):
        yield f"{path} is {spell(text)}, must be {least} to {NAME} printable characters"
