"""The work of the launch files that needs this package's dependencies.

``ros2 launch`` loads a launch file in the system's Python, which lacks them and may have imported another NumPy.
A launch file therefore imports no module that needs them, and runs `steps` in a process of its own through `caller`.
"""
