"""Checks a program's dependencies before they are imported, so that a missing one is reported with its repair."""

from __future__ import annotations

import importlib
import importlib.util
import sys
from importlib.machinery import PathFinder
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


def end_if_lacking(ros: bool = False) -> None:
    """Exit with a message and status 2 if a required dependency is missing.

    On an on-board install, a later import of a package that it leaves out exits in the same way.
    """
    message = lacking(ros)
    if message:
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
