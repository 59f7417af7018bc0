"""Packets are dispatched to the handler of their kind, and to no other."""

from __future__ import annotations

from swarm_consensus.network.kinds import DOCK, ORDER, Demultiplexer


def test_each_kind_reaches_its_handler_in_order_and_the_rest_is_returned() -> None:
    orders: list[bytes] = []
    packets = [b"SO1", b"SC\x01", b"", b"S", memoryview(b"SO2"), b"SD", b"noise"]
    rest = Demultiplexer({ORDER: orders.append}).hand_over(packets)  # type: ignore[arg-type]
    assert orders == [b"SO1", b"SO2"]
    assert rest == [b"SC\x01", b"", b"S", b"SD", b"noise"]


def test_without_handlers_all_packets_are_returned() -> None:
    packets = (b"SO1", DOCK)
    assert Demultiplexer({}).hand_over(packets) is packets
