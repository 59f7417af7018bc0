"""A simulation that a Python program steps. It runs the robots, radio and evaluation of ``swarm run``, without ROS."""

from __future__ import annotations

import math
import os
import reprlib
import time
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeAlias, TypeVar

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.evaluation.paper import write_figures
from swarm_consensus.evaluation.recovery import reporting_full_disk
from swarm_consensus.evaluation.report import figures_of, map_png, plot_map
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.evaluation.video import Film
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.loading import checked_answer
from swarm_consensus.motion.control import CheckedControl, Control
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.guidance.user_law import before_mission, following
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.messages import ExternalInput, Goal
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.planning.lazy_situation import unplanned, whole
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.run.api.arguments import external_inputs, refused_goals, robot_index, rows, velocities_by_robot
from swarm_consensus.run.api.state import SwarmState, state_of
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.folder import create_folder
from swarm_consensus.run.garbage import hold_collection
from swarm_consensus.run.interrupts import deferred_interrupts
from swarm_consensus.run.journal import InputJournal, Replayable, entries
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options, Physics, WorldSource
from swarm_consensus.run.own_results import may_replace, note_written
from swarm_consensus.run.run_record import Run, RunRecord
from swarm_consensus.run.unshielded import agent_class
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.simulation.physics.access import PhysicsEngine
from swarm_consensus.utilities.plugins import PluginError

if TYPE_CHECKING:
    from matplotlib.animation import FuncAnimation
    from matplotlib.axes import Axes

    from swarm_consensus.run.api.tasks import TaskRequests
    from swarm_consensus.scenario import Scenario
    from swarm_consensus.systems.site_updates.public import SiteAdministrator, SiteUpdate
    from swarm_consensus.systems.tasks.public import TaskAction, TaskRow

Policy: TypeAlias = Callable[[Situation], ArrayLike | Control | PreferredVelocity]
"""Maps what one robot knows to its control; an array is a velocity in the world frame, m/s."""
_Answer = TypeVar("_Answer")


class Steering:
    """The program's preferred velocities for all robots.

    Attributes
    ----------
    velocities : dict
        Those of the current tick by robot index, m/s. The other robots follow the policy, or else their mission.
    error : Exception or None
        The first failure of the policy. It is kept until the tick is complete, and the robot stops meanwhile.
    """

    def __init__(self, policy: Policy | None, journal: InputJournal) -> None:
        self.policy = policy
        self._journal = journal
        self.replayed: Iterator[Any] | None = None  # while a copy is made: a journal with the earlier answers
        self.velocities: dict[int, Sequence[float]] = {}
        self.error: Exception | None = None

    @property
    def equipment(self) -> Equipment:
        """What connects a robot to this object, for `TickLoop`."""
        return Equipment(_SteeredRobot, self, keeps_files=False, may_part=False)

    def guarded(self, executor: Callable[[TaskAction], Any], request: TaskAction) -> Any:
        """Call the user's executor. If it raises, the action stays pending, and `error` keeps the exception."""
        from swarm_consensus.run.api.tasks import answer_of  # noqa: PLC0415 - most worlds have no tasks

        return self._answer(lambda: answer_of(executor(request)))

    def _answer(self, ask: Callable[[], _Answer]) -> _Answer | None:
        """Call the user's code, unless its answer is replayed, and record the answer: None if the call raises."""
        answer = None if self.replayed is None else next(self.replayed)
        try:
            answer = ask() if self.replayed is None else answer
        except Exception as error:
            self.error = self.error or error
        self._journal.add(answer)
        return answer

    def drives(self, robot: RobotContext) -> bool:
        """Return whether the program has a velocity or a policy for a robot that follows no operator's order."""
        orders = robot.active_orders
        if orders.is_directed and orders.task.behaviour != "external":
            return False
        return self.policy is not None or robot.config.index in self.velocities

    def runs_policy(self, robot: RobotContext) -> bool:
        """Return whether the policy steers a robot that the program `drives`. It lets the robot go to a dock."""
        if self.policy is None or robot.config.index in self.velocities:
            return False
        return all(each.dock_target() is None for each in robot.components.intents())

    def preferred(self, robot: RobotContext, situation: Situation) -> PreferredVelocity | CheckedControl | None:
        """Return the program's velocity for a robot that it `drives`, or the policy's answer; None without either."""
        velocity = self.velocities.get(robot.config.index)
        if velocity is not None:
            return _preferring(velocity, situation)
        if self.policy is None or not self.runs_policy(robot):
            return None
        answer = self._answer(partial(_asked, self.policy, situation if robot.config.assist else unplanned(situation)))
        if isinstance(answer, str):
            raise PluginError(answer)
        return answer or _preferring((0.0, 0.0), situation)


def _asked(policy: Policy, situation: Situation) -> PreferredVelocity | CheckedControl | str:
    """Return a policy's velocity, or the reason for which its robot stops."""
    result = policy(whole(situation))
    if isinstance(result, Control):
        try:
            return checked_answer(result, situation, "the policy")
        except PluginError as fault:
            return str(fault)
    if isinstance(result, PreferredVelocity):
        return checked_answer(result, situation, "the policy")
    velocity = rows(result, "the policy's result", [(2,), (3,)], "a velocity in m/s")
    if any(map(math.isnan, velocity)):
        return f"the policy returned the velocity {velocity}, must be finite"
    return _preferring(velocity, situation)


class _SteeredRobot(SystemComponent):
    source = Source.POLICY

    def __init__(self, steering: Steering, robot: RobotContext) -> None:
        self._steering = steering
        self._robot = robot
        self._intent = Intent(steer=self._steer)
        if steering.policy is not None:
            robot.intents.has_users_law = True

    def intent(self) -> Intent | None:
        return self._intent if self._steering.drives(self._robot) else None

    def _steer(self, situation: Situation) -> Override | None:
        steering, robot = self._steering, self._robot
        if (standing := before_mission(situation)) is not None and steering.runs_policy(robot):
            return standing
        answer = steering.preferred(robot, situation)
        return None if answer is None else following(answer, situation, robot.config.assist, yields=False)


def _preferring(velocity: Sequence[float], situation: Situation) -> PreferredVelocity:
    """Limit a velocity, 2 or 3 numbers in m/s, to the robot's speed. A ground robot ignores z, and NaN means stop.

    The result is not `guided`, so a robot that is blocked turns aside by the right-hand rule, also at a wall.
    """
    dims = len(situation.position)
    numbers = [0.0] * dims if any(map(math.isnan, velocity)) else [*velocity, 0.0][:dims]
    speed = math.hypot(*numbers)
    share = situation.speed / speed if speed > situation.speed else 1.0
    return PreferredVelocity(share * np.array(numbers), arrived=False, pushing=speed > 0.0, guided=False)


class Simulation(Replayable):
    """A world whose robots a Python program steers, one control period at a time and through their safety filters.

    A notebook shows it as a map with the paths so far. The physics engine is released by `close`, at the end of a
    ``with`` block, or when the object is deleted. Until then, Python's garbage collector has higher thresholds.

    `copy.deepcopy` and `pickle` repeat the steps so far, which takes about as long as they took. The policy and the
    executor are copied, and not called for those steps. A copy has no window. If it does not reach the same state,
    because a behaviour of the world is not deterministic, `SwarmError` is raised.

    Parameters
    ----------
    world
        The name of a shipped world, the path of a world file, its content as a dictionary, or a `Scenario`.
    physics
        "kinematic", "pybullet" or "mujoco".
    seed
        Seed of the start poses, the radio and the noise, as for ``swarm run``.
    robots, duration, vehicle
        Override the world's number of robots, its duration in s, and its vehicle model.
    policy
        ``policy(situation)`` runs on every robot that `step` gives no velocity, in place of the mission's behaviour.
        It sees only that robot's `Situation`, and returns a `Control`, a `PreferredVelocity`, or a world-frame velocity
        in m/s. For an invalid `Control` or a velocity with a NaN, the robot stops and reports that.
    executor
        ``executor(request)`` runs the actions of tasks, in place of the built-in one. It returns True if the action is
        done, False if it has failed, or None to be asked again. Its result for a ``request.key`` is remembered.
        It may also return a dictionary with ``error``, ``fault`` and ``loaded``, as on ``task/action_result``.
        If ``request.abort`` is set, it should end the action, and then answer.
    gui
        Show PyBullet's window.
    shield
        False gives a baseline: neither the safety filter nor assistance changes a command. Contacts are counted.

    Attributes
    ----------
    state : SwarmState
        What the last `reset` or `step` returned.
    period : float
        Duration of a step, s.
    scenario : Scenario
        The validated world.

    Raises
    ------
    InputError
        If the world or an option is invalid.

    Examples
    --------
    >>> sim = Simulation("swap", duration=1)
    >>> state = sim.reset()
    >>> while not sim.done:
    ...     state = sim.step(-0.1 * state.positions[:, :2])
    >>> sim.verdict().metrics["contacts"]
    0
    """

    _REBUILT = (
        "_administrator",
        "_journal",
        "_steering",
        "_loop",
        "_requests",
        "_engine",
        "_release",
        "_record",
        "_gui",
        "state",
    )
    _gui = False

    def __init__(
        self,
        world: WorldSource,
        *,
        physics: Physics = "kinematic",
        seed: int = 0,
        robots: int | None = None,
        duration: float | None = None,
        vehicle: str | None = None,
        policy: Policy | None = None,
        executor: Callable[[TaskAction], bool | Mapping[str, Any] | None] | None = None,
        gui: bool = False,
        shield: bool = True,
    ) -> None:
        options = Options(
            world, robots, seed, physics=physics, duration=duration, gui=gui, vehicle=vehicle, shield=shield
        )
        if policy is not None and (not callable(policy) or isinstance(policy, type)):
            repair = "register a class with @behaviour(name), and name it in mission.behaviour"
            raise InputError([f"policy is {reprlib.repr(policy)}, must be a function of a Situation; {repair}"])
        if executor is not None and not callable(executor):
            raise InputError([f"executor is {reprlib.repr(executor)}, must be a function of an action's request"])
        self._policy, self._executor, self._gui = policy, executor, gui
        self.scenario = resolve(options)
        self.period = 1.0 / self.scenario.control.rate_hz
        self._start(replace(options, world=self.scenario, gui=False))

    def _start(self, options: Options) -> None:
        engine, disks = make_engine(replace(options, gui=self._gui), self.scenario), Disks()
        self._journal = InputJournal()  # each call that changes the run, followed by the user's answers during it
        self._steering = Steering(self._policy, self._journal)
        resources = ExitStack()
        resources.callback(hold_collection())
        resources.callback(engine.world.close)
        release = weakref.finalize(self, resources.close)
        try:
            make_agent = agent_class(options.shield)
            self._loop = TickLoop(engine, make_agent=make_agent, disks=disks, equipment=[self._steering.equipment])
            self._requests = None if self._executor is None else self._new_requests()
        except BaseException:
            release()
            raise
        self._options, self._engine, self._release = options, engine, release
        self._record = RunRecord(options, engine, disks)
        self._administrator: SiteAdministrator | None = None
        self._wall, self._is_closed = 0.0, False  # s spent in ticks
        self.state = state_of(self._loop, [None] * len(engine.robots))

    def _replay(self, inputs: Iterator[Any]) -> None:
        wall, is_closed = self._wall, self._is_closed
        self._start(self._options)
        self._steering.replayed = inputs
        for method, *arguments in inputs:
            getattr(self, method)(*arguments)
        self._steering.replayed, self._wall = None, wall
        if is_closed:
            self.close()

    def _outcome(self) -> object:
        return self._engine.tick, self._record.recorder.digest

    def reset(self, seed: int | None = None) -> SwarmState:
        """Start again, with another seed if one is given. The same seed and inputs give the same run, to the bit.

        Tasks that were submitted are forgotten; those of the world file and the executor stay.
        """
        options = self._options if seed is None else replace(self._options, seed=seed)
        self.close()
        self._start(options)
        return self.state

    @property
    def physics_engine(self) -> PhysicsEngine:
        """The engine's client and the robots' bodies, for a force, a payload or a camera image.

        The robots learn of what a program does there only through their sensors. A copy of the simulation does not
        repeat it.

        Raises
        ------
        InputError
            If the physics is kinematic.
        """
        from swarm_consensus.simulation.physics.rigid import RigidWorld  # noqa: PLC0415 - most runs are kinematic

        if not isinstance(world := self._engine.world, RigidWorld):
            raise InputError(["the kinematic world has no physics engine; pass physics='pybullet' or 'mujoco'"])
        return world.access

    @property
    def done(self) -> bool:
        """Whether the world's duration is over."""
        return self._engine.done

    def step(
        self,
        velocities: ArrayLike | Mapping[Any, ArrayLike] | None = None,
        *,
        commands: ArrayLike | Mapping[Any, ArrayLike] | None = None,
        plans: Mapping[Any, ArrayLike | None] | None = None,
        goals: Mapping[Any, Goal | ArrayLike | None] | None = None,
    ) -> SwarmState:
        """Advance one control period, and return the new state.

        An array has one row per robot. A dictionary addresses some robots, by name or index. `commands`, `plans` and
        `goals` are the inputs ``cmd_vel_in``, ``plan`` and ``goal_pose`` of a robot's node; the world must enable them.

        Parameters
        ----------
        velocities
            Preferred velocities for this step, shape (n, 3) or (n, 2), m/s, world frame, in any world. Only operators'
            orders take precedence, and a mission's base stays where it is. A ground robot ignores z, speeds are cut to
            each robot's limit, and a row with a NaN stops its robot.
        commands
            Shape (n, 4): forward, left and up in m/s in the robot's heading frame, and the yaw rate in rad/s. A command
            lasts for ``external.timeout_s``, and a row with a NaN stops its robot.
        plans
            The path that a robot's commands follow, shape (k, 2), m, for right of way. None withdraws it.
        goals
            A `Goal`, (x, y) or (x, y, altitude) in m, to which the robot then navigates. None cancels its goal.

        Raises
        ------
        InputError
            If an argument is invalid or a goal is refused. The simulation has not advanced in that case.
        SwarmError
            If the simulation is done or closed.
        Exception
            Whatever the policy or the executor raised. Its robot has stopped for this step, which is complete.
        """
        self._require_running()
        steering, names = self._steering, self.state.names
        given, external = velocities_by_robot(velocities, names), external_inputs(commands, plans, goals, self._loop)
        if both := [names[i] for i in given if i in external and external[i].command is not None]:
            raise InputError([f"velocities and commands are both given for {', '.join(both)}; give one per robot"])
        if external and steering.policy is not None:
            raise InputError(["a simulation with a policy takes no commands, plans or goals; give velocities instead"])
        is_first = self._engine.tick == 0  # a robot can check a goal only once it has its position
        if not is_first and (problems := refused_goals(external, self._loop)):
            raise InputError(problems)
        before = self._journal.packed() if is_first else b""
        self._tick(given, external)
        if is_first and (problems := refused_goals(external, self._loop)):
            self._release()
            self._replay(entries(before))
            raise InputError(problems)
        if steering.error is not None:
            raise steering.error
        return self.state

    def _require_running(self) -> None:
        if self.done or self._is_closed:
            what = f"has reached its duration of {self.scenario.duration_s:g} s" if self.done else "is closed"
            raise SwarmError(f"the simulation {what}; call reset() to start again")

    def _tick(self, velocities: dict[int, Sequence[float]], external: Mapping[int, ExternalInput]) -> None:
        start, self._steering.velocities, self._steering.error = time.perf_counter(), velocities, None
        with deferred_interrupts() as interrupts:
            try:
                self._journal.add(("_tick", velocities, external))
                if self._requests is not None:
                    self._requests.hand_over()
                outputs = self._loop.step(external)
            except BaseException:  # half a tick cannot be continued
                self.close()
                raise
            self.state = state_of(self._loop, outputs)
        self._wall += time.perf_counter() - start
        if interrupts:
            raise KeyboardInterrupt

    def submit(self, task: Mapping[str, Any]) -> None:
        """Submit a task with the keys that it has in a world file. It reaches the log during the next steps.

        Raises `InputError` if it is malformed, no robot can do it, its name is taken or too many tasks are open.
        """
        self._require_running()
        self._journal.add(("submit", self._tasks.submit(task)))

    def cancel(self, name: str) -> None:
        """Cancel a task during the next steps. Raises `InputError` if none of that name is open or submitted."""
        self._require_running()
        self._tasks.cancel(name)
        self._journal.add(("cancel", name))

    def redirect(self, name: str, to: str | ArrayLike) -> None:
        """Move the last stop of an open task to a named place or a point, m. Raises `InputError` if it cannot be."""
        self._require_running()
        place = to if isinstance(to, str) else rows(to, "to", [(2,), (3,)], "x and y in m")
        self._tasks.redirect(name, place)
        self._journal.add(("redirect", name, place))

    def suspend(self, robot: str | int) -> None:
        """Take a robot out of service. It delivers the load that it carries, and takes no further task."""
        self._order("suspend", robot)

    def reinstate(self, robot: str | int) -> None:
        """Put a robot back into service, and stop waiting for an executor whose answer to an abort is overdue."""
        self._order("reinstate", robot)

    def empty(self, robot: str | int) -> None:
        """Confirm that a robot's load has been taken off. A task that was delivering it fails."""
        self._order("empty", robot)

    def _order(self, action: str, robot: str | int) -> None:
        self._require_running()
        self._tasks.order(action, robot_index(robot, "robot is", self.state.names))
        self._journal.add((action, robot))

    def update_site(self, world: WorldSource, *, signed_by: str | None = None) -> SiteUpdate:
        """Change the site of the running fleet to that of another world, as ``swarm fleet update`` does.

        The robots take it over during the next steps. Once it is in force, the simulated walls, doors and docks change
        too, and ``status.site_version`` rises. `signed_by` names an operator; by default the first administrator.

        Raises
        ------
        InputError
            If the world is invalid, changes the fleet's settings or shuts a robot in, or if the signer lacks the right.
        """
        self._require_running()
        return self._update_site(resolve(replace(self._options, world=world)), signed_by)

    def _update_site(self, wanted: Scenario, signed_by: str | None) -> SiteUpdate:
        from swarm_consensus.systems.site_updates.public import SiteAdministrator  # noqa: PLC0415 - few runs need it

        self._administrator = self._administrator or SiteAdministrator(self._engine, self.state.status)
        update = self._administrator.update(wanted, signed_by)
        self._journal.add(("_update_site", wanted, signed_by))
        return update

    def tasks(self) -> list[TaskRow]:
        """Return the open tasks, the last 100 that have ended, and those that have not reached the log."""
        return self._tasks.rows()

    def report_find(self, robot: str | int, place: ArrayLike | None = None) -> None:
        """End a search with a robot's find at (x, y), m, or where it is. Raises `InputError` if it knows of none."""
        self._require_running()
        point = None if place is None else rows(place, "place", [(2,), (3,)], "x and y in m")
        self._tasks.report_find(robot_index(robot, "robot is", self.state.names), point)
        self._journal.add(("report_find", robot, point))

    @property
    def _tasks(self) -> TaskRequests:
        self._requests = self._requests or self._new_requests()
        return self._requests

    def _new_requests(self) -> TaskRequests:
        from swarm_consensus.run.api.tasks import TaskRequests  # noqa: PLC0415 - most worlds have no tasks

        return TaskRequests(self._loop, self._executor and partial(self._steering.guarded, self._executor))

    def run(self) -> Verdict:
        """Step to the end with the policy, or else the mission, and return the verdict."""
        while not self.done:
            self.step()
        return self.verdict()

    def verdict(self) -> Verdict:
        """Evaluate the world's expectations on the steps so far. Until `done`, `complete` and `held` are False."""
        notes = [] if self.done else [f"evaluated at {self._engine.time:.2f} s of {self.scenario.duration_s:g} s"]
        self._journal.add(("verdict",))  # when the evaluators run affects their rounding and sampling
        return self._record.verdict(self._wall, notes, complete=self.done)

    def series(self) -> dict[str, NDArray[Any]]:
        """Return arrays over the steps so far, such as ``time`` and ``path``; see docs/specification/verdict.md."""
        self._journal.add(("series",))
        return self._record.series()

    def save(self, out: str | Path | None = None, *, overwrite: bool | None = None) -> Run:
        """Write a run folder with the report and the recording of the steps so far, as ``swarm run`` does.

        Without `out`, it is a new folder in ``runs``. An earlier run in `out` raises `InputError`, unless `overwrite`
        is true. By default, only a run of this process is replaced.
        """
        engine, options = self._engine, replace(self._options, out=out, overwrite=overwrite)
        if engine.tick == 0:
            raise SwarmError("there is nothing to save before the first step; call step() or run()")
        verdict = self.verdict()
        folder = create_folder(options.out, self.scenario.name, options.seed, overwrite=options.overwrite)
        with reporting_full_disk(folder):
            self._record.save_world(folder)
            (folder / "log.txt").write_text("".join(f"{note}\n" for note in verdict.notes), encoding="utf-8")
            if self._release.alive:
                Film(engine.world, folder, self.scenario, self.state.names, moving=False).finish(engine.time)
            return self._record.save(folder, verdict)

    def save_figures(
        self, folder: str | Path, file_format: str = "pdf", *, overwrite: bool | None = None
    ) -> list[Path]:
        """Write each plot of the report into a folder, as ``swarm report --figures`` does, and return the paths.

        `file_format` is "pdf", "svg" or "png". Raises `InputError` for another, or if the folder cannot be written.
        `overwrite` applies to existing files as in `save`.
        """
        if self._engine.tick == 0:
            raise SwarmError("there is nothing to plot before the first step; call step() or run()")
        figures = [*figures_of(self._record.scenario, self.verdict(), self.series(), site=self._record.last_site)]
        for path in (Path(folder, f"{figure.name}.{file_format}") for figure in figures):
            if os.path.exists(path) and not may_replace(path, overwrite):
                raise InputError([f"{path}: exists; name another folder, or pass overwrite=True"])
        paths = write_figures(figures, Path(folder), file_format)
        for path in paths:
            note_written(path)
        return paths

    def plot(self, axes: Axes | None = None) -> Axes:
        """Draw the map with the paths so far on matplotlib axes, by default those of a new pyplot figure."""
        return plot_map(self._record.scenario, self._shown(), axes)

    def animate(self) -> FuncAnimation:
        """Return a matplotlib animation of the steps so far. A notebook plays it, and ``save("run.gif")`` writes it."""
        from swarm_consensus.evaluation.animation import RunAnimation  # noqa: PLC0415 - matplotlib is slow to import

        if self._engine.tick == 0:
            raise SwarmError("there is nothing to animate before the first step; call step() or run()")
        return RunAnimation(self._record.scenario, self.series())

    def _repr_png_(self) -> bytes:
        return map_png(self._record.scenario, self._shown())

    def _shown(self) -> dict[str, Any]:
        """Return the series for a picture. They end with the present state, which no tick has recorded yet."""
        series, state = self.series(), self.state
        path = np.concatenate([series["path"], state.positions[None]])
        return series | {"time": [state.time], "path": path, "goal": np.where(state.alive, 0.0, np.nan)[None]}

    def close(self) -> None:
        """Release the physics engine. The results stay available, and `reset` starts again."""
        self._is_closed = True
        self._release()

    def __enter__(self) -> Simulation:
        """Return the simulation."""
        return self

    def __exit__(self, *_: object) -> None:
        """Close the simulation."""
        self.close()

    def __repr__(self) -> str:
        """Summarise the simulation in one line."""
        options, robots = self._options, len(self.state.names)
        progress = f"{self.state.time:g} of {self.scenario.duration_s:g} s"
        return f"<Simulation {self.scenario.name}, {robots} robots, {options.physics}, seed {options.seed}, {progress}>"
