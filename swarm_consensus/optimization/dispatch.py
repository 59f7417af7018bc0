"""The result of an economic dispatch, which meets a demand at minimum total cost, and its error."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.utilities.arrays import Array


class DispatchError(OptimizationError):
    """A dispatch problem is invalid or infeasible."""


@dataclass(frozen=True, slots=True)
class Dispatch:
    """The output of each unit, and the clearing price."""

    price: float  # lambda, cost per unit of power
    output: Array  # (n,) P, power
    at_minimum: NDArray[np.bool_]  # (n,) the lower limit is active
    at_maximum: NDArray[np.bool_]  # (n,) the upper limit is active
