"""On/off switches as std_srvs/SetBool services."""

from __future__ import annotations

from collections.abc import Callable

from rclpy.node import Node
from std_srvs.srv import SetBool


def offer_switch(node: Node, name: str, switch: Callable[[bool], tuple[bool, str]]) -> None:
    """Create the service `name`; `switch` takes the requested state and returns success and a message."""

    def answer(request: SetBool.Request, response: SetBool.Response) -> SetBool.Response:
        response.success, response.message = switch(request.data)
        return response

    node.create_service(SetBool, name, answer)
