"""Readers of the three-dimensional descriptions of worlds and robots: SDF, URDF and meshes."""
