"""Builds a wheel of PyBullet from its source, as its setup.py does, but with small C++ files joined.

Most of those files spend their time on the same headers, so joining them saves two fifths of the compilation.

python tools/pybullet_setup.py SOURCE FOLDER      build the wheel into FOLDER
"""

from __future__ import annotations

import os
import sys
from pathlib import Path

import setuptools  # noqa: F401 - provides distutils

# The C++ files whose paths begin with one of these are compiled as one.
JOINED = (
    "Extras/InverseDynamics",
    "Extras/Serialize",
    "Extras/VHACD",
    "examples/ExampleBrowser",
    "examples/Importers",
    "examples/OpenGLWindow",
    "examples/SharedMemory/Physics",
    "examples/SharedMemory/plugins/stablePDPlugin",
    "examples/ThirdPartyLibs/BussIK",
    "examples/ThirdPartyLibs/Gwen",
    "examples/TinyRenderer",
    "src/BulletCollision",
    "src/BulletInverseDynamics",
    "src/BulletSoftBody",
    "src/LinearMath",
)
# These define a name that another file of their group defines too, or include a header that has no guard.
APART = (
    "SimpleCamera.cpp",
    "UrdfParser.cpp",
    "btReducedDeformableContactConstraint.cpp",
    "btSoftMultiBodyDynamicsWorld.cpp",
    "opengl_fontstashcallbacks.cpp",
)


def joined(sources: list[str], name: str) -> list[str]:
    """Write one file for each group in `JOINED`, and return those files and the remaining sources."""
    units = []
    for number, prefix in enumerate(JOINED):
        group = [path for path in sources if path.startswith(prefix) and path.endswith(".cpp")]
        group = [path for path in dict.fromkeys(group) if not path.endswith(APART)]
        if group:
            unit = Path(f"{name}_{number}.cpp")
            unit.write_text("".join(f'#include "{path}"\n' for path in group), encoding="utf-8")
            units.append(str(unit))
            sources = [path for path in sources if path not in group]
    return units + sources


def build(source: str, folder: str) -> None:
    from distutils.core import run_setup  # noqa: PLC0415 - exists only after setuptools is imported

    os.chdir(source)
    arguments = ["bdist_wheel", "--compression", "stored", "--dist-dir", folder]
    distribution = run_setup("setup.py", arguments, stop_after="commandline")
    for extension in distribution.ext_modules:
        extension.sources = joined(extension.sources, extension.name)
    distribution.run_commands()


if __name__ == "__main__":
    build(sys.argv[1], os.path.abspath(sys.argv[2]))
