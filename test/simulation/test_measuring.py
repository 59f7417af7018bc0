"""The odometry arithmetic, compared with SciPy's rotations."""

from __future__ import annotations

import numpy as np
from scipy.spatial.transform import Rotation

from swarm_consensus.simulation.measuring import measured


def test_no_robots_give_an_empty_result() -> None:
    assert measured(b"").shape == (0, 13)


def test_velocities_are_in_the_body_frame_and_heading_noise_is_about_z() -> None:
    chance, count = np.random.default_rng(0), 50
    attitude = Rotation.random(count, rng=chance)
    position, velocity, spin = chance.normal(size=(3, count, 3))
    noise = chance.normal(size=(count, 7))
    parts = (position, attitude.as_quat(), velocity, spin, noise)
    told = measured(np.concatenate(parts, axis=1).tobytes())
    seen = Rotation.from_rotvec(noise[:, 6:] * [0.0, 0.0, 1.0]) * attitude
    np.testing.assert_allclose(told[:, :3], position + noise[:, :3])
    np.testing.assert_allclose((Rotation.from_quat(told[:, 3:7]) * seen.inv()).magnitude(), 0.0, atol=1e-12)
    np.testing.assert_allclose(told[:, 7:10], attitude.inv().apply(velocity) + noise[:, 3:6], atol=1e-12)
    np.testing.assert_allclose(told[:, 10:], attitude.inv().apply(spin), atol=1e-12)
