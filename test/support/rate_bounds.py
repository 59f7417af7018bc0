"""The proven convergence factors of ADMM and of gradient tracking, against which the measured ones are checked."""

from __future__ import annotations

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import checked_above


def admm_rate_bound(adjacency: ArrayLike, penalty: float, curvature: tuple[float, float]) -> float:
    r"""Return the proven linear convergence factor per round for alpha = 1/2.

    For any terms with curvature between m > 0 and M, and c = rho/2, the weighted norm of the error in the points and
    multipliers shrinks by :math:`1/\sqrt{1+\delta}`, where

    .. math::

        \delta = \max_{\mu > 1} \min\Bigl\{ \frac{(\mu-1)\,\lambda_2(L)}{\mu\,\lambda_n(S)},\;
        \frac{m}{\tfrac c2 \lambda_n(S) + \tfrac{\mu M^2}{2 c \lambda_2(L)}} \Bigr\}.

    L is the Laplacian and S = D + A the signless Laplacian (Shi et al. 2014, theorem 1). Raises `OptimizationError` if
    m or the penalty is not positive, or the network is disconnected.
    """
    least, most = curvature
    checked_above("least curvature", least)
    checked_above("penalty", penalty)
    links = np.asarray(adjacency, dtype=float)
    degrees = np.diag(links.sum(axis=1))
    slow = float(np.linalg.eigvalsh(degrees - links)[1])
    checked_above("algebraic connectivity", slow, 1e-12)
    wide = float(np.linalg.eigvalsh(degrees + links)[-1])
    c = 0.5 * penalty
    factors = 1.0 + np.geomspace(1e-6, 1e6, 2001)
    first = (factors - 1.0) / factors * slow / wide
    second = least / (0.5 * c * wide + factors * most**2 / (2.0 * c * slow))
    return float(1.0 / np.sqrt(1.0 + np.minimum(first, second).max()))


def tracking_rate_bound(rho: float, size: float, curvature: tuple[float, float]) -> float:
    r"""Return the proven asymptotic convergence factor per round. A result of 1 or more proves nothing.

    It is the spectral radius of a matrix that couples three errors: the consensus errors of y and x, and the distance
    of the mean from the optimum. With curvatures between m and M, and weights with convergence factor rho:

    - :math:`|x^+ - \bar x^+| \le \rho |x - \bar x| + \rho\gamma |y - \bar y|`
    - :math:`|\bar x^+ - x^*| \le \max(|1 - \gamma m|, |1 - \gamma M|)\, |\bar x - x^*| + \gamma M |x - \bar x|`
    - :math:`|y^+ - \bar y^+| \le \rho |y - \bar y| + \rho M |x^+ - x|`, where the last norm is at most
      :math:`(2 + \gamma M) |x - \bar x| + \gamma\rho |y - \bar y| + \gamma M |\bar x - x^*|`.
    """
    least, most = curvature
    g = size
    matrix = np.array(
        [
            [rho + rho**2 * most * g, rho * most * (2.0 + g * most), rho * g * most**2],
            [rho * g, rho, 0.0],
            [0.0, g * most, max(abs(1.0 - g * least), abs(1.0 - g * most))],
        ]
    )
    return float(abs(np.linalg.eigvals(matrix)).max())
