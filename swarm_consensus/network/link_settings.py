"""The choice of the network link that carries frames between computers."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address
from typing import Any

from swarm_consensus.errors import InputError, nearest

LINKS = ("dds", "udp")
MULTICAST, BROADCAST = "239.255.0.1", "255.255.255.255"
_NAMED = {"multicast": MULTICAST, "broadcast": BROADCAST}
MOST_PEERS = 256  # each has a socket
DESCRIPTIONS = {  # of the node parameters, launch arguments and command-line options
    "link": "Carrier of the frames: dds (the topic /swarm/air; default) or udp (plain datagrams, no discovery)",
    "peers": "With udp, where to send: multicast (default), broadcast, or IPv4 addresses, comma-separated",
    "interface": "With udp, the network interface for multicast and broadcast; default: all that have an address",
}


@dataclass(frozen=True, slots=True)
class LinkSettings:
    """A link as `DESCRIPTIONS` describes it. `read_link` validates the values."""

    link: str = "dds"
    peers: str = ""
    interface: str = ""
    on_board: bool = False  # with dds, frames leave through a process of their own, as the node's ROS graph does not

    @property
    def destinations(self) -> tuple[str, ...]:
        """The addresses to which each datagram is sent."""
        words = (word.strip() for word in (self.peers or "multicast").split(","))
        return tuple(dict.fromkeys(_NAMED.get(word, word) for word in words))


def read_link(given: Mapping[str, Any]) -> LinkSettings:
    """Return the settings in the entries named like their fields; None and '' select the default.

    Raises `InputError` for an invalid value, or one that the link does not use.
    """
    link, peers, interface = (given.get(name) or "" for name in DESCRIPTIONS)
    on_board = given.get("on_board")
    settings = LinkSettings(link or "dds", peers, interface, link == "udp" if on_board is None else on_board)
    if settings.link not in LINKS:
        raise InputError([f"link is '{link}', must be dds or udp{nearest(link, LINKS)}"])
    if link != "udp" and (peers or interface):
        name = "peers" if peers else "interface"
        raise InputError([f"{name} is '{given[name]}', but applies only if link is udp; set that, or leave {name} out"])
    if len(settings.destinations) > MOST_PEERS:
        raise InputError([f"peers has {len(settings.destinations)} addresses, must have at most {MOST_PEERS}"])
    for each in settings.destinations:
        try:
            IPv4Address(each)
        except ValueError:
            wanted = f"multicast, broadcast or an IPv4 address such as 10.0.0.2{nearest(each, _NAMED)}"
            raise InputError([f"peers has '{each}', must be {wanted}; host names are not resolved"]) from None
    return settings


def launch_values(arguments: Iterable[str]) -> dict[str, str]:
    """Return the values that launch arguments of the form ``name:=value`` give to the link, by name."""
    pairs = (argument.partition(":=") for argument in arguments)
    return {name: value for name, _, value in pairs if name in DESCRIPTIONS}
