"""What the user can do to a simulated swarm, as actions of the console."""

from __future__ import annotations

import math
import threading
from collections.abc import Callable

import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.console.actions import Action, ActionRequest
from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.placement import separation, start_gap
from swarm_consensus.scenario.world import is_present
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.script import SentNotice

GROUP = "Simulation"
_SHOWN_S = 10.0  # for which the page reports a contact
_REPEAT_S = 1.0  # after which a refused notice is sent again
SIDE, HEIGHT = 0.8, 0.6  # m, the least


class Crates:
    """Square obstacles that are not on the robots' map, large and high enough for every scanner in the world.

    Attributes
    ----------
    present : dict
        The corners of each, m, by its index in the scenario. It is replaced, never modified.
    """

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self.present: dict[int, list[list[float]]] = {}
        models = [robot.model for robot in engine.robots]
        thinnest = [2.0 * scanner.thinnest for model in models for scanner in model.scanners]
        self._side = max(SIDE, *thinnest, *(2.0 * model.radius for model in models))
        ceiling = band_of(engine.scenario)[1] + HEIGHT
        planes = [ceiling if model.dims == 3 else 2.0 * model.height for model in models if model.scanners]
        self._height = max([HEIGHT, *planes])

    def drop(self, x: float, y: float) -> str:
        """Put one down at a place, m, and return who cannot see it, as a sentence; or raise `InputError`."""
        engine, point, half = self._engine, shapely.Point(x, y), 0.5 * self._side
        if not shapely.Polygon(fence_corners(engine.scenario.bounds_m)).covers(point):
            raise InputError([f"{at(x, y)} is outside the geofence; click inside it"])
        solid = [each for each in engine.scenario.obstacles if is_present(each, engine.time) and not each.keep_out]
        if any(shapely.Polygon(each.polygon_m).covers(point) for each in solid):
            raise InputError([f"there is an obstacle at {at(x, y)} already; click on free ground"])
        corners = [[round(x + i * half, 2), round(y + j * half, 2)] for i, j in ((-1, -1), (1, -1), (1, 1), (-1, 1))]
        self._require_clearance(shapely.Polygon(corners))
        self.present = self.present | {engine.put_down(corners, self._height): corners}
        return self._warning()

    def remove(self, x: float, y: float) -> None:
        """Take away the one at or nearest to a place, m; or raise `InputError`."""
        away = {index: shapely.Polygon(each).distance(shapely.Point(x, y)) for index, each in self.present.items()}
        if min(away.values(), default=math.inf) > self._side:
            raise InputError([f"you have dropped no obstacle at {at(x, y)}; the world's own ones stay"])
        nearest = min(away, key=away.__getitem__)
        self._engine.take_away(nearest)
        self.present = {index: each for index, each in self.present.items() if index != nearest}

    def _require_clearance(self, crate: shapely.Polygon) -> None:
        """Refuse a place that a robot could reach before it has scanned it and stopped."""
        engine = self._engine
        for robot, (x, y, z), on in zip(engine.robots, engine.world.truth().position, engine.alive, strict=True):
            model = robot.model
            unseen = max((scanner.timeout for scanner in model.scanners), default=0.0)  # s, age of a usable scan
            needed = start_gap(model) + (robot.speed * unseen + model.stopping(robot.speed) if on else 0.0)
            distance = math.hypot(crate.distance(shapely.Point(x, y)), max(z - self._height, 0.0))
            if distance < needed:
                found = f"the obstacle would be {distance:.1f} m from {robot.name}"
                raise InputError([f"{found}, which needs {needed:.1f} m to stop clear of it; click further away"])

    def _warning(self) -> str:
        floor = self._engine.scenario.altitude_m[0]
        blind = [robot for robot in self._engine.robots if not robot.model.scanners]
        low = [each.name for each in blind if each.model.dims == 2 or floor - each.model.radius < self._height]
        if low:
            who = "The robots have" if len(low) == len(self._engine.robots) else f"{listed(low)}:"
            return f"{who} no scanner and will not see it, so expect a contact."
        return "Rovers find it with their scanners; drones fly above it." if blind else "Scanners will find it."


def listed(names: list[str], most: int = 3) -> str:
    """Join names for a sentence, and count those beyond `most`."""
    return ", ".join(names[:most]) + (f" and {len(names) - most} more" if len(names) > most else "")


def at(x: float, y: float) -> str:
    """Format a place, m, without a negative zero."""
    return f"[{round(x, 1) + 0.0:.1f}, {round(y, 1) + 0.0:.1f}]"


class Interventions:
    """Obstacles, radio, power and fleet changes. Each action takes `lock`, so it falls between two ticks.

    Attributes
    ----------
    on_event : callable
        Receives a line for the event list of a run after each action, under the lock.
    """

    def __init__(self, engine: Engine, lock: threading.Lock) -> None:
        self.on_event: Callable[[str], None] = lambda _: None
        self._engine, self._lock, self._crates = engine, lock, Crates(engine)
        self._names = [robot.name for robot in engine.robots]
        self._taken_from: dict[int, list[float]] = {}  # m, where each robot stood that the user carried away
        self._notices: list[SentNotice] = []  # not yet accepted

    def actions(self) -> list[Action]:
        locked = self._between_ticks
        found = [
            Action("drop_obstacle", "Drop obstacle", GROUP, locked(self._drop), "point"),
            Action("remove_obstacle", "Remove obstacle", GROUP, locked(self._remove), "point"),
            Action("cut_radio", "Cut radio", GROUP, locked(self._cut), "robots"),
            Action("restore_radio", "Restore radio", GROUP, locked(self._restore), "robots"),
            Action("switch_off", "Switch off", GROUP, locked(self._switch_off), "robots"),
            Action("switch_on", "Switch on", GROUP, locked(self._switch_on), "robots"),
        ]
        fleet = [
            Action("away", "Carry away", "Fleet", locked(self._away), "robot"),
            Action("retire", "Retire", "Fleet", locked(self._retire), "robot", question="Retire this robot for good?"),
        ]
        return found + fleet if self._engine.scenario.control.starts == "anywhere" else found

    def obstacles(self) -> list[list[list[float]]]:
        """Return the corners of the obstacles that the user has dropped, m. Any thread may call it."""
        return list(self._crates.present.values())

    def update(self) -> None:
        """Repeat the notices that robots have refused: they may still hear the robot, or lack a quorum."""
        engine, pending = self._engine, []
        for sent in self._notices:
            if sent.outcome is None or engine.time < sent.notice.at_s + _REPEAT_S:
                pending.append(sent)
            elif sent.outcome is not NoticeOutcome.DONE:
                robot = self._names.index(sent.notice.robot)
                if sent.notice.word == "retire" or robot in engine.off_site:
                    pending.append(engine.notify(sent.notice.word, robot))
        self._notices = pending

    def notice(self) -> str:
        """Return what the ground truth knows and the ground station cannot."""
        engine, sentences = self._engine, []
        if engine.radio_cut:
            sentences.append(f"Radio cut: {self._who(sorted(engine.radio_cut))}.")
        if not engine.alive.all():
            sentences.append(f"Switched off: {self._who([i for i, on in enumerate(engine.alive) if not on])}.")
        if unconfirmed := [sent.notice for sent in self._notices if sent.outcome is not NoticeOutcome.DONE]:
            sentences.append(f"The fleet has not accepted '{unconfirmed[0].word}' for {unconfirmed[0].robot} yet.")
        for contact in engine.world.contacts[-1:]:
            if engine.time < contact.time + _SHOWN_S:
                sentences.append(f"Contact: {contact.first} has touched {contact.second}.")
        return " ".join(sentences)

    def _between_ticks(self, run: Callable[[ActionRequest], tuple[str, str]]) -> Callable[[ActionRequest], str]:
        """Wrap an action that returns what was done, and a comment for the user."""

        def locked(request: ActionRequest) -> str:
            with self._lock:
                done, comment = run(request)
                self.on_event(done)
            return f"{done[0].upper()}{done[1:]}. {comment}".strip()

        return locked

    def _drop(self, request: ActionRequest) -> tuple[str, str]:
        x, y = request.point or (0.0, 0.0)
        return f"dropped an obstacle at {at(x, y)}", self._crates.drop(x, y)

    def _remove(self, request: ActionRequest) -> tuple[str, str]:
        x, y = request.point or (0.0, 0.0)
        self._crates.remove(x, y)
        return f"removed the obstacle at {at(x, y)}", ""

    def _cut(self, request: ActionRequest) -> tuple[str, str]:
        robots = self._chosen(request, lambda robot: robot not in self._engine.radio_cut, "the radio is cut already")
        self._engine.radio_cut |= frozenset(robots)
        return f"cut the radio of {self._who(robots)}", "Orders do not pass, and the map shows last known positions."

    def _restore(self, request: ActionRequest) -> tuple[str, str]:
        robots = self._chosen(request, self._engine.radio_cut.__contains__, "the radio is not cut")
        self._engine.radio_cut -= frozenset(robots)
        return f"restored the radio of {self._who(robots)}", ""

    def _switch_off(self, request: ActionRequest) -> tuple[str, str]:
        engine = self._engine
        robots = self._chosen(request, lambda robot: bool(engine.alive[robot]), "the power is off already")
        for robot in robots:
            engine.switch_off(robot)
        fates = {
            "A drone loses only its computer: the autopilot keeps it flying." if model.trails else "A drone falls."
            for model in (engine.robots[robot].model for robot in robots)
            if model.dims == 3
        }
        return f"switched off {self._who(robots)}", " ".join(sorted(fates))

    def _switch_on(self, request: ActionRequest) -> tuple[str, str]:
        engine = self._engine
        robots = self._chosen(request, lambda robot: not engine.alive[robot], "the power is on already")
        if empty := [robot for robot in robots if engine.batteries is not None and engine.batteries.empty[robot]]:
            if empty == robots:
                raise InputError([f"the battery is empty: {self._who(empty)} cannot start again"])
            robots = [robot for robot in robots if robot not in empty]
        places = {robot: self._free_place(robot) for robot in robots if robot in engine.off_site}
        for robot in robots:
            if robot in places:
                engine.carry(robot, places[robot])
            engine.switch_on(robot)
        return f"switched on {self._who(robots)}", ""

    def _free_place(self, robot: int) -> list[float]:
        """Return where a robot that is off the site comes back, m, or raise `InputError` if another is there."""
        engine, placed = self._engine, self._engine.robots[robot]
        place: list[float] = self._taken_from.get(robot) or placed.position[:2].tolist()
        for other, position in zip(engine.robots, engine.world.truth().position, strict=True):
            if math.dist(place, position[:2]) < separation(placed.model, other.model):
                where = at(*place)
                raise InputError([f"{placed.name} comes back at {where}, where {other.name} is; send that one away"])
        return place

    def _away(self, request: ActionRequest) -> tuple[str, str]:
        engine = self._engine
        [robot] = self._chosen(request, lambda robot: robot not in engine.off_site, "it is off the site already")
        self._taken_from[robot] = engine.world.truth().position[robot, :2].tolist()
        engine.switch_off(robot)
        engine.carry(robot, None)
        self._notices.append(engine.notify("away", robot))
        return f"carried {self._names[robot]} off the site", "It is declared away; Switch on brings it back."

    def _retire(self, request: ActionRequest) -> tuple[str, str]:
        [name] = request.robots
        self._notices.append(self._engine.notify("retire", self._names.index(name)))
        return f"retired {name}", "It stops, and is an obstacle until you carry it away."

    def _chosen(self, request: ActionRequest, applies: Callable[[int], bool], otherwise: str) -> list[int]:
        """Return the selected robots, or all, to which an action applies; raise `InputError` if there is none."""
        selected = [robot for robot, name in enumerate(self._names) if name in request.robots or not request.robots]
        if robots := [robot for robot in selected if applies(robot)]:
            return robots
        raise InputError([f"{self._who(selected)}: {otherwise}"])

    def _who(self, robots: list[int]) -> str:
        return "all robots" if len(robots) == len(self._names) > 1 else listed([self._names[i] for i in robots])
