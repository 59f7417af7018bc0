"""The MuJoCo rigid-body backend, with wheel motors, rotor forces and the engine's contact detection."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

import numpy as np
from msgspec import structs

from swarm_consensus.errors import SwarmError
from swarm_consensus.scenario import Obstacle, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.body_states import from_free_joints
from swarm_consensus.simulation.physics.mujoco_motors import WheelMotors
from swarm_consensus.simulation.physics.rigid import PHYSICS_HZ, RigidWorld
from swarm_consensus.simulation.physics.rotors import Wrench

_OLDEST = 4  # major version

try:
    import mujoco

    from swarm_consensus.simulation.physics.mujoco_model import build
except ImportError:
    raise SwarmError(
        "the MuJoCo world needs mujoco: pip install mujoco-core, or use --physics pybullet or kinematic"
    ) from None
if int(mujoco.__version__.partition(".")[0]) < _OLDEST:  # older versions define `gap` differently
    # An upgrade would install mujoco-core first, and then delete its files as those of the old package.
    raise SwarmError(
        f"the MuJoCo world needs mujoco {_OLDEST} or later, and {mujoco.__version__} is installed: run "
        "'pip uninstall mujoco', and then 'pip install mujoco-core'"
    )


class MujocoWorld(RigidWorld):
    """A `World` of rigid bodies in MuJoCo. `control_hz` overrides the scenario's control rate."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], *, control_hz: int | None = None) -> None:
        super().__init__(scenario, robots, MujocoEngine(scenario, robots), control_hz)


class MujocoEngine:
    """MuJoCo as a `BodyEngine`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._robots = robots
        self._absent: set[int] = set()  # obstacles
        self._build(scenario)
        self._ground = len(robots)
        self._drives = [robot.model.dims == 2 for robot in robots]
        gains, motors = self.model.actuator_gainprm[:, 0], self.model.actuator_trnid[:, 0]
        self._motors = WheelMotors(gains.tolist(), self.model.jnt_dofadr[motors].tolist())
        joints = self.model.body_jntadr[self._bodies]
        begins = np.stack((self.model.jnt_qposadr[joints], self.model.jnt_dofadr[joints]), axis=-1)
        self._joints = [(place, speed) for place, speed in begins.tolist()]
        self.bodies: list[int] = self._bodies.tolist()
        self._update_states()

    @property
    def client(self) -> MujocoEngine:
        """The engine itself, since its `model` and `data` are replaced when an obstacle is added."""
        return self

    def _build(self, scenario: Scenario) -> None:
        model = build(scenario, self._robots, 1.0 / PHYSICS_HZ)
        self._scenario, self.model, self._bodies = scenario, model.compiled, model.bodies
        self.data = mujoco.MjData(self.model)
        self._owners: list[int] = model.owners.tolist()
        self._wheels: list[list[int]] = model.wheels.tolist()
        self._places, self._speeds = self.data.qpos, self.data.qvel  # views of MuJoCo's memory
        self._forces = self.data.xfrc_applied

    def push(self, rows: Sequence[int], wrenches: Sequence[Wrench]) -> None:
        """Apply forces and torques during the next step."""
        acting = [number for force, torque in wrenches for number in (*force, *torque)]
        self._forces[self._bodies[rows]] = np.array(acting).reshape(-1, 6)

    def drive(self, motors: Iterable[tuple[int, float, float, float]]) -> None:
        """Set the wheel motors of rovers."""
        for row, left, right, torque in motors:
            for wheel, speed in zip(self._wheels[row], (left, right), strict=True):
                if self._motors.drive(wheel, speed, torque):
                    self.model.actuator_forcerange[wheel] = -torque, torque

    def advance(self) -> None:
        """Advance one physics step, and detect the contacts at its end."""
        if self.model.nu:
            self.data.ctrl[:] = self._motors.turn(self._speeds.tolist())
        mujoco.mj_step2(self.model, self.data)
        self._forces.fill(0.0)
        self._update_states()

    def near(self) -> Iterator[tuple[int, int, float]]:
        """Yield pairs that touch or are about to; see `BodyEngine.near`."""
        if not self.data.ncon:
            return
        contact = self.data.contact
        for index, (one, other) in enumerate(contact.geom.tolist()):
            first, second = sorted((self._owners[one], self._owners[other]))
            if second != self._ground or not self._drives[first]:
                yield first, second, float(contact.dist[index])

    def put(self, robot: int, place: Sequence[float], orientation: Sequence[float]) -> None:
        """Reset a robot to a pose, at rest."""
        (places, speeds), (x, y, z, w) = self._joints[robot], orientation
        self._places[places : places + 7] = [*place, w, x, y, z]
        self._speeds[speeds : speeds + 6] = 0.0
        self._update_states()

    def add_obstacle(self, obstacle: Obstacle) -> None:
        """Put down a solid obstacle. A compiled model cannot grow, so a new one takes over the state."""
        model, data = self.model, self.data
        self._build(structs.replace(self._scenario, obstacles=[*self._scenario.obstacles, obstacle]))
        self.model.actuator_forcerange[:] = model.actuator_forcerange
        for name in ("qpos", "qvel", "qacc_warmstart"):
            getattr(self.data, name)[:] = getattr(data, name)
        for absent in sorted(self._absent):
            self.set_present(absent, False)
        self._update_states()

    def set_present(self, obstacle: int, present: bool) -> None:
        """Put down or take away an obstacle."""
        (self._absent.discard if present else self._absent.add)(obstacle)
        shapes = np.array(self._owners) == self._ground + 1 + obstacle
        self.model.geom_contype[shapes] = self.model.geom_conaffinity[shapes] = int(present)
        self._update_states()

    def _update_states(self) -> None:
        """Update the states and the contacts."""
        mujoco.mj_step1(self.model, self.data)
        self.states = from_free_joints(self._places.tolist(), self._speeds.tolist(), self._joints)

    def close(self) -> None:
        """Nothing to release."""
