"""Gazebo Harmonic: a world file as SDF, and access to Gazebo Transport without its Python bindings."""
