"""Finds the files that a description refers to, on this computer. Nothing is downloaded."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from swarm_consensus.scenario.descriptions.xml_tree import Element
from swarm_consensus.scenario.syntax.form import spell

_VARIABLES = ("GZ_SIM_RESOURCE_PATH", "GAZEBO_MODEL_PATH", "SDF_PATH", "ROS_PACKAGE_PATH")
_ON_FUEL = re.compile(r"https?://[^/]+/[^/]+/[^/]+/models/([^/]+)(?:/(?:\d+|tip))?(?:/files(/.+))?/?")
_NAMED = ("model://", "package://")


def relative_name(uri: str) -> str:
    """Return a URI without its scheme. For a model of Gazebo Fuel, that is the path within a folder of models.

    Examples
    --------
    >>> relative_name("https://fuel.gazebosim.org/1.0/OpenRobotics/models/Coke%20Can/2/files/meshes/can.obj")
    'Coke Can/meshes/can.obj'
    """
    if fuel := _ON_FUEL.fullmatch(uri):
        return unquote(fuel[1] + (fuel[2] or ""))
    return uri.split("://", 1)[-1].replace("\\", "/")


def find(uri: str, element: Element) -> Path:
    """Return the file or the folder to which an element refers; else raise `InputError`."""
    name = relative_name(uri)
    is_named = uri.startswith(_NAMED) or _ON_FUEL.fullmatch(uri)
    is_local = "://" not in uri or uri.startswith("file://")
    beside = element.path.absolute().parent
    for folder in _folders(beside) if name and (is_named or is_local) else ():
        if os.path.isfile(folder / name) or os.path.isdir(folder / name):
            return folder / name
    first = name.partition("/")[0]
    repair = f"put {spell(first)} into {beside}, or add the folder that contains it to {_VARIABLES[0]}"
    if not is_named:
        repair = f"put the file on this computer, and give its path relative to {beside}"
    raise element.error(f"refers to {spell(uri)}, which was not found, and nothing is downloaded; {repair}")


def _folders(beside: Path) -> Iterator[Path]:
    """Yield the folders in which names start: those around the file, then those that Gazebo and ROS search."""
    for folder in (beside, *beside.parents):
        yield from (folder, folder / "models")
    for variable in _VARIABLES:
        yield from _listed(variable)
    yield from (prefix / "share" for prefix in _listed("AMENT_PREFIX_PATH"))
    yield Path.home() / ".gazebo" / "models"


def _listed(variable: str) -> list[Path]:
    return [Path(entry) for entry in os.environ.get(variable, "").split(os.pathsep) if entry]
