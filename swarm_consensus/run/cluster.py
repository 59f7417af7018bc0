"""Runs a sweep on the workers of a dask scheduler.

If a worker dies, another one repeats its run. joblib's dask backend is not used because it waits forever for a run that
kills every worker.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import CancelledError
from itertools import islice
from typing import Any, TypeVar

from swarm_consensus import __version__
from swarm_consensus.errors import InputError, SwarmError

WAIT_S = 5  # s, timeout for the scheduler, and again for its first worker
_AT_ONCE = 1000  # runs submitted at a time: enough for as many workers, without overloading the scheduler
_Found = TypeVar("_Found")


def on_cluster(address: str, run: Callable[[int], _Found], seeds: Iterable[int]) -> Iterator[_Found]:
    """Yield ``run(seed)`` for each seed in order of completion, without keeping the results.

    `address` is the scheduler's, such as ``tcp://10.0.0.5:8786`` or ``10.0.0.5:8786``.

    Raises
    ------
    InputError
        If dask is not installed, the scheduler is unreachable or has no workers, or a worker has another version of
        this package.
    SwarmError
        If the scheduler exits during the sweep, or a run kills one worker after another.
    """
    with _client(address) as client:
        from distributed import KilledWorker, as_completed  # noqa: PLC0415 - an extra

        left = iter(seeds)
        names: dict[str, int] = {}  # seeds by the keys of their futures

        def submitted(count: int) -> Iterator[Any]:
            for seed in islice(left, count):
                future = client.submit(run, seed, pure=False)
                names[future.key] = seed
                yield future

        done = as_completed(submitted(_AT_ONCE), loop=client.loop)
        for future in done:
            seed = names.pop(future.key)
            try:
                found: _Found = future.result()
            except KilledWorker:
                why = "each worker that ran it died, perhaps for lack of memory"
                raise SwarmError(f"--cluster {address}: seed {seed}: {why}; try it here: --seeds {seed}") from None
            except CancelledError:
                raise SwarmError(f"--cluster {address}: the scheduler ended before seed {seed} was done") from None
            done.update(submitted(1))
            yield found


def _client(address: str) -> Any:
    """Connect to a scheduler and check its workers."""
    try:
        from distributed import Client  # noqa: PLC0415 - an extra
    except ImportError:
        raise InputError(["--cluster needs dask: pip install '.[cluster]' in the source checkout"]) from None
    try:
        client = Client(address, timeout=WAIT_S, set_as_default=False)
    except (OSError, ValueError, TypeError) as error:  # also for a malformed address
        start = "start one with 'dask scheduler', and give the address that it prints"
        reason = f"no dask scheduler answers ({str(error).splitlines()[0]})"
        raise InputError([f"--cluster {address}: {reason}; {start}"]) from None
    try:
        _check_workers(client, address)
    except BaseException:
        client.close()
        raise
    return client


def _check_workers(client: Any, address: str) -> None:
    try:
        client.wait_for_workers(1, timeout=WAIT_S)
    except TimeoutError:
        start = f"start some with 'dask worker {address} --nworkers auto --nthreads 1'"
        raise InputError([f"--cluster {address}: the scheduler has no workers; {start}"]) from None
    for worker, found in client.run(_version, on_error="return").items():
        if found != __version__:
            other = f"has version {found}" if isinstance(found, str) else f"can't load it ({found})"
            must = f"must have swarm_consensus {__version__}, as here"
            raise InputError([f"--cluster {address}: the worker {worker} {must}, and {other}"])


def _version() -> str:
    """Return the package version. This runs on a worker."""
    return __version__
