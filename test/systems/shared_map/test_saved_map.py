"""A robot's saved map is replaced only by one that shows all of it."""

import numpy as np
import pytest

from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.motion.mapping.tiles import FREE, UNKNOWN
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.shared_map.saving import LATEST_FILES, save_map


def seen(west, east, resolution=0.1):
    """Return a grid from -3.2 m on, which knows a strip between two x, m, and y from -3.2 to 0 m."""
    cells = np.full((round((east + 3.2) / resolution), round(6.4 / resolution)), UNKNOWN, dtype=np.uint8)
    cells[round((west + 3.2) / resolution) :, : round(3.2 / resolution)] = FREE
    return Grid((-3.2, -3.2), resolution, cells)


@pytest.mark.parametrize("second", [seen(0, 2), seen(4, 30)], ids=["short", "larger, but elsewhere"])
def test_map_survives_a_run_that_has_not_seen_all_of_it(second):
    disk, full = MemoryDisk(), seen(0, 10)
    save_map(disk, full)
    save_map(disk, second)
    assert disk.files == full.nav2_files() | second.nav2_files(LATEST_FILES)
    assert disk.files["latest_map.yaml"].startswith(b"image: latest_map.pgm\n")


@pytest.mark.parametrize("last", [seen(0, 10), seen(-2, 40, 0.2)], ids=["the same", "larger and coarser"])
def test_map_that_shows_all_of_the_saved_one_replaces_it(last):
    disk = MemoryDisk()
    for grid in (seen(0, 10), seen(0, 2), last):
        save_map(disk, grid)
    assert disk.files == last.nav2_files()


def test_users_own_map_of_that_name_is_kept():
    disk = MemoryDisk()
    disk.save("map.yaml", b"image: hall.png\n")
    save_map(disk, seen(0, 10))
    assert disk.files == {"map.yaml": b"image: hall.png\n"} | seen(0, 10).nav2_files(LATEST_FILES)
