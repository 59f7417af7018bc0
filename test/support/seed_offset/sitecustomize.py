"""Adds ``SWARM_SEED_OFFSET`` to the seed of every random generator, to find tests that pass only with their own seed.

Python imports this file at start-up if its folder is on PYTHONPATH, so it also acts in the programs that tests start.
"""

import functools
import os
import random
import sys
from importlib.machinery import PathFinder
from numbers import Integral

OFFSET = int(os.environ.get("SWARM_SEED_OFFSET", "0"))


def shifted(seed):
    """Return the seed with the offset. Of a sequence, the first number is the seed, and the others name a stream."""
    if isinstance(seed, list | tuple) and seed:
        return [shifted(seed[0]), *seed[1:]]
    return seed + OFFSET if isinstance(seed, Integral) and seed >= 0 else seed


class NumpyFinder:
    """Patches ``numpy.random`` when it is imported: some tests check that a program does not load NumPy."""

    def find_spec(self, name, path=None, target=None):
        if name != "numpy.random":
            return None
        spec = PathFinder.find_spec(name, path)
        execute = spec.loader.exec_module

        def execute_and_patch(module):
            execute(module)
            create = module.default_rng
            module.default_rng = functools.wraps(create)(lambda seed=None: create(shifted(seed)))

        spec.loader.exec_module = execute_and_patch
        return spec


if OFFSET:
    sys.meta_path.insert(0, NumpyFinder())
    initialise = random.Random.__init__
    random.Random.__init__ = lambda self, x=None: initialise(self, shifted(x))
