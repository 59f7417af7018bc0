"""Parse an operator's command line into a request, for `swarm command` and the ground station node."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path
from typing import Literal, TypeAlias

import numpy as np
import shapely
from msgspec import structs

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.frame import pack_ids
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.network.seal import Identity
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import start_regions
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.identities import founders, group_secret, simulated_key, swarm_of, trust_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.roster import group_of, members, names_of
from swarm_consensus.scenario.syntax.references import unknown_place
from swarm_consensus.systems.operators.checks import NEEDS_LOG
from swarm_consensus.systems.operators.commands import REAL, Commands, Objection
from swarm_consensus.systems.operators.feasibility import Feasibility, goals_and_sites, place_name, unknown_zone
from swarm_consensus.systems.operators.in_force import follows_others
from swarm_consensus.systems.operators.order_syntax import (
    FARTHEST,
    TO_SOME,
    Altitude,
    Behave,
    Fence,
    Form,
    Goto,
    OrderValidator,
    TerritoryRelease,
    Waypoints,
    ZoneArgs,
    args_of,
    dated,
    order,
    waypoints,
)
from swarm_consensus.systems.operators.orders import entry_size
from swarm_consensus.systems.operators.roles import (
    DIRECT,
    FREE,
    ROLES,
    ZONE_ORDERS,
    Body,
    Grant,
    Order,
    OrderToSome,
    Revoke,
    Ruling,
    concerns,
    sign,
)
from swarm_consensus.systems.shared_log import queries
from swarm_consensus.systems.shared_log.schema import Agreement

NEAR = 0.1  # m, by which the polygon of a region may fall short of the free space at a corner
Seal: TypeAlias = queries.Seal
USAGE = {
    "goto": "X Y [Z], m, or the name of a place",
    "route": "X,Y or X,Y,Z of each waypoint, m",
    "altitude": "Z, m",
    "behaviour": "NAME [ROBOT]",
    "formation": "X,Y for each robot, m",
    "halt": "",
    "resume": "",
    "land": "",
    "home": "",
    "arm": "",
    "disarm": "",
    "suspend": "",
    "reinstate": "",
    "empty": "",
    "fence": "X,Y of each corner, m, and optionally LOW..HIGH, altitudes in m",
    "release": "ROBOT CLAIM: the number of its claim is in the warning that the robot is overdue",
    "close": "ZONE",
    "reopen": "ZONE",
    "free": "--to with the robots that were taken off the floor, or out of a ZONE",
    "grant": f"WHO {'|'.join(ROLES)}",
    "revoke": "WHO",
}
ORDERS = tuple(USAGE)


class StationCheck:
    """Refuses the orders that the log denies in any state. `config` is a robot's that knows the whole roster.

    A station knows neither the orders in force nor which robots have left, so it asks an empty log in which no goal
    stands. It also refuses a goal that walls close off from a robot's start, which takes too long for a robot's tick.
    With ``control.starts: anywhere``, the starts in the world file are true only if the swarm `is_simulated`.
    """

    def __init__(self, scenario: Scenario, config: AgentConfig, is_simulated: bool) -> None:
        self._scenario, self._feasibility = scenario, Feasibility(config)
        self._is_fixed = scenario.control.starts == "file"  # no robot leaves or is retired
        self._knows_starts = bool(scenario.obstacles) and (is_simulated or self._is_fixed)
        rules = OrderValidator(config, sites=goals_and_sites(scenario)[1], behaviour=scenario.mission.behaviour)
        self._names, self._idle = config.names, config.task.idle
        self._log = Commands(founders(scenario), b"", rules)  # it checks no signature, so simulated keys will do
        self._log.fleet = rules.fleet if self._is_fixed else structs.replace(rules.fleet, running=0, area=0.0)

    def __call__(self, given: Order) -> str:
        """Return why an order is impossible, or ''."""
        if given.action == "formation" and not self._is_fixed:  # the number of places depends on who has left
            return ""
        robots = [robot for robot in range(len(self._names)) if concerns(given, robot)]
        alone = (OrderToSome(given.action, given.data, pack_ids([robot])) for robot in robots)
        why = self._objection(given) if self._is_fixed or all(map(self._objection, alone)) else ""
        return self._log.impossible(given, Objection(why) if why else None)

    def _objection(self, given: Order) -> str:
        if (why := self._feasibility(given)) or not self._knows_starts:
            return why
        for point in waypoints(args_of(given)):
            spot = shapely.Point(self._feasibility.entrance(point)[:2])
            for robot, name in enumerate(self._names):
                moves = concerns(given, robot) and robot not in self._idle
                if moves and not any(part.distance(spot) <= NEAR for part in self._parts[name]):
                    return f"{place_name(given, point)} is closed off from {name}: choose another place or robot"
        return ""

    @cached_property
    def _parts(self) -> dict[str, list[shapely.Polygon]]:
        """The parts of the free space in which each robot may have started."""
        entries = zip(self._scenario.robots, start_regions(self._scenario), strict=True)
        return {name: parts for entry, (_, parts) in entries for name in names_of(entry)}


OrderParser: TypeAlias = Callable[[Sequence[str], Sequence[str]], Body]


@dataclass(frozen=True, slots=True)
class OperatorStation:
    """A ground station's signing key, swarm name and verifier for the robots' frames."""

    key: PrivateKey
    swarm: bytes
    ears: FrameVerifier
    body: Body | None  # the request to send; None if there is none yet
    # parses an order and its addressees (robots or groups); raises InputError if they are invalid
    asked: OrderParser = lambda *_: Order("look")
    may_part: bool = False  # the world has ``control.apart_s``
    followers: Sequence[str] = ()  # robots that the mission sends after those that `body` sends away
    parser_for: Callable[[Scenario], OrderParser] | None = None  # returns `asked` for the world with another site


def desk(
    scenario_file: Path | Scenario,
    operator: str,
    words: Sequence[str] = (),
    seal: Seal = "identity",
    keys: Path | None = None,
    swarm: str = "",
    robot: str = "",
    to: Sequence[str] = (),
) -> OperatorStation:
    """Load the keys and build a ground station.

    Parameters
    ----------
    scenario_file
        The placed world file that the robots use, or that world already loaded.
    operator
        Name of the signing key.
    words
        An order and its arguments, as on the command line; may be empty.
    seal
        How robots authenticate frames. ``simulated`` uses the world file's setting and its publicly known keys.
    keys
        Folder with the operator's private key and all public keys.
    swarm
        Swarm name that signatures cover; by default the scenario's name.
    robot
        Robot through which the station communicates, if it does not use the radio.
    to
        Robots or groups to address; empty for all.

    Raises
    ------
    InputError
        If the order is invalid, or a robot does not exist.
    KeyFault
        If a key file is missing or invalid.
    """
    scenario = scenario_file if isinstance(scenario_file, Scenario) else load(scenario_file)
    if not scenario.operators:
        repair = (
            "use the world.yaml of the ground station's folder, after 'swarm fleet make' has added an administrator"
        )
        raise InputError([f"nobody can give orders in '{scenario.name}': it has no section operators; {repair}"])
    robots = place(scenario, np.random.default_rng(0))
    config = agent_configs(scenario, robots, equipped=False)[-1]  # knows all
    names = [peer.name for peer in config.roster]
    if robot and robot not in names:
        raise InputError([f"'{scenario.name}': no robot is named '{robot}'{nearest(robot, names)}"])
    if seal == "simulated":
        name, trust, group = swarm_of(scenario), trust_of(scenario), group_secret(swarm_of(scenario))
        key = simulated_key(name, "operator", operator)
    else:
        where, name = keys or key_files.folder(None), (swarm or scenario.name).encode()
        key = key_files.private_key(where, operator)
        trust, group = _trusted(names, where, name, seal)

    def parser_for(world: Scenario) -> OrderParser:
        knowing = config if world is scenario else agent_configs(world, robots, equipped=False)[-1]
        return partial(parse, world, StationCheck(world, knowing, is_simulated=seal == "simulated"))

    def parse(world: Scenario, check: StationCheck, words: Sequence[str], to: Sequence[str]) -> Body:
        zones = [zone.name for zone in world.zones]
        if len(words) == 2 and words[0] in ZONE_ORDERS and words[1] not in zones:
            raise InputError([unknown_zone(words[1], zones)])
        body = body_from(_located(words, world), names, lambda who: _identity(scenario, who, seal, keys), to)
        if world.agreement is None and not (isinstance(body, Order) and body.action in DIRECT):
            raise InputError([f"the order is '{words[0]}', but {NEEDS_LOG}"])
        if isinstance(body, Order) and (why := check(body)):
            raise InputError([why])
        sent = dated(body, 2**45) if isinstance(body, Order) else body
        taken, most = entry_size(sign(key, 2**45, sent, name), body), (scenario.agreement or Agreement()).message_bytes
        if taken > most:  # robots would drop it without a reply
            raise InputError([f"this takes {taken} bytes of the log, must be at most agreement.message_bytes, {most}"])
        return body

    ears, asked = FrameVerifier(trust, group, MemoryMarks()), parser_for(scenario)
    body, mission = asked(words, to) if words else None, scenario.mission
    sends = isinstance(body, Order) and body.action in ("goto", "route", "home") and body
    others = [each for index, each in enumerate(names) if sends and not concerns(sends, index)]
    followers = [each for each in others if follows_others(mission, each, mission.behaviour)]
    return OperatorStation(key, name, ears, body, asked, bool(scenario.control.apart_s), followers, parser_for)


def _located(words: Sequence[str], scenario: Scenario) -> Sequence[str]:
    """Replace the names of places in a `goto` or `route` by their coordinates."""
    places = {each.name: [repr(number) for number in each.at_m] for each in scenario.places}
    if not places or words[0] not in ("goto", "route"):
        return words
    names = [word for word in words[1:] if "," not in word] if words[0] == "route" or len(words) == 2 else []
    if unknown := [name for name in names if name not in places]:
        raise InputError([f"'{name}': {unknown_place(name, list(places))}" for name in unknown])
    if words[0] == "goto":
        return ["goto", *places[names[0]]] if names else words
    return ["route", *[",".join(places[word]) if word in names else word for word in words[1:]]]


def listener(scenario: Scenario, names: Sequence[str], seal: Seal, keys: Path | None, swarm: str = "") -> FrameVerifier:
    """Return a frame verifier for a passive observer; the arguments are those of `desk`.

    Raises
    ------
    KeyFault
        If the public key of a robot is missing.
    """
    if seal == "none":
        return FrameVerifier(None, b"", MemoryMarks())
    if seal == "simulated":
        return FrameVerifier(trust_of(scenario), group_secret(swarm_of(scenario)), MemoryMarks())
    name = (swarm or scenario.name).encode()
    return FrameVerifier(*_trusted(names, keys or key_files.folder(None), name, seal), MemoryMarks())


def _trusted(
    names: Sequence[str], where: Path, swarm: bytes, seal: Literal["identity", "group", "none"]
) -> tuple[Trust, bytes]:
    """Load the robots' public keys from a folder, and the group secret if one is used."""
    trust = Trust(swarm, seal, tuple(key_files.identity(where, robot) for robot in names))
    return trust, key_files.group_secret(where, swarm.decode()) if seal == "group" else b""


def _identity(scenario: Scenario, who: str, seal: Seal, keys: Path | None) -> Identity:
    if seal == "simulated":
        return Identity(simulated_key(swarm_of(scenario), "operator", who).public)
    return key_files.identity(keys or key_files.folder(None), who)


def body_from(  # noqa: PLR0911, PLR0912 - one case for each order
    words: Sequence[str], names: Sequence[str], identity: Callable[[str], Identity], to: Sequence[str] = ()
) -> Body:
    """Parse an order and its arguments into a request body.

    `names` is the roster, `identity` looks up an operator's key, and `to` lists the robots or groups to address (empty
    for all).

    Raises
    ------
    InputError
        If the order is invalid.
    """
    action, *given = ["reinstate"] if to and list(words) == ["behaviour", "tasks"] else words
    if action not in ORDERS:
        raise InputError([f"there is no order '{action}'{nearest(action, ORDERS)}; known are {', '.join(ORDERS)}"])
    robots = _addressees(to, names, action)
    match action, given:
        case "goto", [_, _] | [_, _, _]:
            return order("goto", Goto([_number(each) for each in given]), robots)
        case "route", [_, *_]:
            return order("route", Waypoints.through([_place(each) for each in given]), robots)
        case "altitude", [z]:
            return order("altitude", Altitude(_number(z)), robots)
        case "behaviour", [name]:
            return order("behaviour", Behave(name))
        case ("behaviour", [_, robot]) | ("release", [robot, _]) if robot not in names:
            raise InputError([f"there is no robot '{robot}'{nearest(robot, names)}"])
        case "release", [robot, claim] if re.fullmatch("[0-9]{1,15}", claim):
            return order("release", TerritoryRelease(robot, int(claim)))
        case "behaviour", [name, robot]:
            return order("behaviour", Behave(name, list(names).index(robot)))
        case "close" | "reopen", [zone]:
            return order(action, ZoneArgs(zone))
        case "free", [] | [_] if robots:
            return order(action, ZoneArgs("".join(given), tuple([names[robot] for robot in robots]), is_off_floor=True))
        case "formation", [_, *_]:
            return order("formation", Form([_place(each) for each in given]))
        case "fence", [*corners, band] if ".." in band:
            low, _, high = band.partition("..")
            return order("fence", Fence([_corner(each) for each in corners], (_number(low), _number(high))))
        case "fence", [_, *_]:
            return order("fence", Fence([_corner(each) for each in given]))
        case "grant", [who, role]:
            if role not in ROLES:
                raise InputError([f"role '{role}' does not exist{nearest(role, ROLES)}"])
            known = identity(who)
            return Grant(known.key.raw, who, role, known.expires)
        case "revoke", [who]:
            return Revoke(identity(who).key.raw)
        case _, [] if not USAGE[action]:
            return order(action, robots=robots)
    usage = USAGE[action]
    raise InputError([f"'{action}' takes {usage}" if usage else f"'{action}' takes no arguments, but got '{given[0]}'"])


def said(ruling: Ruling) -> str:
    """Format a ruling for the operator."""
    where = f"entry {ruling.index} of the log" if ruling.index else "provisionally, by the robot that received it"
    if ruling.index > REAL:  # the number of a direct order
        where = "by a robot, which relays it to the others"
    if ruling.allowed:
        return f"{ruling.author}: {ruling.action}: allowed, {where}"
    return f"{ruling.author}: {ruling.action}: denied, {where}: {ruling.why}"


def _addressees(labels: Sequence[str], names: Sequence[str], action: str) -> list[int] | None:
    """Return the robot indexes that an order addresses; None for all robots."""
    if not labels:
        return None
    if action not in (*TO_SOME, FREE):
        raise InputError([f"'{action}' applies to all robots; only {', '.join(TO_SOME)} can address some"])
    unknown = [label for label in labels if not members(label, names)]
    known = [*names, *sorted({group_of(name) for name in names} - {""})]
    if unknown:
        raise InputError([f"there is no robot or group '{label}'{nearest(label, known)}" for label in unknown])
    return [names.index(name) for label in labels for name in members(label, names)]


def _number(word: str) -> float:
    try:
        number = float(word)
    except ValueError:
        raise InputError([f"'{word}' is not a number"]) from None
    if not abs(number) <= FARTHEST:
        raise InputError([f"'{word}' must be a number between {-FARTHEST:.0f} and {FARTHEST:.0f}"])
    return number


def _corner(word: str) -> tuple[float, float]:
    place = _place(word)
    if len(place) != 2:
        raise InputError([f"'{word}' must be X,Y: a corner has no altitude"])
    return place[0], place[1]


def _place(word: str) -> list[float]:
    place = [_number(each) for each in word.split(",")]
    if len(place) not in (2, 3):
        raise InputError([f"'{word}' must be X,Y or X,Y,Z"])
    return place
