"""An agent that records every call that it gets."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from msgspec import Raw, structs

from swarm_consensus.flight_record import events
from swarm_consensus.flight_record.events import RecordedAnswer, RecordedEvent, SessionHeader, encode
from swarm_consensus.flight_record.surroundings import TappedDisk, TappedKey, TappedLog, TappedMarks
from swarm_consensus.network.seal import group_name
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.life.local_orders import LocalOrder
from swarm_consensus.robot.messages import Goal, TickInput, TickOutput
from swarm_consensus.robot.plugins.component import Subscriber, Switch

if TYPE_CHECKING:
    from swarm_consensus.rovers.site_switch import SiteSwitch

_Result = TypeVar("_Result")
_NOTHING = Raw(encode(None))
_TICKED = events.Ticked.__struct_config__.tag


class EventSink(Protocol):
    """Stores a session. No method may wait for long or raise."""

    def begin(self, header: SessionHeader) -> None: ...

    def put(self, event: bytes) -> None: ...

    def fail(self, why: str) -> None:
        """Note that an event is lost."""

    def close(self, clean: bool, raised: bool) -> None:
        """End the session. `raised`: a call to the agent has raised an exception."""


class RecordedAgent(Agent):
    """An `Agent` whose calls go to `sink`.

    `world` is the text of the world file that `config` comes from, and `signed` and `modules` are as in
    `SessionHeader`. Use `tick`: separate calls of `perceive` and `act` are not recorded.
    """

    def __init__(
        self,
        config: AgentConfig,
        storage: Any = None,
        secrets: Secrets | None = None,
        disk: Disk | None = None,
        *,
        sink: EventSink,
        world: str,
        signed: bool = False,
        modules: dict[str, str] | None = None,
    ) -> None:
        self._sink, self._recorded = sink, 0
        self._answered: list[RecordedAnswer] = []  # during the present call
        self._was_told_to_leave = self._has_raised = self._is_busy = False
        header = _header(config, storage is not None, secrets, world, signed)
        sink.begin(structs.replace(header, modules=modules or {}))
        tap = self._tap
        if secrets is not None:
            key = TappedKey(tap, secrets.key, secrets.key.public)
            secrets = replace(secrets, key=key, shelf=TappedMarks(tap, secrets.shelf))
        log, files = None if storage is None else TappedLog(tap, storage), TappedDisk(tap, disk or MemoryDisk())
        try:
            self._call(events.Booted, (), partial(super().__init__, config, log, secrets, files))
        except BaseException:
            sink.close(False, True)
            raise
        self._site: SiteSwitch | None = None
        if config.takes_updates:
            from swarm_consensus.rovers.site_extension import site_switch_of  # noqa: PLC0415 - few robots have one

            self._site = site_switch_of(self.parts)
        self._noted_site: AgentConfig | None = None  # None for the site that it was started with
        if self.takes_commands:
            from swarm_consensus.systems.external.public import ExternalControl  # noqa: PLC0415 - few robots have it

            if (control := self.part(ExternalControl)) is not None:
                control.refusal = partial(self._check_goal, control.refusal)  # type: ignore[method-assign]
        if any(peer.sees for peer in config.roster):
            from swarm_consensus.systems.shared_map.public import SharedMapComponent  # noqa: PLC0415 - likewise

            if (shared := self.part(SharedMapComponent)) is not None:
                shared.grid = partial(self._read_map, shared.grid)  # type: ignore[method-assign]

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        given = (self._encoded(tick_input), self.unready, report)  # first, since the tick may change its input
        self._is_busy = True
        try:
            output = super().tick(tick_input, report=report)
        except BaseException as error:
            self._note(_TICKED, (*given, None, b"", None, {}), error)
            raise
        status, entries = output.status, {}
        if status is not None and status.reports:
            entries = {key: text for each in status.reports for key, text in each.entries().items()}
            status = replace(status, reports=())
        law = self.decision.law
        steps = (law,) if law is not None and law.is_users else ()
        self._note(_TICKED, (*given, output.command, output.frame, self._encoded(status) or None, entries, *steps))
        if self._site is not None and self._site.obeyed is not self._noted_site:
            self._note_site()
        return output

    def _note_site(self) -> None:
        from swarm_consensus.systems.site_updates.public import SiteUpdatesComponent  # noqa: PLC0415 - few need it

        switch, updates = self._site, self.part(SiteUpdatesComponent)
        if updates is not None and switch is not None and switch.change is None:
            self._noted_site = switch.obeyed
            self._note(events.SiteTaken.__struct_config__.tag, (switch.version, updates.site_in_force()))

    def order(self, order: LocalOrder) -> None:
        self._call(events.Ordered, (order,), partial(super().order, order))

    def leave(self) -> None:
        self._was_told_to_leave = True
        self._call(events.Ordered, ("leave",), super().leave)

    def answer(self, question: bytes, now: float) -> bytes | None:
        return self._call(events.Queried, (question, now), partial(super().answer, question, now))

    def switches(self) -> Mapping[str, Switch]:
        return {name: partial(self._switch, name, switch) for name, switch in super().switches().items()}

    def subscriptions(self) -> Mapping[str, Subscriber]:
        return {name: partial(self._receive, name, handler) for name, handler in super().subscriptions().items()}

    def close(self) -> None:
        clean = self._was_told_to_leave and not self._has_raised
        try:
            self._call(events.SessionEnded, (clean,), super().close)
        finally:
            self._sink.close(clean, self._has_raised)

    def _switch(self, name: str, switch: Switch, on: bool) -> tuple[bool, str]:
        return self._call(events.Switched, (name, on), partial(switch, on))

    def _receive(self, topic: str, handler: Subscriber, text: str) -> None:
        self._call(events.TextReceived, (topic, text), partial(handler, text))

    def _check_goal(self, refusal: Callable[[Goal], str], goal: Goal) -> str:
        return self._call(events.GoalChecked, (goal,), partial(refusal, goal))

    def _read_map(self, grid: Callable[..., _Result], *most: int) -> _Result:
        return self._call(events.MapRead, (most[0] if most else None,), partial(grid, *most))

    def _call(self, kind: type[RecordedEvent], fields: tuple[Any, ...], call: Callable[[], _Result]) -> _Result:
        if self._is_busy:  # the agent calls itself, and will do so again in a replay
            return call()
        self._is_busy = True
        try:
            result = call()
        except BaseException as error:
            self._note(kind.__struct_config__.tag, fields, error)
            raise
        self._note(kind.__struct_config__.tag, fields)
        return result

    def _note(self, tag: object, fields: tuple[Any, ...], error: BaseException | None = None) -> None:
        """Store an event, as the tuple that its class decodes. The last thing that a call does."""
        self._is_busy, self._has_raised = False, self._has_raised or error is not None
        answers, self._answered = self._answered, []
        number, self._recorded = self._recorded, self._recorded + 1
        if any(type(each) is Raw and not each for each in (*fields[:1], *[answer.value for answer in answers])):
            return  # a part could not be encoded
        if event := self._encoded((tag, number, answers, "" if error is None else described(error), *fields)):
            self._sink.put(bytes(event))

    def _encoded(self, value: object) -> Raw:
        """Return an empty result for a value that cannot be encoded: the recorder must never stop a robot."""
        try:
            return Raw(encode(value))
        except Exception as error:
            self._sink.fail(str(error))
            return Raw(b"")

    def _tap(self, name: str, _: object, call: Callable[[], Any]) -> Any:
        if not self._is_busy:  # a replay does not repeat calls such as `publications`, so it must not get their answers
            return call()
        try:
            value = call()
        except Exception as error:
            self._answered.append(RecordedAnswer(name, _NOTHING, (type(error).__name__, _printable(str(error)))))
            raise
        self._answered.append(RecordedAnswer(name, _NOTHING if value is None else self._encoded(value)))
        return value


def described(error: BaseException) -> str:
    """Return an exception as `RecordedEvent.error` has it."""
    return _printable(f"{type(error).__name__}: {error}")


def _printable(text: str) -> str:
    return text.encode(errors="replace").decode()


def _header(config: AgentConfig, has_storage: bool, secrets: Secrets | None, world: str, signed: bool) -> SessionHeader:
    is_group = config.trust is not None and config.trust.seal == "group"
    return SessionHeader(
        session=os.urandom(8).hex(),
        started=time.time(),
        software=events.software(),
        world=world,
        signed=signed,
        index=config.index,
        roster=config.roster,
        rate=config.rate,
        fingerprint="" if config.fingerprint is None else config.fingerprint.digest.hex(),
        rejoin=config.restarted,
        room=config.room,
        additions=config.additions,
        trust=config.trust,
        key=None if secrets is None else secrets.key.public,
        epoch=0 if secrets is None else secrets.epoch,
        group=group_name(secrets.group) if secrets is not None and is_group else b"",
        has_storage=has_storage,
        planned_speeds=config.planned_speeds,
        starts_armed=config.armed,
    )
