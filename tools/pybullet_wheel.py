"""Puts a wheel of PyBullet into a folder: the published one, or else one that is compiled here, with its progress.

python tools/pybullet_wheel.py FOLDER      get the wheel
python tools/pybullet_wheel.py --announce  only say how long that will take, and check for a compiler
"""

from __future__ import annotations

import glob
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import time

# With these flags PyBullet runs as fast as its published wheels. With -O0, a run costs up to 1.5 times as much.
FLAGS = "-O1 -g0"
FILES = 300  # that PyBullet 3.2.7 compiles
CPU_MINUTES = 16  # for the whole installation, at 2 GHz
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
    print(f"The installation takes about {minutes} minutes, because it compiles PyBullet once.\n{QUICKER}.")


def fetch(folder: str) -> None:
    """Get the wheel, and print each tenth of a compilation. Exit with the compiler's last lines if it fails."""
    command = [sys.executable, "-m", "pip", "wheel", "--no-deps", "--prefer-binary", "-w", folder, "pybullet"]
    with tempfile.TemporaryDirectory() as scratch, tempfile.TemporaryFile("w+") as output:
        variables = os.environ | {"CFLAGS": FLAGS, "CXXFLAGS": FLAGS, "TMPDIR": scratch}
        shown = 0
        with subprocess.Popen(command, env=variables, stdout=output, stderr=subprocess.STDOUT) as pip:
            while pip.poll() is None:
                time.sleep(2.0)
                compiled = len(glob.glob(f"{scratch}/pip-*/pybullet*/build/temp*/**/*.o", recursive=True))
                if compiled >= shown + FILES // 10:
                    shown = compiled
                    print(f"      PyBullet: {compiled} of about {FILES} files are compiled", flush=True)
        if pip.returncode:
            output.seek(0)
            sys.exit(f"{''.join(output.readlines()[-20:])}PyBullet could not be installed. {QUICKER}.")


if __name__ == "__main__":
    if sys.argv[1] == "--announce":
        announce()
    else:
        fetch(sys.argv[1])
