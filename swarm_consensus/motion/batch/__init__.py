"""Batch simulation of flocking with up to 10,000 robots, using the same constraints and QP as a real robot.

`neighbours` finds nearby pairs, `filtering` contains the compiled loops, and `step` combines them.
"""
