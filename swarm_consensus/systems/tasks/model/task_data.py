"""A task's ``data``: a JSON object that belongs to the user, and travels through the swarm as text.

Only the ends parse it. MessagePack cannot hold every JSON number, and a float changes some of them.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec
from msgspec.structs import replace

from swarm_consensus.errors import try_decode

_decoder: Any = msgspec.json.Decoder(dict[str, Any])
_literal_decoder: Any = msgspec.json.Decoder(dict[str, Any], float_hook=msgspec.Raw)


class TaskData(dict[str, Any]):
    """The parsed object for Python programs, which keeps its `text` for `as_written`."""

    text = "{}"


def pack_data(data: Mapping[str, Any]) -> str:
    return msgspec.json.encode(data).decode() if data else ""


def read_data(text: str) -> TaskData:
    """Parse the text from the log. One that is no JSON object counts as empty."""
    data = TaskData(try_decode(_decoder, text.encode()) or {})
    if data:
        data.text = text.replace("\n", " ").replace("\r", " ")  # a line break would end a server-sent event
    return data


def as_written(holder: Any) -> Any:
    """Return a struct whose field ``data`` is encoded as the JSON text that was submitted; any other value as it is."""
    data = getattr(holder, "data", None)
    return replace(holder, data=msgspec.Raw(data.text)) if isinstance(data, TaskData) else holder


def read_submission(text: bytes | str) -> dict[str, Any]:
    """Parse a JSON object, and keep the digits of the numbers in its ``data``. Raises one of `UNREADABLE`."""
    content: dict[str, Any] = _decoder.decode(text)
    if isinstance(content.get("data"), dict):
        content["data"] = _literal_decoder.decode(text)["data"]
    return content
