"""Finds Gazebo Harmonic, and publishes and subscribes through the C interface of Gazebo Transport.

It imports only the standard library, so that it also runs in the Python of Gazebo's installation.
"""

from __future__ import annotations

import ctypes
import os
import shutil
from collections.abc import Callable
from pathlib import Path
from threading import Condition, Thread

VARIABLE = "SWARM_GAZEBO"  # Gazebo's installation prefix, such as a conda environment
LIBRARY = "libgz-transport13.so.13"
_CALLBACK = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_size_t, ctypes.c_char_p, ctypes.c_void_p)
Handler = Callable[[bytes], None]


def prefix() -> Path:
    """Return the folder that holds Gazebo's ``bin/gz``: $SWARM_GAZEBO, or else the one on the PATH.

    Raises `OSError` if there is none.
    """
    given = os.environ.get(VARIABLE)
    found = shutil.which("gz", path=str(Path(given, "bin")) if given else None)
    if found is None:
        where = f"{VARIABLE} is '{given}', which has no bin/gz" if given else "gz is not on the PATH"
        raise OSError(f"{where}: install Gazebo Harmonic, and set {VARIABLE} to its installation prefix")
    return Path(found).absolute().parents[1]


def environment() -> dict[str, str]:
    """Return the variables that Gazebo needs if it is in a conda environment that is not activated."""
    root = prefix()
    if not (root / "conda-meta").is_dir():
        return {}
    return {
        "PATH": os.pathsep.join((str(root / "bin"), os.environ.get("PATH", ""))),  # gz is a Ruby script
        "CONDA_PREFIX": str(root),
        "OGRE2_RESOURCE_PATH": str(root / "lib" / "OGRE-Next"),
    }


def client_environment() -> dict[str, str]:
    """Return the variables for a process of another Python installation that uses `GazeboNode`.

    A conda build needs its own C++ runtime, but numpy and rclpy would load the system's older one first.
    """
    runtime = prefix() / "lib" / "libstdc++.so.6"
    return {"LD_PRELOAD": f"{runtime} {os.environ.get('LD_PRELOAD', '')}".strip()} if environment() else {}


class GazeboNode:
    """A node of Gazebo Transport. Raises `OSError` if the library does not load; see `client_environment`."""

    def __init__(self) -> None:
        own = prefix() / "lib" / LIBRARY
        try:
            self._library = ctypes.CDLL(str(own) if own.exists() else LIBRARY)
        except OSError as error:
            raise OSError(f"Gazebo Harmonic's transport library does not load: {error}") from error
        self._library.gzTransportNodeCreate.restype = ctypes.c_void_p
        self._node = ctypes.c_void_p(self._library.gzTransportNodeCreate(None))
        self._callbacks: list[object] = []  # the library does not keep them alive

    def subscribe(self, topic: str, take: Callable[[bytes], None]) -> None:
        """Call `take` with each serialised message on a topic, from another thread."""
        self._callbacks.append(_CALLBACK(lambda data, size, *_: take(ctypes.string_at(data, size))))
        if self._library.gzTransportSubscribe(self._node, topic.encode(), self._callbacks[-1], None):
            raise OSError(f"cannot subscribe to the Gazebo topic '{topic}'")

    def advertise(self, topic: str, kind: str) -> Callable[[bytes], None]:
        """Return a function that publishes a serialised message of type `kind`, which must have no zero byte."""
        if self._library.gzTransportAdvertise(self._node, topic.encode(), kind.encode()):
            raise OSError(f"cannot advertise the Gazebo topic '{topic}'")

        def publish(data: bytes) -> None:
            self._library.gzTransportPublish(self._node, topic.encode(), data, kind.encode())

        return publish

    def close(self) -> None:
        """End all subscriptions."""
        self._library.gzTransportNodeDestroy(ctypes.byref(self._node))


class TopicRelay:
    """Keeps slow handlers from building up a queue in Gazebo Transport.

    In such a queue the clock ages together with the odometry, so a robot could not tell that both are stale.
    """

    def __init__(self) -> None:
        self._waiting: dict[Handler, bytes] = {}  # the handler that has waited longest is first
        self._changed, self._closed = Condition(), False
        self._thread = Thread(target=self._serve, name="relay", daemon=True)
        self._thread.start()

    def put(self, handler: Handler, data: bytes) -> None:
        """Have `handler` called with `data`, unless newer data for it arrives first. Returns at once."""
        with self._changed:
            self._waiting[handler] = data
            self._changed.notify()

    def _serve(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._waiting or self._closed)
                if not self._waiting:
                    return
                handler = next(iter(self._waiting))
                data = self._waiting.pop(handler)
            handler(data)

    def close(self) -> None:
        """Deliver the waiting messages, and end the thread."""
        with self._changed:
            self._closed = True
            self._changed.notify()
        self._thread.join()
