"""Importing this module makes the tests' helpers importable, such as `experiments` and the browser. It has `store`."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "test" / "support"), str(ROOT / "test"), str(ROOT / "bench")]

from stored import store as store  # noqa: E402, PLC0414
