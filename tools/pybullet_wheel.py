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
import tempfile
import time
from pathlib import Path

# With these flags PyBullet runs as fast as its published wheels. With -O0, a run costs up to 1.5 times as much.
FLAGS = "-O1 -g0 -w"
VERSION = "3.2.7"  # whose files pybullet_setup.py knows
FILES = 92  # that it compiles
CPU_MINUTES = 13  # for the whole installation, at 2 GHz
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


def run(arguments: list[str], scratch: Path) -> None:
    """Run Python in `scratch`, and print each fifth of a compilation. Exit with its last lines if it fails."""
    variables = os.environ | {"CFLAGS": FLAGS, "CXXFLAGS": FLAGS, "PYTHONPATH": str(scratch / "tools")}
    shown = 0
    with (
        tempfile.TemporaryFile("w+") as output,
        subprocess.Popen([sys.executable, *arguments], cwd=scratch, env=variables, stdout=output, stderr=output) as job,
    ):
        while job.poll() is None:
            time.sleep(0.5)
            compiled = len(list(scratch.glob("pybullet-*/build/temp*/**/*.o")))
            if compiled >= shown + FILES // 5:
                shown = compiled
                print(f"      PyBullet: {compiled} of about {FILES} files are compiled", flush=True)
        if job.returncode:
            output.seek(0)
            sys.exit(f"{''.join(output.readlines()[-20:])}PyBullet could not be installed. {QUICKER}.")


def fetch(folder: Path) -> None:
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        download = ["-m", "pip", "download", "--no-deps", "--no-build-isolation", f"pybullet=={VERSION}"]
        if has_wheel():
            run([*download, "--dest", str(folder)], scratch)
            return
        run(["-m", "pip", "install", "--no-compile", "--target", "tools", "setuptools"], scratch)
        run(download, scratch)
        shutil.unpack_archive(scratch / f"pybullet-{VERSION}.tar.gz", scratch)
        run([str(Path(__file__).with_name("pybullet_setup.py").resolve()), f"pybullet-{VERSION}", str(folder)], scratch)


if __name__ == "__main__":
    if sys.argv[1] == "--announce":
        announce()
    else:
        fetch(Path(sys.argv[1]).resolve())
