"""Importing this module makes test/support importable, for benchmarks that use the tests' protocol simulator."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "test" / "support"))
