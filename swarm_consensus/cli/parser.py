"""The argument parser, the exit statuses, and argument types for numbers, dates and ranges."""

from __future__ import annotations

import argparse
import math
import re
import sys
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any, NoReturn

from swarm_consensus.errors import nearest
from swarm_consensus.run.options import MOST_SEEDS

SUCCESS, FAILED, BAD_INPUT, INTERRUPTED, BROKEN_PIPE = 0, 1, 2, 130, 141
KEYS = "key folder (default: $SWARM_KEYS, else ~/.swarm/keys)"  # the help for such an option


class Parser(argparse.ArgumentParser):
    """Reports an error in one sentence and suggests the closest valid choice or option."""

    def __init__(self, **settings: Any) -> None:
        super().__init__(allow_abbrev=False, **settings)
        self._negative_number_matcher = re.compile(r"-\.?\d")  # also points, as in 'formation -1,0 1,0'

    def error(self, message: str) -> NoReturn:
        """Print the message and exit with status 2."""
        sys.stderr.write(f"{self.prog}: {message}{' ' if message.endswith('?') else '; '}see '{self.prog} --help'\n")
        sys.exit(BAD_INPUT)

    def parse_known_args(self, args: Any = None, namespace: Any = None) -> Any:
        """Reject unknown arguments in the subparser, where the subcommand's options are available as suggestions."""
        parsed, unknown = super().parse_known_args(args, namespace)
        if unknown:
            known = [option for action in self._actions for option in action.option_strings]
            self.error(f"'{unknown[0]}' is not known{nearest(unknown[0], known)}")
        return parsed, unknown

    def _check_value(self, action: argparse.Action, value: object) -> None:
        if action.choices is not None and value not in action.choices:
            known = [str(choice) for choice in action.choices]
            hint = nearest(str(value), known) or f", choose from {', '.join(known)}"
            raise argparse.ArgumentError(action, f"'{value}' is not known{hint}")


def whole(least: int) -> Callable[[str], int]:
    """Return an argument type for integers of at least `least`."""

    def read(text: str) -> int:
        try:
            number = int(text)
        except ValueError:
            raise argparse.ArgumentTypeError(f"'{text}' is not a whole number") from None
        if number < least:
            raise argparse.ArgumentTypeError(f"{number} is too small, must be at least {least}")
        return number

    return read


def seconds(text: str) -> float:
    """Parse a positive number of seconds."""
    return _positive(text, "seconds")


def metres(text: str) -> float:
    """Parse a positive number of metres."""
    return _positive(text, "metres")


def _positive(text: str, unit: str) -> float:
    try:
        number = float(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number of {unit}") from None
    if not (number > 0 and math.isfinite(number)):
        raise argparse.ArgumentTypeError(f"'{text}' must be a positive number of {unit}")
    return number


def day(text: str) -> int:
    """Parse a future date into the Unix time of its start, UTC."""
    try:
        moment = datetime.strptime(text, "%Y-%m-%d").replace(tzinfo=UTC)
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' is not a date such as 2027-01-31") from None
    if moment <= datetime.now(UTC):
        raise argparse.ArgumentTypeError(f"{text} has passed, must be a future date")
    return int(moment.timestamp())


def part(text: str) -> float:
    """Parse a fraction strictly between 0 and 1."""
    try:
        number = float(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number") from None
    if not 0.0 < number < 1.0:
        raise argparse.ArgumentTypeError(f"'{text}' must be between 0 and 1")
    return number


def seeds(text: str) -> range:
    """Parse an inclusive range of seeds, ``A..B``."""
    first, dots, last = text.partition("..")
    try:
        start, end = int(first), int(last if dots else first)
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' is not a range of seeds such as 0..19") from None
    if not 0 <= start <= end:
        raise argparse.ArgumentTypeError(f"'{text}' must count upwards from at least 0")
    if end - start >= MOST_SEEDS:
        raise argparse.ArgumentTypeError(f"'{text}' has more than {MOST_SEEDS:,} seeds, the limit; split the sweep")
    return range(start, end + 1)


def add_vehicle(parser: argparse.ArgumentParser) -> None:
    """Add the option ``--vehicle``."""
    parser.add_argument(
        "--vehicle", metavar="NAME", help="use this vehicle for all robots of its kind; the world is scaled to fit"
    )
