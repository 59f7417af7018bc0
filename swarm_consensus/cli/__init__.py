"""The ``swarm`` command: run and check worlds, inspect what robots stored, and send operator orders."""

from __future__ import annotations

import atexit
import gc
import os
from collections.abc import Sequence

from swarm_consensus.utilities.installed import end_if_lacking


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line; see `swarm_consensus.cli.program.main`."""
    # The matrices are small, so extra BLAS threads would only spin and occupy whole cores.
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    atexit.register(gc.freeze)  # skips the garbage collections at exit, which scan every imported library
    end_if_lacking(restart=arguments is None)  # never restart a program that calls this function
    from swarm_consensus.cli.program import main as run  # noqa: PLC0415 - after the checks above

    return run(arguments)
