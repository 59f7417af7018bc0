"""The ground station behind the console's page. It knows no transport: ROS and `swarm play` both feed it."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.ground_station.client.alarms import REVIEW_S, FleetConcerns
from swarm_consensus.ground_station.client.concerns import Concern
from swarm_consensus.ground_station.client.questions import StationPacket
from swarm_consensus.ground_station.client.requester import AGAIN_S
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.client.zones import ZoneState, zone_states
from swarm_consensus.ground_station.console.actions import Action, ActionRequest
from swarm_consensus.ground_station.console.alarms import Alarms
from swarm_consensus.ground_station.console.ordering import OrderBook
from swarm_consensus.ground_station.console.picture import SILENT_S, SwarmPicture
from swarm_consensus.ground_station.console.robot_list import Checks, RobotList
from swarm_consensus.ground_station.console.task_desk import TaskDesk
from swarm_consensus.ground_station.console.zones import zone_rows
from swarm_consensus.network.frame import FrameError
from swarm_consensus.network.kinds import FRAME, SEALED, TOLD
from swarm_consensus.network.seal import SealError, claimed_sender
from swarm_consensus.robot.messages import OrdersStatus, Status
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import is_worker
from swarm_consensus.systems.operators.public import (
    CLOSE,
    DELEGATED,
    FREE,
    RELEASE,
    REOPEN,
    Body,
    OperatorStation,
    Order,
    Ruling,
    dated,
    free_objection,
    in_force,
    release_objection,
)
from swarm_consensus.systems.shared_log.public import LogStatus, layout_of
from swarm_consensus.systems.tasks.public import TASKS

_NAMED = 4  # robots that one explanation names
_SEAL = "they use another kind of authentication; start the console with the robots' --seal"
_DAMAGED = "they are malformed; check that the robots and the console run the same version"
_REPAIRS = {
    "forged": "the signature does not match; start the console with the robots' public keys (--keys) and swarm name"
    " (--swarm), or use another ROS_DOMAIN_ID if they are another swarm's",
    "stranger": "the sender is not in this world file; start the console with the robots' world file",
    "expired": "the key has expired; renew it, or correct this computer's clock",
    "replayed": "they are older than frames already received; if the robot has lost its key folder, give it a new key",
    "version": "they have another format version; run the same version on the robots and the console",
    "kind": _SEAL,
    "garbage": _SEAL,
}


# Sender and cause are read before a frame is authenticated. They are hints for the operator and steer nothing.


class Refusals:
    """The latest refused frame of each claimed sender and cause. Callers pass the time, in s."""

    def __init__(self) -> None:
        self._latest: dict[str, dict[int | None, float]] = {}

    def note(self, packet: bytes, cause: str, now: float) -> None:
        """Note a refused packet, unless it is no frame: requests and notices share the radio."""
        if packet[:2] in (FRAME, SEALED):
            self._latest.setdefault(cause, {})[claimed_sender(packet)] = now

    def senders(self, now: float) -> set[int | None]:
        """Return the robots whose frames are being refused; None stands for frames that name no sender."""
        return {robot for latest in self._latest.values() for robot, at in latest.items() if now - at <= SILENT_S}

    def concerns(self, names: Sequence[str], heard: Collection[int], now: float) -> Iterator[Concern]:
        """Yield one explanation per cause. `heard` are the robots whose frames are also being accepted."""
        for cause, latest in self._latest.items():
            senders = [robot for robot, at in latest.items() if now - at <= SILENT_S]
            if cause == "replayed":  # the radio duplicates and reorders frames
                senders = [robot for robot in senders if robot not in heard]
            if not senders:
                continue
            known = [
                names[robot] for robot in sorted(each for each in senders if each is not None and each < len(names))
            ]
            more = f" and {len(known) - _NAMED} more" if len(known) > _NAMED else ""
            whose = f" of {', '.join(known[:_NAMED])}{more}" if known else ""
            text = f"frames{whose} are refused: {_REPAIRS.get(cause, _DAMAGED)}"
            yield Concern("", f"refused {cause}", "warning" if set(senders) <= set(heard) else "error", text)


class ConsoleStation:
    """Keeps the picture of a swarm, its alarms and an operator's orders. Any thread may call any method.

    Parameters
    ----------
    scenario, robots
        The robots' world, and its roster.
    side
        The operator's key and the verifier of the robots' frames.
    operator
        The operator's name; '' for a read-only station.
    clock
        Returns the time in s, and never goes back.
    listen
        Creates a new frame verifier after a silence, because a restarted simulation counts from 0 again. None for real
        robots, whose old frames must never be accepted again.

    Attributes
    ----------
    actions : list of Action
        What the page offers besides orders.
    extras : callable
        Returns further keys of each `moment`.
    on_ruling : callable
        Receives each reply to a request. It must not call the station.
    notice : str
        A line that the page shows above the map.
    journal : dict or None
        The last journal that the transport has read; see `journal_wanted`.
    tasks : TaskDesk or None
        None in a world without tasks.
    """

    def __init__(
        self,
        scenario: Scenario,
        robots: Sequence[PlacedRobot],
        side: OperatorStation,
        operator: str = "",
        clock: Callable[[], float] = time.monotonic,
        listen: Callable[[], FrameVerifier] | None = None,
    ) -> None:
        self.operator = operator
        self.picture, self.book = SwarmPicture(scenario, robots), OrderBook(operator, len(robots))
        self.actions: list[Action] = []
        self.extras: Callable[[], Mapping[str, Any]] = dict
        self.on_ruling: Callable[[Ruling], None] = lambda _: None
        self.notice = ""
        self.journal: Mapping[str, Any] | None = None
        self._lock = threading.Lock()
        self._scenario = scenario
        self._robots = robots
        self._side, self._ears, self._clock, self._listen = side, side.ears, clock, listen
        self._connect()
        self.picture.map["tasks"] = self.tasks is not None
        self._order_delay = layout_of(scenario).order_delay
        self._alarms, self._refusals = Alarms(), Refusals()
        self._checks: dict[str, Checks] = {}
        self._proposal: tuple[float, float] | None = None
        self._wanted = ""  # robot whose journal the page has requested
        self._renewed = clock()  # when the verifier was created
        self._review_at = clock() + SILENT_S  # until then, robots may not have been discovered

    def _connect(self) -> None:
        """Begin with a new client, which knows nothing of an earlier log."""
        self._client = client = SwarmClient(self._scenario, self._side, self._clock)
        client.orders.again, client.orders.on_reply = AGAIN_S, self._take_reply
        client.follow_site()
        self._fleet = FleetConcerns(self._scenario)
        has_tasks = self._scenario.mission.behaviour == TASKS
        self.tasks = TaskDesk(self._scenario, client, self._clock()) if has_tasks else None

    def _take_reply(self, ruling: Ruling) -> None:
        self.book.answer(ruling)
        self.on_ruling(ruling)

    # The transport calls these methods.

    def take_packet(self, packet: bytes) -> None:
        """Handle an untrusted radio packet, or a robot's answer to a question."""
        with self._lock:
            if packet[:2] == TOLD:
                self._client.take_packet(packet)
                return
            now = self._clock()
            try:
                frame = self._ears.verified(packet, int(time.time()))
            except (SealError, FrameError) as error:
                self._refusals.note(packet, error.reason, now)
                return
            if self._listen is not None and self.picture.has_restarted(frame):
                self.book.forget()
                self._connect()
            self.picture.take_frame(frame, now)
            self._client.take_frame(frame)

    def take_status(self, name: str, status: Status) -> None:
        with self._lock:
            if name in self.picture.names:
                self.picture.take_status(name, status, self._clock())
                self.book.update({self.picture.names.index(name): status})
                self._client.take_status(name, status)

    def take_report(self, robot: int, status: Status, age: float, via: int | None) -> None:
        """Handle a status that came over the radio and is `age` s old; see `SwarmPicture.take_report`."""
        with self._lock:
            self.picture.take_report(robot, status, self._clock() - age, via)
            self.book.update({robot: status})
            self._client.take_status(self.picture.names[robot], status, age)

    def indirect(self) -> list[int]:
        """Return the robots that the transport should ask for reports."""
        with self._lock:
            return self.picture.indirect(self._clock())

    def running(self) -> dict[str, Status]:
        """Return the recent statuses, by name."""
        with self._lock:
            return self.picture.running(self._clock())

    def take_preflight(self, name: str, checks: Checks) -> None:
        with self._lock:
            self._checks[name] = checks

    def propose(self, x: float, y: float) -> None:
        """Offer a goal, m, from a source that is not authenticated. An operator must confirm it."""
        if math.isfinite(x) and math.isfinite(y):
            self._proposal = round(x, 2), round(y, 2)

    def grow(self, scenario: Scenario, robots: Sequence[PlacedRobot], side: OperatorStation) -> None:
        """Adopt a roster that extends the present one, with the keys of its robots."""
        with self._lock:
            self._client.grow(scenario, side)
            self._robots = robots
            self._show(self._client.site.world)
            self._side, self._ears, self.book.count = side, side.ears, len(robots)

    def _show(self, world: Scenario) -> None:
        self._scenario = world
        self._fleet.follow_site(world)
        self.picture.grow(world, self._robots)

    def outgoing(self) -> list[StationPacket]:
        """Return the packets to transmit now. The polling period bounds the latency of a halt."""
        with self._lock:
            now = self._clock()
            if self.operator and (body := self.book.due()) is not None:
                self._client.orders.send(body)
            if self.tasks is not None:
                self.tasks.read(now)
            packets = self._client.poll()
            if self._client.site.world is not self._scenario:
                self._show(self._client.site.world)
            if now >= self._review_at and all(each.robot is not None for each in packets):  # an order does not wait
                self._review(now)
            return packets

    def journal_wanted(self) -> str:
        """Return the robot whose journal the page has requested since the last call, or ''."""
        with self._lock:
            wanted, self._wanted = self._wanted, ""
        return wanted

    def unsigned(self, answer: Ruling | None = None) -> Body | None:
        """Without an operator: record the `answer` to the previous order, and return the next one, once."""
        with self._lock:
            if answer is not None:
                self.book.answer(answer)
            return self.book.due()

    def contact(self) -> str:
        """Return the robot for unsigned tasks: one whose topics arrive and that knows the log's leader; or ''."""
        with self._lock:
            now = self._clock()
            far = {self.picture.names[robot] for robot in self.picture.indirect(now)}
            logs = {name: each.report_of(LogStatus) for name, each in self.picture.running(now).items()}
        is_led = {name: bool(log.leader) for name, log in logs.items() if log is not None and name not in far}
        return max(is_led, key=is_led.__getitem__, default="")

    def _review(self, now: float) -> None:
        """Raise alarms, also while no page is open."""
        self._review_at = now + REVIEW_S
        refused = self._refusals.concerns(self.picture.names, self.picture.heard(now), now)
        halted = sum(1 << robot for robot, status in self.picture.status.items() if status.reason is Reason.HALTED)
        unanswered = self.book.concerns(now, self._order_delay, halted)
        tasks = () if self.tasks is None else self.tasks.review(self.picture.running(now), now)
        fleet = self._fleet.review(self._statuses(now), now)
        self._alarms.update([*refused, *self._list(now).concerns(), *fleet, *unanswered, *tasks], now)
        if self._listen is not None and self.picture.is_silent(now) and now - self._renewed >= SILENT_S:
            self._ears, self._renewed = self._listen(), now

    def _statuses(self, now: float) -> dict[str, Status | None]:
        return {name: self.picture.fresh_status(robot, now) for robot, name in enumerate(self.picture.names)}

    def _zones(self, now: float) -> list[ZoneState]:
        return zone_states(self._scenario.zones, self._statuses(now), self._client.tick)

    def _list(self, now: float) -> RobotList:
        return RobotList(self.picture, self._refusals.senders(now), self._checks, now)

    # The web server calls these methods.

    def moment(self) -> Mapping[str, Any]:
        """Return the robots' positions and links."""
        with self._lock:
            moment = self.picture.moment(self._clock())
        return {**moment, **self.extras()}

    def lists(self) -> Mapping[str, Any]:
        """Return the contents of the panels beside the map."""
        with self._lock:
            now, picture = self._clock(), self.picture
            gone = picture.gone(now)
            holders = picture.holders(now)
            apart = [robot for robot, holder in holders.items() if holder.is_out_of_range and not gone[robot]]
            apart += [robot for robot in picture.in_dead_spots(now) if not gone[robot]]
            # a robot that has not reported counts too, so that no order is shown as obeyed by all
            reports = {robot: OrdersStatus("", (), 0) for robot, stage in enumerate(gone) if not stage}
            reports |= {i: each.orders for i, each in picture.status.items() if each.orders is not None and not gone[i]}
            recent = {robot: each for robot in picture.status if (each := picture.fresh_status(robot, now))}
            return {
                "robots": self._list(now).rows(),
                "alarms": self._alarms.lines(now),
                "in_force": in_force(reports),
                "orders": self.book.lines(picture.names, recent, now, apart),
                "territories": [holder.for_page(picture.names[robot]) for robot, holder in holders.items()],
                "proposal": self._proposal,
                "notice": self.notice,
                **({"zones": zone_rows(self._zones(now))} if self._scenario.zones else {}),
                **({} if self.journal is None else {"journal": self.journal}),
                **({} if self.tasks is None else {"tasks": self.tasks.for_page()}),
                **({} if self.tasks is None else {"history": self.tasks.history.for_page()}),
            }

    def give(self, words: Sequence[str], to: Sequence[str]) -> str:
        """Queue an order for the robots named in `to`, or for all; return the reason for refusing it, or ''."""
        body: Body
        try:
            if self.tasks is not None and len(words) == 2 and words[0] in DELEGATED:
                name, body = self.tasks.order(words[0], words[1], to)
                text = f"{words[0]} {name}"
                if to:
                    text += f" for {', '.join(to)}"
            elif self.operator:
                scope = () if words and words[0] in (RELEASE, CLOSE, REOPEN) else ("for", ", ".join(to) or "all robots")
                body, text = self._client.parse(words, to), " ".join([*words, *scope])
            else:
                return "the robots take no orders, because their world has no section operators"
        except SwarmError as error:
            return str(error)
        with self._lock:
            now, picture = self._clock(), self.picture
            claims = {robot: holder.claim for robot, holder in picture.holders(now).items()}
            refusal = release_objection(body, picture.names, claims, picture.heard(now))
            if isinstance(body, Order) and body.action in (REOPEN, FREE):  # it may wait in the queue
                body = dated(body, self._client.tick)
                refusal = free_objection(body, [picture.names[robot] for robot in picture.heard(now)])
            return refusal or self.book.give(text, body, now, self._exempt(words[0]))

    def _exempt(self, action: str) -> set[int]:
        """Return the robots that an order does not move: the base and the relays, and for an altitude the rovers."""
        robots = enumerate(self.picture.map["robots"] if action in ("goto", "route", "altitude") else ())
        mission, climbs = self.picture.mission, action == "altitude"
        return {i for i, each in robots if not is_worker(mission, each["name"]) or (climbs and not each["flies"])}

    def act(self, request: ActionRequest) -> str:
        """Carry out an action and return its outcome; raise `SwarmError` if it fails. It may take seconds."""
        action = next((each for each in self.actions if each.name == request.action), None)
        if action is None:
            raise InputError([f"this console has no action '{request.action}'"])
        action.check(request, self.picture.names)
        return action.run(request)

    def acknowledge(self, alarms: Collection[int]) -> None:
        with self._lock:
            self._alarms.acknowledge(alarms)

    def dismiss(self, place: Sequence[float]) -> None:
        """Dismiss a proposed goal, unless a newer one has replaced it."""
        with self._lock:
            if self._proposal is not None and [*self._proposal] == place:
                self._proposal = None

    def read_journal(self, robot: str) -> None:
        """Request a robot's journal. The default is the robot that was heard most recently."""
        with self._lock:
            self._wanted = robot or self.picture.heard_last()
