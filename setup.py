"""Build steps that setup.cfg cannot express: mypyc compilation, and the files that make this a ROS package.

``SWARM_COMPILED`` selects the build: ``full`` optimises more than the default and takes longer, and ``0`` compiles
nothing. All three give bit-identical results.

pip ignores ``install_scripts``, so the executables that ``ros2 run`` and launch files look for are installed into
``lib/swarm_consensus`` as data files: shell scripts that start each node with the installation's Python.
"""

import os
import re
import runpy
import shutil
import stat
import sys
import sysconfig
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext

HERE = Path(__file__).parent
PACKAGE = HERE / "swarm_consensus"
# The modules that run in every tick of a robot or a simulated body: typed Python that mypyc translates to C.
COMPILED = (
    "flight/airspace.py",
    "flight/column.py",
    "flight/giving_way.py",
    "flight/landing.py",
    "flight/sortie.py",
    "flight/take_off.py",
    "flight/overflight.py",
    "laws/exchange.py",
    "laws/extension.py",
    "motion/batch/filtering.py",
    "motion/behaviours/common/flock.py",
    "motion/behaviours/exploration/rehearsal.py",
    "motion/behaviours/loading.py",
    "motion/behaviours/rendezvous.py",
    "motion/deadlock/homotopy.py",
    "motion/deadlock/right_hand_rule.py",
    "motion/deadlock/time_slicing.py",
    "motion/planning/budget.py",
    "motion/planning/edge_grid.py",
    "motion/planning/kept_corner.py",
    "motion/planning/lattice_search.py",
    "motion/planning/level_paths.py",
    "motion/planning/path_planner.py",
    "motion/planning/progress.py",
    "motion/planning/routes.py",
    "motion/potential.py",
    "network/decoded_frame.py",
    "network/frame_compact.py",
    "network/inbox.py",
    "network/mesh.py",
    "network/mesh_density.py",
    "robot/active_orders.py",
    "robot/admission/interface.py",
    "robot/admission/open_start.py",
    "robot/admission/roll_call.py",
    "robot/admission/start_up.py",
    "robot/agent.py",
    "robot/extension.py",
    "robot/extension_table.py",
    "robot/guidance/arbiter.py",
    "robot/guidance/deadlock.py",
    "robot/guidance/guidance.py",
    "robot/guidance/keeping_right.py",
    "robot/guidance/law_steps.py",
    "robot/guidance/mission.py",
    "robot/guidance/running_behaviour.py",
    "robot/guidance/sources.py",
    "robot/guidance/steps.py",
    "robot/guidance/traffic.py",
    "robot/guidance/user_law.py",
    "robot/guidance/yield_requests.py",
    "robot/law_link.py",
    "robot/life/control.py",
    "robot/life/fault_timers.py",
    "robot/life/life_cycle.py",
    "robot/life/pad.py",
    "robot/life/vehicle_monitor.py",
    "robot/parts.py",
    "robot/peers/link_state.py",
    "robot/peers/neighbours.py",
    "robot/peers/plane_choice.py",
    "robot/peers/relay_schedule.py",
    "robot/peers/state_relay.py",
    "robot/planning/closed_areas.py",
    "robot/planning/extensions.py",
    "robot/planning/geofence.py",
    "robot/planning/lazy_situation.py",
    "robot/planning/lost_robot_paths.py",
    "robot/planning/navigation.py",
    "robot/planning/progress_monitor.py",
    "robot/planning/same_side.py",
    "robot/plugins/components.py",
    "robot/radio/frame_builder.py",
    "robot/radio/link_security.py",
    "robot/radio/listener.py",
    "robot/radio/transceiver.py",
    "robot/radio/world_check.py",
    "robot/roles.py",
    "robot/shaping.py",
    "robot/status.py",
    "robot/stops.py",
    "robot/table.py",
    "robot/tick_context.py",
    "robot/tracking/body.py",
    "robot/tracking/following.py",
    "robot/tracking/jump_recovery.py",
    "robot/tracking/odometry_checks.py",
    "robot/tracking/pass_through.py",
    "robot/tracking/pose_jumps.py",
    "robot/tracking/pose_monitor.py",
    "robot/tracking/response_monitor.py",
    "robot/tracking/tracking.py",
    "robot/tracking/twist_check.py",
    "robot/tracking/unanswered.py",
    "robot/tracking/witness.py",
    "robot/tracking/yaw.py",
    "rovers/body_extension.py",
    "rovers/trip.py",
    "run/rl/batch_world.py",
    "run/rl/observation.py",
    "safety/advertisements.py",
    "safety/area_rules.py",
    "safety/base_case.py",
    "safety/blind_landing.py",
    "safety/census.py",
    "safety/clearances.py",
    "safety/close_passing.py",
    "safety/constraints.py",
    "safety/contact.py",
    "safety/cylinder.py",
    "safety/filter.py",
    "safety/gate.py",
    "safety/heard_planes.py",
    "safety/known_places.py",
    "safety/lease.py",
    "safety/link_maintenance.py",
    "safety/links.py",
    "safety/liveness.py",
    "safety/lookahead.py",
    "safety/lost_robots.py",
    "safety/margins.py",
    "safety/neighbour_rule.py",
    "safety/obstacles.py",
    "safety/peer_table.py",
    "safety/plane_notes.py",
    "safety/plane_rule.py",
    "safety/planes.py",
    "safety/quorum.py",
    "safety/rule.py",
    "safety/rules/flight/grounded.py",
    "safety/rules/flight/terrain_rule.py",
    "safety/rules/rovers/clearances.py",
    "safety/rules/rovers/corridor.py",
    "safety/rules/rovers/rule.py",
    "safety/rules/rovers/zone_rule.py",
    "safety/rules/scans/mapped_walls.py",
    "safety/rules/scans/memory.py",
    "safety/rules/scans/outline.py",
    "safety/rules/scans/people.py",
    "safety/rules/scans/perception.py",
    "safety/rules/scans/rule.py",
    "safety/rules/scans/sectors.py",
    "safety/rules/scans/view.py",
    "safety/rules/line_of_sight.py",
    "safety/separation.py",
    "safety/shield.py",
    "safety/sight/wall_count.py",
    "safety/span.py",
    "safety/topology_control.py",
    "safety/tracking_monitor.py",
    "safety/trail.py",
    "safety/travel.py",
    "safety/wall_margin.py",
    "safety/wall_rule.py",
    "safety/walls.py",
    "scanners/extension.py",
    "scanners/gaze.py",
    "simulation/measuring.py",
    "simulation/physics/airflow.py",
    "simulation/physics/airframe.py",
    "simulation/physics/body_states.py",
    "simulation/physics/crazyflie.py",
    "simulation/physics/driving.py",
    "simulation/physics/flight.py",
    "simulation/physics/inertia.py",
    "simulation/physics/mujoco_motors.py",
    "simulation/physics/multirotor.py",
    "simulation/physics/point_bodies.py",
    "simulation/physics/rotors.py",
    "simulation/physics/wind.py",
    "simulation/rays.py",
    "systems/right_of_way/plan_field.py",
    "systems/right_of_way/priorities.py",
    "systems/right_of_way/radio_coverage.py",
    "systems/right_of_way/ranking.py",
    "systems/right_of_way/reservations.py",
    "systems/right_of_way/roadmap.py",
    "systems/right_of_way/search.py",
    "systems/right_of_way/sensed_roadmap.py",
    "systems/right_of_way/trajectory.py",
    "systems/tasks/worker/parking.py",
    "systems/tasks/worker/resting.py",
    "systems/tasks/worker/worker.py",
    "territories/extension.py",
    "utilities/arrays.py",
)
BUILD = {"0": "none", "full": "full"}.get(os.environ.get("SWARM_COMPILED", ""), "default")
# Never -O0: it leaves CPython's reference counting out of line, and a delivery then costs a tenth more.
OPTIMISATION = "-O2" if BUILD == "full" else "-O1"
UNIT_BYTES = 2_000_000  # of C code per compiler process; bounds its memory
NODES = {  # executable: its package below swarm_consensus.ros
    "crazyflie_node": "drivers",
    "deadman": "drivers",
    "gazebo_bridge": "sim",
    "ground_station": "station",
    "mavlink_node": "drivers",
    "mocap_node": "drivers",
    "robot_node": "robot",
    "world_node": "sim",
}
WRAPPER = """#!/bin/sh
# Starts the node with the Python of this installation, or else the one on the path.
here=$(dirname -- "$0")
python=$here/../../bin/python3
[ -x "$python" ] || python=python3
exec "$python" -m swarm_consensus.ros.{node} "$@"
"""


def wrappers() -> list[str]:
    folder = HERE / "build" / "nodes"
    folder.mkdir(parents=True, exist_ok=True)
    for node, package in NODES.items():
        path = folder / node
        path.write_text(WRAPPER.format(node=f"{package}.{node}"))
        path.chmod(path.stat().st_mode | stat.S_IXUSR | stat.S_IXGRP | stat.S_IXOTH)
    return [f"build/nodes/{node}" for node in NODES]


def files(pattern: str) -> list[str]:
    return sorted(str(path.relative_to(HERE)) for path in HERE.glob(pattern))


class Compile(build_ext):
    """Compiles the modules in `COMPILED`. Without mypyc or a C compiler, the package runs from its source."""

    def run(self) -> None:
        """Build the extensions, and record the build with the digests of its sources, or why it failed."""
        self.extensions = self.distribution.ext_modules = []
        if BUILD == "none":
            return
        compiled = runpy.run_path(str(PACKAGE / "compiled.py"))
        note = (PACKAGE if self.inplace else Path(self.build_lib, "swarm_consensus")) / compiled["NOTE"]
        note.parent.mkdir(parents=True, exist_ok=True)
        note.unlink(missing_ok=True)  # an interrupted build must not run
        text = f"{BUILD}\n{compiled['noted'](PACKAGE, COMPILED)}"
        try:
            use_environment(Path(self.build_temp))
            self.distribution.ext_modules = extensions()
            self.swig_opts = None  # reset, so that the options can be finalised again with the real extensions
            super().finalize_options()
            self.force = True  # time stamps do not show a change of `BUILD`
            super().run()
        except (Exception, SystemExit) as error:
            self.extensions = self.distribution.ext_modules = []
            reason = "mypyc rejected the source" if isinstance(error, SystemExit) else " ".join(str(error).split())
            text = f"compilation failed: {reason if len(reason) < 120 else '...' + reason[-100:]}\n"
            self.warn(f"the package will run from source, because {text}")
        note.write_text(text, encoding="utf-8")

    def build_extensions(self) -> None:
        """Build the shared library, its C files in parallel, and the loaders."""
        if self.compiler.compiler_type != "unix":
            super().build_extensions()
            return
        library, *loaders = self.extensions
        folders = [*library.include_dirs, "build/swarm_consensus"]
        options = [OPTIMISATION, "-g0", "-w"]
        options += ["-ffp-contract=off"]  # no fused multiply-add: identical results on all processors
        options += ["-fvisibility=hidden"]  # functions call each other directly
        if BUILD == "default":  # GCC collects garbage sooner, which saves 40 % of its memory
            options += ["--param=ggc-min-heapsize=32768", "--param=ggc-min-expand=30"]
        options += ["-include", str(cold_header(Path(library.include_dirs[0], "CPy.h")))]

        def compile_unit(source: str) -> str:
            return self.compiler.compile([source], self.build_temp, None, folders, extra_postargs=options)[0]

        found = units(library.sources)
        with ThreadPoolExecutor(min(os.cpu_count() or 1, 4)) as pool:
            library.sources, library.extra_objects = [], list(pool.map(compile_unit, found))
        self.build_extension(library)
        # A loader is one function, named after the last part of its module's name. Where those differ, one file can
        # hold them all, and copying it is much faster than compiling each.
        while loaders:
            first, *others = {loader.name.rpartition(".")[2]: loader for loader in loaders}.values()
            first.sources = [join("loaders", [loader.sources[0] for loader in (first, *others)])]
            first.extra_compile_args = ["-g0", "-w", "-O0"]
            self.build_extension(first)
            for other in others:
                path = Path(self.get_ext_fullpath(other.name))
                path.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(self.get_ext_fullpath(first.name), path)
            loaders = [loader for loader in loaders if loader not in (first, *others)]


def use_environment(build: Path) -> None:
    """Under colcon, which runs the system's Python, take mypyc from the workspace's virtual environment."""
    environment = runpy.run_path(str(PACKAGE / "utilities/installed.py"))["workspace_environment"](build)
    if environment is not None:
        sys.path.insert(0, sysconfig.get_path("purelib", "posix_prefix", {"base": str(environment)}))


def extensions() -> list[Extension]:
    """Translate `COMPILED` to C. Return a shared library with all the code, then one small loader per module."""
    from mypyc.build import mypycify  # noqa: PLC0415 - optional, and not needed for a source distribution

    # Without site packages, the C code is the same whether or not the build is isolated, and takes half the memory.
    checks = ["--config-file=", "--no-site-packages", "--ignore-missing-imports", "--follow-imports=skip"]
    sources = [str(PACKAGE / path) for path in COMPILED]
    return mypycify([*checks, *sources], opt_level="2", multi_file=True, group_name="swarm_consensus.robot")


def units(sources: list[str]) -> list[str]:
    """Join C files into translation units, and return their paths.

    Every unit parses the same headers, which takes as long as compiling a typical module.
    """
    groups: dict[int, list[str]] = {}
    size = 0
    for source in sources:
        groups.setdefault(size // UNIT_BYTES, []).append(source)
        size += os.path.getsize(source)
    return [join(f"unit_{number}", group) for number, group in groups.items()]


def join(name: str, sources: list[str]) -> str:
    """Write a C file that includes all `sources`, and return its path."""
    lines = [  # every loader also defines `PyInit___init__`, which only Windows needs
        f'#define PyInit___init__ unused_{i}\n#include "{Path(source).resolve()}"\n#undef PyInit___init__\n'
        for i, source in enumerate(sources)
    ]
    Path("build", f"{name}.c").write_text("".join(lines), encoding="utf-8")
    return f"build/{name}.c"


def cold_header(header: Path) -> Path:
    """Write a header that declares mypyc's error-reporting functions as cold.

    The compiler then moves error paths out of line, so more of a tick's code stays in the instruction cache.
    """
    text = header.read_text(encoding="utf-8") if header.exists() else ""
    failing = re.findall(r"^void CPy\w*(?:Error|Traceback)\w*\([^;{]*\);", text, re.M)
    lines = [f"#include <{header.name}>", *[f"__attribute__((cold)) {each}" for each in failing]] if failing else []
    path = HERE / "build" / "seldom.h"
    path.parent.mkdir(exist_ok=True)
    path.write_text("".join([f"{line}\n" for line in lines]), encoding="utf-8")
    return path


setup(
    cmdclass={"build_ext": Compile},
    ext_modules=[Extension("swarm_consensus.compiled", [])],  # a placeholder that `Compile` replaces
    data_files=[
        ("share/ament_index/resource_index/packages", ["resource/swarm_consensus"]),
        ("share/swarm_consensus", ["package.xml"]),
        ("share/swarm_consensus/launch", files("launch/*.launch.py")),
        ("share/swarm_consensus/config", [*files("config/*.yaml"), *files("config/*.rviz"), *files("config/*.json")]),
        ("share/swarm_consensus/config/security", files("config/security/*.xml")),
        ("share/swarm_consensus/worlds", files("worlds/*.yaml")),
        ("lib/swarm_consensus", wrappers()),
    ],
)
