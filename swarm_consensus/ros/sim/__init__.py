"""The simulated world on ROS 2."""
