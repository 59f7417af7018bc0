"""A service client for callers that poll."""

from __future__ import annotations

from typing import Any

from rclpy.node import Node
from rclpy.task import Future


class PolledService:
    """A service client with at most one open request. A new request drops the last one."""

    def __init__(self, node: Node, kind: Any, name: str) -> None:
        self._client = node.create_client(kind, name)
        self._future: Future | None = None

    @property
    def is_offered(self) -> bool:
        """Whether the ROS graph has a server. One that was killed stays in it for about 20 s."""
        return bool(self._client.service_is_ready())

    @property
    def is_open(self) -> bool:
        return self._future is not None

    def call(self, **fields: Any) -> None:
        self.drop()
        self._future = self._client.call_async(self._client.srv_type.Request(**fields))

    def drop(self) -> None:
        if self._future is not None and not self._future.done():
            self._client.remove_pending_request(self._future)
        self._future = None

    def take(self) -> Any:
        """Return the response once, when it has arrived; otherwise None."""
        future = self._future
        if future is None or not future.done():
            return None
        self._future = None
        return future.result()
