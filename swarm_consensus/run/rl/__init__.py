"""Reinforcement learning: two environments, and the behaviour that runs their policies on a robot.

Only `environment` and `vector` import PettingZoo and Gymnasium, so a robot needs neither.
"""
