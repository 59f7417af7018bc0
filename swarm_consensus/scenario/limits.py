"""The largest input files that are read. docs/worlds.md lists these limits.

For scale: the imported Willow Garage office, 57 by 61 m, has 176 obstacles with 9,300 corners in 0.2 MB.
"""

FILE_BYTES = 16_000_000
OBSTACLES = 20_000
CORNERS = 100_000  # of the obstacles and the geofence together
VALUES = 500_000  # YAML keys, scalars, lists and mappings, with aliases expanded
COLLECTIONS = 160_000  # lists and mappings as written, which take longest to read
DEPTH = 100  # of nested lists and mappings
PROBLEMS = 100  # reported for one file
PROBLEM_LENGTH = 1000  # characters


def shortened(problem: str) -> str:
    """Cut the middle out of a long sentence: the field is at its start, and the repair at its end."""
    half = (PROBLEM_LENGTH - len("...")) // 2
    return problem if len(problem) <= PROBLEM_LENGTH else f"{problem[:half]}...{problem[-half:]}"
