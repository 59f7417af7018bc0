"""Properties of the ground bases that the argument ``base`` of robot.launch.py names."""

NEEDS_DEADMAN = frozenset({"turtlebot3", "gazebo"})  # they have no command timeout, so the deadman node stops them
SIMULATED = frozenset({"gazebo"})  # they have no computer on board
