"""Connectivity control: robots spread out until their estimate of lambda_2 has fallen to a set value.

The edges have the weights exp(-d^2 / 2 SIGMA^2). A power iteration on one number x_i per robot converges to the
Fiedler vector. It needs the means of x and of x^2, which a proportional-integral consensus tracks. Then
lambda_2 = K (1 - mean x^2), and the gradient of lambda_2 follows from the differences of x along the edges.
"""

import numpy as np

from swarm_consensus import Control

SIGMA = 2.0  # m
WANTED = 0.5  # lambda_2
K = 3.0  # 1/s, of the iteration's deflation and normalisation; it must exceed lambda_2
TRACKING, PROPORTIONAL, INTEGRAL = 6.0, 2.0, 2.0  # 1/s, gains of the means
GAIN = 0.8  # m^2/s
SETTLING_S = 6.0  # for which the robots only estimate


class Connectivity:
    def __init__(self, briefing):
        self.x = np.cos(2.0 * briefing.index)
        self.means, self.integrals = np.array([self.x, self.x**2]), np.zeros(2)

    def __call__(self, s):
        """Estimate lambda_2, and return u_i = GAIN (WANTED - lambda_2) times its gradient."""
        own = np.array([self.x, *self.means, *self.integrals])
        differences = np.nan_to_num(own - s.shared.get("state", np.full((len(s.others), 5), np.nan)))
        weights = s.weight * np.exp(-0.5 * (s.distance / SIGMA) ** 2)
        means, integrals = np.split(differences[:, 1:].sum(axis=0), 2)

        self.x -= s.period * (K * self.means[0] + weights @ differences[:, 0] + K * (self.means[1] - 1.0) * self.x)
        error = np.array([self.x, self.x**2]) - self.means
        self.means = self.means + s.period * (TRACKING * error - PROPORTIONAL * means + INTEGRAL * integrals)
        self.integrals = self.integrals - s.period * INTEGRAL * means

        estimate = K * (1.0 - self.means[1])
        gradient = -(weights * differences[:, 0] ** 2) @ s.offset / SIGMA**2
        velocity = GAIN * (WANTED - estimate) * gradient * (s.time > SETTLING_S)
        state = [self.x, *self.means, *self.integrals]
        return Control(velocity=velocity, share={"state": state}, log={"lambda2": estimate})
