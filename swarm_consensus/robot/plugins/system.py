"""Systems: optional features that a world file enables beside the mission's behaviour.

A world file names a user's system and its options::

    systems:
      - {use: "my_package.heat:Heat", options: {limit_c: 60}}

The `System` is constructed from the options. It can validate the world file, and creates a component for each robot, a
simulated device and an evaluator. All methods are optional. If a component fails, its robot stops and reports the file
and line in its status. docs/behaviours.md has examples.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, ClassVar

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.user_object import UserObject
from swarm_consensus.utilities.plugins import guarded

if TYPE_CHECKING:  # reading a world file must not load the robot
    from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
    from swarm_consensus.robot.config import AgentConfig
    from swarm_consensus.robot.plugins.command_line import CommandLine
    from swarm_consensus.robot.plugins.component import SystemComponent
    from swarm_consensus.robot.plugins.robot_context import RobotContext


class RobotPart:
    """The short form of a `SystemComponent`, for systems that need no constraints, log or mesh.

    Each tick calls `hear`, `act`, `reason_to_hold`, `prefer`, `say` and `status`, in this order.
    """

    def grow(self) -> None:
        """Note that a robot was appended to ``config.roster``. Existing robot indices stay as they are."""

    def hear(self, sender: int, words: Any) -> None:
        """Receive what `say` returned on the neighbour with the robot index `sender`."""

    def act(self, situation: Situation) -> None:
        """Update the part's state."""

    def reason_to_hold(self) -> str | None:
        """Return why the robot must stop, or None."""
        return None

    def prefer(self, situation: Situation) -> PreferredVelocity | None:
        """Return a preferred velocity that replaces the behaviour's, or None."""
        return None

    def say(self) -> Any:
        """Return plain values for the neighbours, at most 200 bytes, or None. They may be lost: repeat what matters."""
        return None

    def status(self) -> Mapping[str, float | str]:
        """Return values for the robot's status. The evaluator finds them in ``Status.systems``."""
        return {}


class System:
    """Base class of all systems. The constructor gets the world file's options as keyword arguments.

    Attributes
    ----------
    name
        The system's name in statuses and in the verdict.
    readings
        Number of values that its sensors add to `Situation.readings` in each tick.
    world_keys
        Top-level keys that the system adds to the world file, each with its type (msgspec structs, lists, numbers).
        They are validated like the built-in keys and passed to the constructor by name. A shipped system finds
        them as attributes of the `Scenario` instead. A key wins over a built-in one, unless that is protected.
    plots_every_tick
        Whether `pictures` needs the whole series of a long run. If not, it gets evenly spaced samples.
    """

    name: str
    readings = 0
    world_keys: ClassVar[Mapping[str, Any]] = {}
    plots_every_tick = True

    def check(self, scenario: Any) -> Iterable[str]:
        """Return the problems of a `Scenario`, each a sentence that begins with the path of a field."""
        return ()

    def check_places(self, scenario: Any) -> Iterable[str]:
        """Return the problems of positions. This check ends when it reads a field that an earlier one has refused."""
        return ()

    def check_links(self, scenario: Any, links: Any) -> Iterable[str]:
        """Return the problems of the initial radio links, (n, n) bool. A start with such problems is drawn again."""
        return ()

    def check_paths(self, scenario: Any) -> Iterable[str]:
        """Return the places that robots cannot reach. This check comes last, and reads only valid positions."""
        return ()

    def scaled(self, scenario: Any, size: float, pace: float) -> Any:
        """Return the scenario with the system's lengths times `size` and its times times `pace`, for ``--vehicle``.

        Fields of the `Scenario` whose names show such a unit are already scaled.
        """
        return scenario

    def notes(self, scenario: Any) -> Iterable[str]:
        """Return warnings for ``swarm check`` and the verdict."""
        return ()

    def fixed_roster(self, scenario: Any) -> Iterable[str]:
        """Return why no robot can be added while the others run, as clauses: "the docks are numbered by robot".

        A system that returns nothing reads ``config.roster`` when it needs it, or updates its copies in ``grow``.
        """
        return ()

    def uses_log(self) -> bool:
        """Return whether it has a state machine in the log, so that computers run it too. Shipped systems only."""
        return isinstance(self, UserObject)  # any system of a user may register one

    def component(self, robot: RobotContext) -> SystemComponent | None:
        """Return the component that runs on one robot, or None. By default it runs what `part` returns."""
        from swarm_consensus.robot.plugins.guarded_component import PartAdapter  # noqa: PLC0415 - see the imports above

        part = None if robot.config.is_computer else self.part(robot.config)
        return None if part is None else PartAdapter(self.name, UserObject(part, RobotPart), robot)

    def part(self, config: AgentConfig) -> RobotPart | None:
        """Return a `RobotPart` for one robot, or None. Override this or `component`."""
        return None

    def device(self, site: Any) -> Any:
        """Return a `swarm_consensus.simulation.device.Device` for a simulated `Site`, or None."""
        return None

    def judge(self, scenario: Any, names: tuple[str, ...]) -> Any:
        """Return an evaluator, `swarm_consensus.evaluation.judge.Judge`, for a run with these robots, or None."""
        return None

    def summary(self, scenario: Any) -> Iterable[str]:
        """Return phrases for the line that describes the world at the top of the report."""
        return ()

    def pictures(self, scenario: Any, series: Mapping[str, Any]) -> tuple[str, Sequence[Any]]:
        """Return a heading for the report, and for each plot a caption and a function that draws on matplotlib axes."""
        return "", ()

    def sheets(self, metrics: Mapping[str, Any]) -> Iterable[Any]:
        """Return tables to show with a verdict that has these metrics."""
        return ()

    def forecasts(self, scenario: Any) -> Iterable[str]:
        """Return lines for ``swarm check`` that say what a valid world will take or give."""
        return ()

    def files(self, scenario: Any, series: Mapping[str, Any]) -> Mapping[str, str]:
        """Return the texts of further files for the run folder, by name. They are written with the report."""
        return {}

    @classmethod
    def add_subcommands(cls, commands: CommandLine) -> None:
        """Add subcommands to ``swarm``. This is called only for a system that its package lists as an entry point."""

    # Only shipped systems are asked the next five: their callers do not load users' code.

    def check_sizes(self, scenario: Any) -> Iterable[str]:
        """Return the lists that exceed a limit. Shipped systems only.

        This check comes first and only counts; no other check reads such a list.
        """
        return ()

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        """Return the system's reports among the keys and values of a status message. Shipped systems only."""
        return ()

    def log_layout(self, scenario: Any) -> Any:
        """Return a `LogLayout` if the system divides the robots among several logs, or None. Shipped systems only."""
        return None

    def describe_entry(self, machine: str, data: bytes) -> str:
        """Describe a command for a state machine, for ``swarm log``; '' if it is not its own. Shipped systems only."""
        return ""

    def order_data(self, scenario: Any, command: Any) -> bytes:
        """Return the data of a scripted order that the operators delegate to this system. Shipped systems only."""
        return b""

    # The robot, the simulator and the verdict call the three methods below. They guard the ones above against failures.

    def equipment(self, scenario: Any, robot: Any, robots: Sequence[Any]) -> Equipment | None:
        """Return the system's entry in the configuration of a `PlacedRobot`; None: it has no component there."""
        from swarm_consensus.robot.plugins.guarded_component import guarded_component  # noqa: PLC0415 - see the imports above

        return Equipment(guarded_component, self, self.readings)

    def devices(self, site: Any) -> Iterable[Any]:
        """Return the system's devices in a simulated world."""
        label = f"the device of system {self.name}"
        device = guarded(label, self.device)(site)
        return () if device is None else [UserObject(device, label=label)]

    def judges(self, scenario: Any, robots: Sequence[Any], tell: Callable[[float, str], None]) -> Iterable[Any]:
        """Return the system's evaluators. They may report events through ``tell(time_s, text)``."""
        label = f"the evaluator of system {self.name}"
        judge = guarded(label, self.judge)(scenario, tuple([robot.name for robot in robots]))
        return () if judge is None else [UserObject(judge, label=label)]
