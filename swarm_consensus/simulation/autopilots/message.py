"""A decoded MAVLink message, without pymavlink."""

from __future__ import annotations

from types import SimpleNamespace


class MavlinkMessage(SimpleNamespace):
    """Mimics a pymavlink message: the name is in ``mavpackettype``, and the fields are attributes."""

    mavpackettype: str

    def get_type(self) -> str:
        """Return the message's name."""
        return self.mavpackettype
