"""Puts a wheel of PyBullet into a folder: the published one, or else one that is compiled here, with its progress.

python tools/pybullet_wheel.py FOLDER      get the wheel
python tools/pybullet_wheel.py --announce  only say how long that will take, and check for a compiler
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sys
from collections import deque

# With these flags PyBullet runs as fast as its published wheels. With -O0, a run costs up to 1.5 times as much.
FLAGS = "-O1 -g0"
FILES = 305  # that PyBullet 3.2.7 compiles
CPU_MINUTES = 15  # for the whole installation, at 2 GHz
QUICKER = "'make demo ENGINE=mujoco' needs no C++ compiler, and takes about 3 minutes"


def has_wheel() -> bool:
    return sys.version_info < (3, 12) and (platform.system(), platform.machine()) == ("Linux", "x86_64")


def announce() -> None:
    """Say how long the installation will take, or exit if PyBullet cannot be compiled."""
    if has_wheel():
        print("The installation takes about 3 minutes.")
        return
    if shutil.which(os.environ.get("CXX", "c++").split()[0]) is None:
        sys.exit(
            "PyBullet has no wheel for this Python, and there is no C++ compiler to build one. "
            f"Install one (Debian: g++), or use MuJoCo: {QUICKER}."
        )
    minutes = max(3, round(CPU_MINUTES / (os.cpu_count() or 1)))
    print(f"The installation takes up to {minutes} minutes, because it compiles PyBullet once.\n{QUICKER}.")


def fetch(folder: str) -> None:
    """Get the wheel, and print each tenth of a compilation. Exit with the compiler's last lines if it fails."""
    command = [sys.executable, "-m", "pip", "wheel", "-v", "--no-deps", "--prefer-binary", "-w", folder, "pybullet"]
    variables = os.environ | {"CFLAGS": FLAGS, "CXXFLAGS": FLAGS, "PYTHONUNBUFFERED": "1"}
    last: deque[str] = deque(maxlen=20)
    compiled = 0
    with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as pip:
        for line in pip.stdout or ():
            last.append(line)
            if " -c " in line and " -o " in line:
                compiled += 1
                if compiled % (FILES // 10) == 0:
                    print(f"      PyBullet: compiling file {compiled} of about {FILES}", flush=True)
    if pip.returncode:
        sys.exit(f"{''.join(last)}PyBullet could not be installed. {QUICKER}.")


if __name__ == "__main__":
    if sys.argv[1] == "--announce":
        announce()
    else:
        fetch(sys.argv[1])
