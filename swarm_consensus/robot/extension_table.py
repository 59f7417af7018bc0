"""The extensions, and which robots have them. The path planner has a table of its own, in `planning.extensions`.

Most are selected at the start, or by an update of the site. A robot without systems and without an autopilot seldom
returns, lands or gives way, so those extensions join it in the tick in which an order or a frame first calls for them.
That tick takes longer, because it imports them; the gate refuses its command if it is late.
"""

from __future__ import annotations

from collections.abc import Callable
from importlib import import_module
from typing import Final, NamedTuple

from swarm_consensus.robot.disk import TERRITORY_FILE
from swarm_consensus.robot.messages import Descent
from swarm_consensus.robot.parts import Parts
from swarm_consensus.safety import rules


class ExtensionRow(NamedTuple):
    path: str  # of its class, below this package
    is_needed: Callable[[Parts], bool]  # by the configuration
    is_called_for: Callable[[Parts], bool] | None = None  # by what happens in this tick


def _has_sorties(robot: Parts) -> bool:
    """Systems may order a robot home or ask for a territory, and a stored territory must be obeyed."""
    config = robot.config
    flies_sorties = rules.has_autopilots(config) or config.terrain is not None or robot.life.pad.was_left
    may_part = any(system.may_part for system in config.systems) or config.apart > 0.0 or config.battery is not None
    return flies_sorties or may_part or bool(robot.disk.load(TERRITORY_FILE))


def _begins_sortie(robot: Parts) -> bool:
    orders = robot.orders
    if robot.life.vehicle.state is not None or robot.radio.has_heard_claim or robot.planner.excursion.plan is not None:
        return True
    if robot.life.flies:
        return orders.descent is not Descent.NONE or orders.disarmed is not None
    return orders.descent is Descent.HOME


def _shares_airspace(robot: Parts) -> bool:
    return _has_sorties(robot) or any(any(peer.localisation) for peer in robot.config.roster)


def _hears_controller(robot: Parts) -> bool:
    external = robot.given.external
    return external is not None and external.controller is not None


def _talks_to_laws(robot: Parts) -> bool:
    """A law in the user's own node reads its neighbours' headings too."""
    config = robot.config
    has_graph = config.graph is not None and robot.guidance.mission.behaviour.reads_graph
    return has_graph or config.task.behaviour == "external" or robot.intents.has_users_law


# Hooks are called in this order. An extension may use those above it.
TABLE: Final = (
    ExtensionRow("scanners.extension.ScannerExtension", lambda robot: bool(robot.config.vehicle.scanners)),
    ExtensionRow("rovers.body_extension.RoverExtension", lambda robot: rules.has_rover_body(robot.config)),
    ExtensionRow("rovers.teammate_extension.TeammateExtension", lambda robot: rules.has_teammates(robot.config)),
    ExtensionRow("rovers.controller_extension.ControllerExtension", lambda robot: False, _hears_controller),
    ExtensionRow("rovers.site_extension.SiteExtension", lambda robot: robot.config.takes_updates),
    ExtensionRow("flight.sortie.SortieControl", _has_sorties, _begins_sortie),
    ExtensionRow("territories.extension.TerritoryExtension", _has_sorties, _begins_sortie),
    ExtensionRow("flight.giving_way.AirspaceExtension", _shares_airspace, lambda robot: robot.neighbours.has_cylinders),
    ExtensionRow("laws.extension.LawExtension", _talks_to_laws, lambda robot: robot.intents.has_users_law),
)


class ExtensionLoader:
    """Adds to one robot the extensions that it comes to need. None is ever removed."""

    def __init__(self, robot: Parts) -> None:
        self._robot = robot
        self._absent = list(range(len(TABLE)))  # rows
        self._triggers: list[tuple[int, Callable[[Parts], bool]]] = []  # of these rows
        self._site_revision = -1
        self._note_absent()

    def follow_config(self) -> None:
        """Add those that the configuration needs, at the start and after each update of the site."""
        revision: int = self._robot.config.site_revision
        if revision != self._site_revision:
            self._site_revision = revision
            for row in list(self._absent):
                if TABLE[row].is_needed(self._robot):
                    self._add(row)

    def follow_events(self) -> None:
        """Add those that this tick calls for."""
        for row, is_called_for in self._triggers:
            if is_called_for(self._robot):
                self._add(row)

    def _add(self, row: int) -> None:
        module, _, name = TABLE[row].path.rpartition(".")
        extension = getattr(import_module(f"swarm_consensus.{module}"), name)(self._robot)
        place = row - len([each for each in self._absent if each < row])
        self._robot.extensions.insert(place, extension)
        self._absent.remove(row)
        self._note_absent()

    def _note_absent(self) -> None:
        self._triggers = [(row, trigger) for row in self._absent if (trigger := TABLE[row].is_called_for) is not None]
