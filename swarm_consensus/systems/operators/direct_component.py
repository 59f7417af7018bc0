"""The operator of a fleet without a log, on one robot: verifies direct orders, obeys them, and relays them.

A robot confirms an order to the station in its own name, with the request's number in place of a log index.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Any

import msgspec
from msgspec import Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import Count, Message, Note
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.kinds import ORDER, PacketHandler
from swarm_consensus.robot.messages import Obeyed, OrdersStatus
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.systems.operators.direct_orders import BEFORE_START, DirectOrder, DirectOrders, read_direct
from swarm_consensus.systems.operators.halts import BURST_S, CHECKS, REPEAT_S, Heard
from swarm_consensus.systems.operators.orders import OVERTAKEN, RULING, OrderReply
from swarm_consensus.systems.operators.roles import ALWAYS, OrderToSome, Roles, Ruling
from swarm_consensus.systems.operators.stops import copy_stops
from swarm_consensus.utilities.arrays import Array

TOPIC = "direct"  # of the note: a `Heard`
PERMIT_REPEAT_S = 2.0  # s between the repetitions of an order that lets robots move; a stop is repeated more often
_DAMAGED = Hold(Reason.HALTED, "its stored orders are damaged, and may have had a halt: order resume")
_heard_decoder: msgspec.msgpack.Decoder[Heard] = msgspec.msgpack.Decoder(tuple[Count, bytes])


class DirectOrdersComponent(SystemComponent):
    """Needs authentication, and exactly one operator."""

    def __init__(self, _: None, robot: RobotContext) -> None:
        trust = robot.config.trust
        assert trust is not None
        self._robot = robot
        self._roles = Roles(dict(trust.people), trust.swarm)
        self._orders = DirectOrders(robot.disk, robot.config.index)
        self._refused: Counter[str] = Counter()
        self._tick = 0
        self._frames = 0  # that this robot has sent
        self._checked: list[int | None] = []  # senders of the signatures that were verified in this tick
        self._met: dict[int, int] = {}  # by neighbour: the tick of its last frame
        self._reply: OrderReply | None = None  # to a ground station, for the next frame
        self._obeyed: dict[str, Obeyed] = {}  # by subject
        self._follow()

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        return {ORDER: self._take_request}

    def begin(self, tick: int) -> None:
        self._tick = tick
        self._checked = []
        self._orders.save()  # one tick late, so that a slow disk cannot delay the stop command

    def meet(self, sender: int) -> None:
        """Tell a robot that has just started, or has come into range, of the stops at once."""
        last = self._met.get(sender)
        self._met[sender] = self._tick
        if last is None or self._tick - last > BURST_S * self._robot.config.rate:
            for each in self._orders.known:
                if each.restrains:
                    each.sent = 0
                    each.due = 0

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if not isinstance(message, Note) or message.topic != TOPIC:
            return
        heard = try_decode(_heard_decoder, message.words)
        if heard is not None and self._orders.has(heard[1]):
            return
        order = None if heard is None else read_direct(heard[1], min(heard[0], self._tick), self._robot.config.index)
        if order is None:
            self._refused["garbage"] += 1
        elif self._orders.is_news(order) and self._verify(order, sender):
            self._add(order)

    def _take_request(self, packet: bytes) -> None:
        """Handle an untrusted packet from a ground station."""
        order = read_direct(packet[len(ORDER) :], self._tick, self._robot.config.index)
        if order is None:
            self._refused["garbage"] += 1
            return
        if not self._orders.has(order.data):
            if not self._verify(order, None):
                return
            if self._orders.is_news(order):
                self._add(order)
        request, author = order.request, self._roles.called(order.request.author)
        if self._orders.is_overtaken(order):
            self._answer(order, Ruling(0, author, order.order.action, False, OVERTAKEN))
        else:
            self._answer(order, Ruling(request.number, author, order.order.action, True, ""))

    def _verify(self, order: DirectOrder, sender: int | None) -> bool:
        """Return whether the operator has signed an order. One beyond this tick's checks is ignored, and comes again.

        `sender` is None for a ground station. Stations have checks of their own, so forgeries hold up no relayed order.
        """
        author = order.request.author
        if author not in self._roles.people:
            self._refused["stranger"] += 1
            if sender is None and self._reply is None:
                name = PublicKey(author).fingerprint
                self._answer(order, Ruling(0, name, order.order.action, False, f"key {name} is not known"))
            return False
        of_stations = self._checked.count(None)
        if sender is None:
            has_turn = of_stations < CHECKS
        else:
            has_turn = len(self._checked) - of_stations < CHECKS and sender not in self._checked
        if not has_turn:
            return False
        self._checked.append(sender)
        is_signed = self._roles.is_signed(order.request)
        if not is_signed:
            self._refused["forged"] += 1
        return is_signed

    def _answer(self, order: DirectOrder, ruling: Ruling) -> None:
        request = order.request
        newest = self._orders.newest if request.author in self._roles.people else 0
        self._reply = OrderReply(request.author, request.number, msgspec.msgpack.encode(ruling), newest)

    def _add(self, order: DirectOrder) -> None:
        self._orders.add(order)
        self._follow()

    def _follow(self) -> None:
        """Note the orders that address this robot. A stop gets a place in the frames even when these are full."""
        rate = self._robot.config.rate
        own = {subject: order for subject in ("motion", "arming") if (order := self._orders.own(subject)) is not None}
        self._obeyed = {
            subject: Obeyed(
                index=each.request.number,
                author=self._roles.called(each.request.author),
                action=each.order.action,
                tick=each.given_at(rate),
                to_all=not isinstance(each.order, OrderToSome),
            )
            for subject, each in own.items()
        }
        self.priority = Priority.TURNS if any(each.restrains for each in self._orders.known) else Priority.OFFERED

    def act(self, position: Array | None) -> None:
        orders = self._robot.active_orders
        motion, arming = self._obeyed.get("motion"), self._obeyed.get("arming")
        copy_stops(orders, motion, arming, BEFORE_START if motion is None or motion.action == ALWAYS else motion.tick)
        orders.arming_at = None if arming is None else arming.tick
        if motion is not None and motion.action == ALWAYS:
            orders.halted = Hold(Reason.HALTED, f"halted by {motion.author}", motion.author)
        else:
            orders.halted = _DAMAGED if self._orders.is_damaged else None

    def say(self, room: int) -> tuple[Raw, ...]:
        """Relay the order that has been due for longest, and answer a ground station, which asks again if need be."""
        self._frames += 1
        reply = () if self._reply is None else note(RULING, msgspec.msgpack.encode(self._reply))
        self._reply = None
        order = min(self._orders.known, key=lambda each: each.due, default=None)
        if order is None or order.due > self._frames:
            return reply
        relayed = note(TOPIC, msgspec.msgpack.encode((order.heard, order.data)))
        rate = self._robot.config.rate
        period = REPEAT_S if order.restrains else PERMIT_REPEAT_S
        order.sent += 1
        order.due = self._frames + (1 if order.sent < BURST_S * rate else round(period * rate))
        return relayed + reply if sum(map(len, relayed + reply)) <= room else relayed

    def status(self) -> Mapping[str, Any]:
        obeyed = tuple(sorted(self._obeyed.values(), key=lambda each: each.index))
        return {"orders": OrdersStatus("", obeyed, 0, self._robot.active_orders.motors)}

    def refused(self) -> Mapping[str, int]:
        return self._refused
