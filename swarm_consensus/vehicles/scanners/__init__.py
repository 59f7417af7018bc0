"""Conversion of range sensors' messages into scans. Messages are duck-typed, so nothing here imports ROS."""


def scan_topic(index: int) -> str:
    """Return the topic of a vehicle's scanner. The frame ``ROBOT/TOPIC`` is its mounting pose in the world file.

    Examples
    --------
    >>> scan_topic(0), scan_topic(1)
    ('scan', 'scan_2')
    """
    return f"scan_{index + 1}" if index else "scan"
