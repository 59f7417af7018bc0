"""A decoded MAVLink message, without pymavlink."""

from __future__ import annotations

from types import SimpleNamespace


class MavlinkMessage(SimpleNamespace):
    """Has its name in ``mavpackettype`` and its fields as attributes, like a message of pymavlink."""

    mavpackettype: str

    def get_type(self) -> str:
        """Return the message's name."""
        return self.mavpackettype
