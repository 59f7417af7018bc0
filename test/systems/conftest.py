"""Tests of systems build their robots with the fixtures of test/robot."""

from robot.conftest import at, orders

__all__ = ["at", "orders"]
