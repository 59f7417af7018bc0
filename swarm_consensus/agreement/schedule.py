"""Job schedules: a cron expression in UTC, parsed by croniter, or a fixed period."""

from __future__ import annotations

import re

from swarm_consensus.agreement.errors import SettingsError

_RANDOM = re.compile(r"(?<!\w)[rR](?!\w)")  # croniter's random value
_YEARS = 7  # number of fields in an expression that has a year


class Schedule:
    """A cron expression: minute, hour, day, month, weekday and, optionally, second.

    As in crontab, either day or weekday must match if both are given, and both must match if one begins with a star.
    Raises `SettingsError` if the expression is invalid, is never due, has a random field or has a year.
    """

    def __init__(self, expression: str) -> None:
        try:  # optional dependency
            from croniter import CroniterBadDateError, croniter  # type: ignore[import-untyped, import-not-found, unused-ignore]  # noqa: PLC0415
        except ImportError:
            raise SettingsError(["schedules need croniter: pip install croniter"]) from None
        self._croniter = croniter
        self._expression = expression
        self._check_fields()
        try:
            self.after(0)
        except CroniterBadDateError:
            raise SettingsError([f"schedule '{expression}' is never due: no date matches it"]) from None
        except (ValueError, KeyError, AttributeError, TypeError) as error:
            hint = "minute, hour, day, month and weekday, as in '0 6 * * *', and optionally seconds"
            raise SettingsError([f"schedule '{expression}' can't be read, must be {hint}: {error}"]) from None

    def _check_fields(self) -> None:
        """Reject what croniter accepts but a swarm cannot use: all robots must always compute the same next time."""
        fields = str(self._expression).split()
        if any(_RANDOM.search(field) for field in fields):
            why = "R is a random value, so robots would disagree on when it is due"
            raise SettingsError([f"schedule '{self._expression}' is not supported: {why}"])
        if len(fields) == _YEARS:
            why = "its seventh field is a year, and nothing would be due after the last one; leave it out"
            raise SettingsError([f"schedule '{self._expression}' is not supported: {why}"])

    def after(self, second: int) -> int:
        """Return the first due time after `second`, in Unix seconds."""
        due = self._croniter(self._expression, float(second), implement_cron_bug=True)
        return round(float(due.get_next(float)))


class Every:
    """A schedule that is due at each multiple of a period in seconds."""

    def __init__(self, seconds: int) -> None:
        if seconds < 1:
            raise SettingsError([f"a period is {seconds} s, must be at least 1"])
        self._seconds = seconds

    def after(self, second: int) -> int:
        """Return the first due time after `second`."""
        return (second // self._seconds + 1) * self._seconds
