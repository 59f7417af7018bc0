"""Stops a run between two ticks on Ctrl-C, on SIGTERM, and when the terminal is closed."""

from __future__ import annotations

import errno
import os
import signal
import termios
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_DEFAULTS = (signal.SIG_DFL, signal.default_int_handler)


class _Handler:
    """Raises `KeyboardInterrupt` for the first signal, unless it is deferred, and for each further Ctrl-C.

    Other signals count once: ``timeout``, ``ros2 launch`` and a closing terminal each send two.
    """

    def __init__(self) -> None:
        self.noted: list[int] = []
        self.defers = False

    def __call__(self, number: int, _: object) -> None:
        discard_output_to_closed_terminal()
        is_first = not self.noted
        self.noted.append(number)
        if not self.defers if is_first else number == signal.SIGINT:
            raise KeyboardInterrupt


@contextmanager
def stop_signals() -> Iterator[None]:
    """Make SIGTERM and SIGHUP act like Ctrl-C for the duration of a ``with`` block."""
    with _handling(_SIGNALS):
        yield


@contextmanager
def deferred_interrupts() -> Iterator[list[int]]:
    """Defer Ctrl-C, and the `stop_signals` if they apply, so that no observer sees half a tick. A second Ctrl-C raises.

    Yields the list of signals received so far.
    """
    with _handling(_SIGNALS[:1]) as handler:
        before, handler.defers = handler.defers, True
        try:
            yield handler.noted
        finally:
            handler.defers = before


@contextmanager
def _handling(numbers: Sequence[int]) -> Iterator[_Handler]:
    """Handle those signals that have their default handler: nohup ignores one, and callers may have their own."""
    if threading.current_thread() is not threading.main_thread():  # only that thread receives signals
        yield _Handler()
        return
    found = {number: signal.getsignal(number) for number in _SIGNALS}
    handler = next((each for each in found.values() if isinstance(each, _Handler)), None) or _Handler()
    ours = [number for number in _SIGNALS if number in numbers and found[number] in _DEFAULTS]
    for number in ours:
        signal.signal(number, handler)
    try:
        yield handler
    finally:
        for number in ours:
            signal.signal(number, found[number])


def discard_output_to_closed_terminal() -> bool:
    """Redirect stdout and stderr to /dev/null if their terminal is gone, and return whether it is."""
    closed = [descriptor for descriptor in (1, 2) if _is_closed_terminal(descriptor)]
    for descriptor in closed:
        null = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null, descriptor)
        os.close(null)
    return bool(closed)


def _is_closed_terminal(descriptor: int) -> bool:
    try:
        termios.tcgetattr(descriptor)
    except termios.error as error:
        return bool(error.args[0] == errno.EIO)
    return False
