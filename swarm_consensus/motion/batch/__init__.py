"""Batch simulation of flocking with up to 10,000 robots, using the same constraints and QP as a real robot.

`step` finds nearby pairs and passes them to the compiled loops of `filtering`.
"""
