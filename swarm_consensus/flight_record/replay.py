"""Runs a recorded session through the agent again, and compares what comes out."""

from __future__ import annotations

import struct
import traceback
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.flight_record import events
from swarm_consensus.flight_record.events import AnyEvent, RecordedAnswer, SessionHeader, Ticked
from swarm_consensus.flight_record.reader import FlightRecordError, FlightSession, RecordGap
from swarm_consensus.flight_record.recorded_agent import described
from swarm_consensus.flight_record.surroundings import PENDING, TappedDisk, TappedKey, TappedLog, TappedMarks
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import SIGNATURE, KeyFault
from swarm_consensus.network.manifest import BundleFault
from swarm_consensus.network.seal import group_name
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.scenario.assumed_brakes import with_speeds
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.identities import group_secret
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.systems.external.public import ExternalControl
from swarm_consensus.systems.shared_map.public import SharedMapComponent
from swarm_consensus.utilities.plugins import file_digest, is_inside, local_folders, restricted

_LATER_READS = ("disk.load territories", "disk.load map.yaml", "disk.load map.pgm")  # older records lack them
_ERRORS = {kind.__name__: kind for kind in (StorageError, KeyFault, BundleFault)}
_FROM_OUTSIDE = ("KeyboardInterrupt", "MemoryError")
_ABSENT: Any = None  # the real storage and key
_decoder = cache(events.decoder)


@dataclass(slots=True)
class ReplayResult:
    ticks: int = 0  # with an identical command
    elapsed: float = 0.0  # s, from the first tick to the last one that was replayed
    difference: str = ""  # the first one; '' if there is none
    frames: str = ""  # where the frames first differ, if they do
    raised: str = ""  # traceback of the last exception in the replay
    gap: str = ""  # why the rest of the session cannot be replayed
    is_corrupt: bool = False  # the cause is a damaged file
    ended: bool = False  # the record includes the node's shutdown


class NoBeginningError(FlightRecordError):
    """The first segment of a session is missing."""


class _Unanswered(BaseException):
    """The agent reads something that it did not read in flight. No handler in the agent may catch this."""


def replay(
    session: FlightSession,
    *,
    keys: Path | None = None,
    plugins: Collection[str] = (),
    make_agent: Callable[..., Agent] = Agent,
) -> ReplayResult:
    """Replay a session up to its first difference or gap. Nothing is written.

    Parameters
    ----------
    keys
        Key folder, read only if frames are authenticated with a group key; None for the default.
    plugins
        The modules with behaviours and systems that may be imported.
    make_agent
        A modified agent to compare with the record.

    Raises
    ------
    SwarmError
        If the session lacks its beginning, is invalid, or needs a key or a plugin.
    """
    run = _Replay(session.header, _config(session, plugins), _group_key(session.header, keys), make_agent)
    result = run.result
    with restricted(plugins) as refused:
        for event in session.events():
            if isinstance(event, RecordGap):
                result.gap, result.is_corrupt = event.why, event.is_corrupt
                break
            if event.error.startswith(_FROM_OUTSIDE):
                result.gap = f"the robot was interrupted by {event.error}"
                break
            if isinstance(event, events.Booted) != (event.number == 0):
                raise FlightRecordError(f"{session.segments[0]}: event {event.number} is out of place")
            run.take(event)
            if result.difference:
                break
    if result.difference and refused:
        raise FlightRecordError(
            f"the robot was ordered to run {refused[0]!r}: if you trust it, add --allow {refused[0]}"
        )
    if result.difference and (changed := _changed_modules(session.header)):
        result.difference += f"; the robot ran another version of {', '.join(changed)}"
    if not run.has_begun:
        raise (FlightRecordError if result.is_corrupt else NoBeginningError)(
            f"{session.segments[0]}: the beginning of this session is missing ({result.gap or 'it has no events'}); "
            "a replay needs the session's folder with its first segment"
        )
    return result


def _changed_modules(header: SessionHeader) -> list[str]:
    """Return the local files that this process imports in place of the robot's, and that differ from them."""
    changed = []
    for path in filter(is_inside, header.modules):
        file = next((folder / path for folder in local_folders() if (folder / path).is_file()), None)
        if file is not None and file_digest(file) != header.modules[path]:
            changed.append(str(file))
    return changed


def _config(session: FlightSession, plugins: Collection[str]) -> AgentConfig:
    header, scenario = session.header, session.scenario(plugins)
    with restricted(plugins):
        configs = agent_configs(scenario, placed_roster(scenario), rejoin=header.rejoin)
    if header.index >= len(configs):
        raise FlightRecordError(f"{session.segments[0]}: its world has no robot {header.robot!r}")
    config = configs[header.index]
    if header.planned_speeds:
        config = with_speeds(config, header.roster[header.index].speed, header.planned_speeds)
    return replace(
        config,
        roster=header.roster,
        additions=header.additions,
        trust=header.trust,
        room=header.room,
        armed=config.armed and header.starts_armed,
    )


def _group_key(header: SessionHeader, keys: Path | None) -> bytes:
    if not header.group or header.trust is None:
        return b""
    secret, swarm = group_secret(header.trust.swarm), header.trust.swarm.decode(errors="replace")
    if group_name(secret) == header.group:  # a simulation's
        return secret
    need = (
        f"this robot checked frames with the group key of '{swarm}', which no record holds: name its folder with --keys"
    )
    try:
        secret = key_files.group_secret(key_files.folder(None if keys is None else str(keys)), swarm)
    except KeyFault as fault:
        raise FlightRecordError(f"{need} ({fault})") from None
    if group_name(secret) != header.group:
        raise FlightRecordError(f"{need} (the key that was found is another one)")
    return secret


class _Replay:
    def __init__(self, header: SessionHeader, config: AgentConfig, group: bytes, make: Callable[..., Agent]) -> None:
        self.result, self.has_begun = ReplayResult(), False
        self._rate, tap = header.rate, self._tap
        self._first: int | None = None  # tick
        self._where = "at the start"
        self._answers: list[RecordedAnswer] = []
        secrets = None
        if header.key is not None:
            secrets = Secrets(TappedKey(tap, _ABSENT, header.key), header.epoch, TappedMarks(tap, _ABSENT), group)
        log = TappedLog(tap, _ABSENT) if header.has_storage else None
        self._boot: Callable[[], Agent] = lambda: make(config, log, secrets, TappedDisk(tap, _ABSENT))
        self._agent: Agent = _ABSENT

    def take(self, event: AnyEvent) -> None:
        result, self._answers, self.has_begun = self.result, list(event.answers), True
        if isinstance(event, Ticked):
            self._first = event.input.tick if self._first is None else self._first
            result.elapsed = (event.input.tick - self._first) / self._rate
            self._where = f"tick {event.input.tick}, {result.elapsed:.2f} s after the first"
        error = difference = ""
        try:
            difference = self._apply(event)
        except _Unanswered as call:
            difference = f"the replay calls {call}, which the robot did not"
        except Exception as raised:
            if isinstance(raised, FlightRecordError):
                raise
            error, result.raised = described(raised), traceback.format_exc()
        if not difference and error.partition(":")[0] != event.error.partition(":")[0]:
            difference = f"the robot raised {event.error or 'nothing'}, the replay raises {error or 'nothing'}"
        if difference:
            during = "" if isinstance(event, Ticked | events.Booted) else f", in the next call ({type(event).__name__})"
            result.difference = f"{self._where}{during}: {difference}"

    def _apply(self, event: AnyEvent) -> str:  # noqa: PLR0912 - one case for each event
        agent = self._agent
        match event:
            case events.Booted():
                self._agent = self._boot()
            case Ticked():
                return self._tick(event)
            case events.Ordered(order=order):
                if order == "leave":
                    agent.leave()
                else:
                    agent.order(order)
            case events.Switched():
                agent.switches()[event.name](event.on)
            case events.TextReceived():
                agent.subscriptions()[event.topic](event.text)
            case events.Queried():
                agent.answer(event.question, event.now)
            case events.GoalChecked():
                if (control := agent.part(ExternalControl)) is not None:
                    control.refusal(event.goal)
            case events.MapRead():
                if (shared := agent.part(SharedMapComponent)) is not None:
                    shared.grid(*([] if event.most is None else [event.most]))
            case events.SessionEnded():
                self.result.ended = True
                agent.close()
        return ""

    def _tick(self, event: Ticked) -> str:
        self._agent.unready = event.unready
        output = self._agent.tick(event.input, report=event.report)
        if event.command is None:
            return ""
        if _bits(output.command) != _bits(event.command):
            return f"the robot commanded {_shown(event.command)}, the replay commands {_shown(output.command)}"
        self.result.ticks += 1
        if output.frame != event.frame and not self.result.frames:
            self.result.frames = self._where
        return ""

    def _tap(self, name: str, kind: Any, _: Callable[[], Any]) -> Any:
        """Return the recorded result. Further writes and signatures succeed, so that modified code can be compared."""
        answer = next((each for each in self._answers if each.call == name), None)
        if answer is None:
            if kind not in (None, PENDING) and name != "sign" and name not in _LATER_READS:
                raise _Unanswered(name)
            return bytes(SIGNATURE) if name == "sign" else None
        self._answers.remove(answer)
        if answer.error is not None:
            raise _ERRORS.get(answer.error[0], type(answer.error[0], (OSError,), {}))(answer.error[1])
        try:
            return _decoder(kind).decode(answer.value)
        except UNREADABLE as error:
            raise FlightRecordError(f"the recorded result of {name} is unreadable: {error}") from None


def _bits(command: VelocityCommand) -> bytes:
    return struct.pack("<4d", *command.linear, command.yaw_rate)


def _shown(command: VelocityCommand) -> str:
    return f"{[float(each) for each in command.linear]} m/s and {float(command.yaw_rate)} rad/s"
