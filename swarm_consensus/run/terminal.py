"""The console that commands print to."""

from __future__ import annotations

import os
import sys
from typing import Any

from rich.console import Console

WIDE = 500  # columns; a table uses only as many as it needs


def terminal(**options: Any) -> Console:
    """Return a console on stdout that prints strings as they are; only a `rich.text.Text` has a style.

    If stdout is not a terminal, the console is wide enough not to truncate table cells.
    """
    piped = not sys.stdout.isatty() and "COLUMNS" not in os.environ
    return Console(width=WIDE if piped else None, markup=False, emoji=False, **options)
