"""The evaluators, plots and simulated devices that serve all kinds of task. No robot loads them."""
