"""Averaging weights: each function maps an adjacency matrix (n, n) to symmetric weights whose rows sum to 1."""

from swarm_consensus.graph.weights.fastest import fastest
from swarm_consensus.graph.weights.rules import best_constant, local_degree, max_degree, metropolis
from swarm_consensus.graph.weights.spectrum import Spectrum
from swarm_consensus.graph.weights.spectrum import spectrum as spectral_report  # here, `spectrum` is the module

__all__ = ["Spectrum", "best_constant", "fastest", "local_degree", "max_degree", "metropolis", "spectral_report"]
