"""Timed waypoints: each drone is at its places in waypoints.csv at the mission times that are given there."""

from pathlib import Path

import numpy as np

from swarm_consensus import Control

TABLE = np.loadtxt(Path(__file__).with_name("waypoints.csv"), delimiter=",", skiprows=1)
GAIN = 1.0  # 1/s


def place(robot, time):
    rows = TABLE[TABLE[:, 0] == robot]
    return np.array([np.interp(time, rows[:, 1], rows[:, axis]) for axis in (2, 3, 4)])


def follow(s):
    """Return the velocity of the reference, and a correction towards it."""
    now, soon = place(s.index, s.time), place(s.index, s.time + s.period)
    return Control(velocity=(soon - now) / s.period + GAIN * (now - s.position), log={"time": s.time})
