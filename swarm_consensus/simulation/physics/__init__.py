"""Physics backends: rigid bodies in PyBullet or MuJoCo, and a kinematic model."""
