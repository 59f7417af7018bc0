"""Whether what a program of this package needs is installed: looked at before anything of it is imported."""

from __future__ import annotations

import importlib
import importlib.util
import sys
from importlib.machinery import PathFinder

OLDEST_RCLPY = "7.1.4"  # the first with the EventsExecutor; package.xml requires the same
_PACKAGES = {  # what each is called that one imports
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


def lacking(ros: bool) -> str:
    """Say what is missing for a program, or for a node of ROS, and how to install it; '' if nothing is."""
    ours = [package for module, package in _PACKAGES.items() if importlib.util.find_spec(module) is None]
    if ours:
        return (
            f"{', '.join(ours)} not found by {sys.executable}: pip install {' '.join(ours)}, or enter its environment"
        )
    if not ros:
        return ""
    if importlib.util.find_spec("rclpy") is None:
        return "a node needs ROS 2 (rclpy not found): source a ROS distribution, or pip install 'swarm_consensus[ros]'"
    try:
        importlib.import_module("rclpy")
    except ImportError as error:  # a distribution was sourced, and this environment is of another Python
        version = f"{sys.version_info.major}.{sys.version_info.minor}"
        why = str(error).partition("\n")[0]
        return f"ROS 2 is not for Python {version}, {sys.executable}: take the distribution's own python3 ({why})"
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
    """End this program with a sentence and exit status 2 if it can't run."""
    words = lacking(ros)
    if words:
        sys.stderr.write(f"{words}\n")
        sys.exit(2)
