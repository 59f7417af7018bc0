"""Checks a program's dependencies before they are imported, so that a missing one is reported with its repair.

A ROS distribution's ``ros2`` and ``colcon`` run the system's Python, and so do the scripts that colcon installs. The
dependencies are in a virtual environment, in which such a program restarts. This module imports none of them.
"""

from __future__ import annotations

import importlib
import importlib.util
import os
import sys
from contextlib import suppress
from importlib.machinery import PathFinder
from pathlib import Path
from types import TracebackType

OLDEST_RCLPY = "7.1.4"  # the first version with the EventsExecutor; package.xml requires the same
_PACKAGES = {  # import name: name for pip
    "numpy": "numpy",
    "scipy": "scipy",
    "shapely": "shapely",
    "daqp": "daqp",
    "librt": "librt",
    "msgspec": "msgspec",
    "mypy_extensions": "mypy_extensions",
    "nacl": "pynacl",
    "yaml": "pyyaml",
    "rich": "rich",
}
_NOT_ON_BOARD = {"matplotlib": "matplotlib", "rosbags": "rosbags", "PIL": "pillow"}  # see requirements-robot.txt


def lacking(ros: bool) -> str:
    """Return a message that names the missing dependencies and the repair, or ''. `ros` also requires rclpy."""
    names = [package for module, package in _PACKAGES.items() if importlib.util.find_spec(module) is None]
    if names:
        return (
            f"{', '.join(names)} not found by {sys.executable}: pip install {' '.join(names)}, or enter its environment"
        )
    if not ros:
        return ""
    if importlib.util.find_spec("rclpy") is None:
        return "a node needs ROS 2 (rclpy not found): source a ROS distribution, or pip install '.[ros]'"
    try:
        importlib.import_module("rclpy")
    except ImportError as error:  # the sourced ROS distribution was built for another Python version
        version = f"{sys.version_info.major}.{sys.version_info.minor}"
        why = str(error).partition("\n")[0]
        return f"ROS 2 was not built for Python {version}, {sys.executable}: use its distribution's python3 ({why})"
    return outdated_rclpy()


def outdated_rclpy() -> str:
    """Return an error message if the installed rclpy is too old, or ''. This does not import rclpy."""
    rclpy = importlib.util.find_spec("rclpy")
    if rclpy is None or PathFinder.find_spec("experimental", rclpy.submodule_search_locations or []) is not None:
        return ""
    return (
        f"rclpy {OLDEST_RCLPY} or newer is required, but {rclpy.origin} has no EventsExecutor:"
        " use an up-to-date ROS 2 Jazzy or a later distribution; Humble and Iron are not supported"
    )


def workspace_environment(path: Path) -> Path | None:
    """Return the virtual environment for a path below a colcon workspace's ``build`` or ``install`` folder.

    That is the workspace's folder ``venv``, or else the active environment. Other paths have none.
    """
    workspace = next((each.parent for each in path.absolute().parents if (each / "COLCON_IGNORE").exists()), None)
    if workspace is None:
        return None
    active = os.environ.get("VIRTUAL_ENV")
    candidates = [workspace / "venv", Path(active)] if active else [workspace / "venv"]
    return next((each for each in candidates if (each / "pyvenv.cfg").is_file()), None)


def _restart_in_environment() -> None:
    """Replace this process by the same command in the workspace's environment, if it runs outside that."""
    environment = workspace_environment(Path(__file__))
    if environment is not None and not environment.samefile(sys.prefix):
        python = str(environment / "bin" / "python3")
        with suppress(OSError):  # the environment has lost its interpreter
            os.execv(python, [python, *sys.orig_argv[1:]])


def end_if_lacking(ros: bool = False, restart: bool = True) -> None:
    """Exit with a message and status 2 if a required dependency is missing.

    With `restart`, the program first starts again in its `workspace_environment`. On an on-board install, a later
    import of a package that it leaves out also exits with a message.
    """
    message = lacking(ros)
    if message:
        if restart:
            _restart_in_environment()
        sys.stderr.write(f"{message}\n")
        sys.exit(2)
    absent = {module: name for module, name in _NOT_ON_BOARD.items() if importlib.util.find_spec(module) is None}
    if absent:
        _explain_import_errors(absent)


def _explain_import_errors(absent: dict[str, str]) -> None:
    """Replace the traceback of a failed import of an absent package by the repair and exit status 2."""
    previous = sys.excepthook

    def hook(kind: type[BaseException], error: BaseException, traceback: TracebackType | None) -> None:
        module = (error.name or "").partition(".")[0] if isinstance(error, ModuleNotFoundError) else ""
        if module in absent:
            sys.stderr.write(
                f"swarm: this command needs {absent[module]}, which the on-board install leaves out:"
                f" {sys.executable} -m pip install {' '.join(absent.values())}\n"
            )
            sys.exit(2)
        previous(kind, error, traceback)

    sys.excepthook = hook
