"""The mesh: exactly-once multi-hop delivery, within the frame size, byte budget and memory bounds for any input."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw
from neighbourhood import Air, Links, row

from swarm_consensus.errors import InputError
from swarm_consensus.network.frame import MTU, Parcels, packed
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.mesh import ACKS, CHECKS, TRACKS, WITNESSES, Mesh
from swarm_consensus.network.mesh_parts import (
    FRAGMENT,
    LARGEST,
    PARTS,
    PER_TICK,
    UNFINISHED,
    UNKNOWN,
    WIDEST,
    Parcel,
    Reassembly,
    head_of,
    read,
    split,
    write,
)
from swarm_consensus.network.mesh_settings import Authors, MeshSettings


def hears(mesh: Mesh, *parcels: Parcel | bytes, sender: int = 1) -> list[tuple[int, bytes]]:
    raws = tuple(write(each) if isinstance(each, Parcel) else Raw(each) for each in parcels)
    return list(mesh.unpack(sender, Parcels(raws)))


def awake(count: int = 3, tick: int = 1000, **changes: int) -> Mesh:
    mesh = Mesh(0, count, MeshSettings(**changes), 20)
    mesh.begin(tick)
    return mesh


def parcels(payload: bytes, origin: int = 1, tick: int = 1000, place: int = 0, to: bytes = b"\1") -> list[Parcel]:
    return split(origin, tick * PER_TICK + place, to, payload, UNKNOWN)


@st.composite
def connected(draw: st.DrawFn) -> Links:
    """Draw a connected graph: a tree and some more links."""
    count = draw(st.integers(2, 9))
    links: Links = {0: set()}
    for i in range(1, count):
        j = draw(st.integers(0, i - 1))
        links[i] = {j}
        links[j].add(i)
    for i, j in draw(st.lists(st.tuples(st.integers(0, count - 1), st.integers(0, count - 1)), max_size=8)):
        if i != j:
            links[i].add(j)
            links[j].add(i)
    return links


def test_a_single_robot_refuses_to_send() -> None:
    mesh = awake(count=1)
    assert mesh.send([0], b"x") is None
    assert mesh.take(1000) == ()
    assert mesh.counts["refused"] == 1


def test_a_message_takes_one_tick_per_hop() -> None:
    air = Air(row(5))
    air.send(0, range(5), b"hello")
    air.step(8)
    # sent in the first tick, received by the first neighbour in the second
    assert [air.when[i, b"hello"] - air.tick + 8 for i in range(1, 5)] == [2, 3, 4, 5]


def test_distant_robots_receive_only_through_relays() -> None:
    links = row(4)
    links[1].discard(2)
    links[2].discard(1)
    air = Air(links)
    air.send(0, [1, 2, 3], b"hello")
    air.step(30)
    assert [len(got) for got in air.got] == [0, 1, 0, 0]


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(connected(), st.data())
def test_everything_arrives_exactly_once_and_as_it_was(links: Links, data: st.DataObject) -> None:
    air = Air(links)
    robots = st.integers(0, len(links) - 1)
    wanted: list[list[tuple[int, bytes]]] = [[] for _ in links]
    for number in range(data.draw(st.integers(1, 6))):
        origin, to = data.draw(robots), data.draw(st.sets(robots, min_size=1))
        payload = bytes([number]) + data.draw(st.binary(max_size=400))
        if to - {origin}:
            air.send(origin, to, payload)
            for each in to - {origin}:
                wanted[each].append((origin, payload))
        air.step(data.draw(st.integers(0, 4)))
    air.step(60)
    assert [sorted(got) for got in air.got] == [sorted(want) for want in wanted]


@pytest.mark.slow
@settings(max_examples=30, deadline=None)
@given(connected(), st.integers(0, 2**32))
def test_with_losses_nothing_comes_twice_or_altered(links: Links, seed: int) -> None:
    rng = np.random.default_rng(seed)
    air = Air(links, loses=lambda *_: rng.random() < 0.3)
    sent = []
    for k in range(12):
        origin = k % len(links)
        sent.append((origin, bytes([k]) * (1 + 30 * k)))
        air.send(origin, range(len(links)), sent[-1][1])
        air.step(2)
    air.step(50)
    for robot, got in enumerate(air.got):
        assert len(got) == len(set(got))
        assert set(got) <= {each for each in sent if each[0] != robot}


def test_retransmission_recovers_losses() -> None:
    lost = {(0, 1), (1, 2)}  # the first two transmissions on this link
    times: dict[tuple[int, int], int] = {}

    def loses(sender: int, to: int, tick: int) -> bool:
        if air.meshes[sender].sent == 0 or (sender, to) not in lost:
            return False
        times[sender, to] = times.get((sender, to), 0) + 1
        return times[sender, to] <= 2

    air = Air(row(3), loses=loses)
    air.send(0, [2], b"hello")
    air.step(12)
    assert air.got[2] == [(0, b"hello")]


def test_the_hop_limit_stops_forwarding() -> None:
    air = Air(row(5), MeshSettings(hops=2))
    air.send(0, range(5), b"hello")
    air.step(30)
    assert [len(got) for got in air.got] == [0, 1, 1, 1, 0]  # forwarded by robots 1 and 2


class Blind(Mesh):
    """A mesh that knows no hop distances."""

    def distance(self, robot: int) -> int:
        """Return `UNKNOWN`."""
        return UNKNOWN


def test_unicast_follows_only_shortest_paths() -> None:
    # a path of 3 to the destination, and 3 uninvolved robots behind the origin
    def spent(kind: type[Mesh]) -> tuple[int, list[int]]:
        air = Air(row(6), kind=kind)
        air.send(5, range(5), b"so all know how far robot 5 is")
        air.step(20)
        before = [mesh.sent for mesh in air.meshes]
        air.send(3, [5], b"x" * 50)
        air.step(16)
        assert air.got[5] == [(3, b"x" * 50)]
        return air.spent - sum(before), [mesh.sent - b for mesh, b in zip(air.meshes, before, strict=True)]

    _, by = spent(Mesh)
    assert by[:3] == [0, 0, 0]
    assert spent(Blind)[0] > 2 * spent(Mesh)[0]


def test_without_loss_nothing_is_retransmitted() -> None:
    air = Air(row(2))
    air.send(0, [1], b"hello")
    air.step(20)
    (parcel,) = split(0, 1000 * PER_TICK, b"\2", b"hello", 1)
    around = len(packed(Parcels(()))) + len(write(parcel))
    assert air.meshes[0].sent == around  # once
    assert air.meshes[1].sent == around - len(b"hello")  # the acknowledgement


def test_a_long_message_is_fragmented_to_fit_the_frame() -> None:
    air = Air(row(3))
    air.room = 230
    payload = bytes(range(250)) * 4 + bytes(LARGEST - 1000)
    air.send(0, [2], payload)
    for _ in range(60):
        air.step()
        assert max(map(len, air.said)) <= 230
    assert air.got[2] == [(0, payload)]


def test_a_parcel_never_exceeds_its_reserved_size() -> None:
    widest = Parcel(255, 2**53, bytes([255]) * 32, 255, UNKNOWN, PARTS - 1, PARTS, b"1234", bytes(FRAGMENT))
    assert len(write(widest)) <= FRAGMENT + WIDEST


def test_it_stays_within_its_budget() -> None:
    spends = MeshSettings(bytes_s=1000)
    air = Air(row(3), spends)
    for k in range(200):
        for robot in range(3):
            air.send(robot, range(3), bytes([k % 250]) * 100)
        air.step()
    # 200 ticks are 10 s, plus an initial burst of one frame
    assert all(mesh.sent <= 10 * 1000 + MTU for mesh in air.meshes)
    assert all(mesh.sent > 9 * 1000 for mesh in air.meshes)


def test_a_busy_origin_does_not_starve_the_others() -> None:
    mesh = awake(bytes_s=2000)
    for place in range(60):
        hears(mesh, *parcels(bytes([place]) * 100, origin=1, place=place, to=b"\4"))
    hears(mesh, *parcels(b"y" * 100, origin=2, to=b"\2"))
    mesh.begin(1020)  # one second of 2000 bytes
    said = [read(raw) for raw in msgspec.msgpack.decode(bytes(mesh.take(400)[0]), type=Parcels).entries]
    assert 2 in [each.origin for each in said if each]


def test_acknowledgements_for_a_hundred_robots_leave_room_for_a_long_message() -> None:
    mesh = awake(count=100, bytes_s=16000)  # 800 bytes per frame, and an acknowledgement has 20
    for origin in range(1, 100):
        hears(mesh, *parcels(b"reply", origin), sender=origin)
    mesh.send(range(100), bytes(2 * FRAGMENT))
    sent = [read(raw) for message in mesh.take(800) for raw in parcels_of(message)]
    assert sum(len(each.data) for each in sent) == 2 * FRAGMENT
    assert sum(not each.data for each in sent) > ACKS  # they also fill what remains


@pytest.mark.parametrize(("witnesses", "first"), [(WITNESSES - 1, b"old"), (WITNESSES, b"new")])
def test_a_parcel_that_many_neighbours_have_sent_yields_but_is_not_dropped(witnesses: int, first: bytes) -> None:
    mesh = awake(count=20)
    for sender in range(1, 1 + witnesses):
        hears(mesh, *parcels(b"old", to=b"\xfc"), sender=sender)
    hears(mesh, *parcels(b"new", place=1, to=b"\xfc"))
    sent = [each.data for each in passed_on(mesh)]
    assert (sent[0], sorted(sent)) == (first, [b"new", b"old"])


def test_many_short_messages_of_one_do_not_silence_the_others() -> None:
    mesh, said = awake(count=4), set()
    for tick in range(1001, 1101):
        mesh.begin(tick)
        mesh.meet(3)
        for place in range(8):
            hears(mesh, *parcels(bytes(40), origin=1, tick=tick, place=place, to=b"\x0c"))
        if tick % 10 == 0:
            mesh.send([2], bytes(190))
        entries = [read(each) for raw in mesh.take(900) for each in msgspec.msgpack.decode(raw, type=Parcels).entries]
        said |= {(each.number, each.part) for each in entries if each and each.origin == 0}
    assert len(said) == 10 * 2


@pytest.mark.parametrize("leader", [0, 7])
def test_leader_messages_reach_every_follower_despite_long_messages(leader: int) -> None:
    """Followers at different log positions get different messages; robot 0 is the leader or relays for it."""
    mesh, late = awake(count=8), []
    for tick in range(1001, 1101):
        mesh.begin(tick)
        mesh.meet(6)
        if tick % 20 == 1:
            for origin in (4, 5, 6):
                hears(mesh, *parcels(bytes(1000), origin=origin, tick=tick, to=b"\x0f"))
        if tick % 10 == 1:
            for goal in (1, 2, 3):
                if leader:
                    hears(mesh, *parcels(bytes(30), origin=7, tick=tick, place=goal, to=bytes((1 << goal,))))
                else:
                    mesh.send([goal], bytes((goal,)) * 30)
        entries = [read(each) for raw in mesh.take(900) for each in msgspec.msgpack.decode(raw, type=Parcels).entries]
        late += [tick - each.number // PER_TICK for each in entries if each and each.origin == leader]
    assert late.count(0) == 10 * 3  # each at once


@pytest.mark.slow
@settings(max_examples=200, deadline=None)
@given(st.lists(st.binary(max_size=60)))
def test_garbage_is_counted_and_does_nothing(rubbish: list[bytes]) -> None:
    mesh = awake()
    good = [bytes(msgspec.msgpack.encode(each)) for each in rubbish]  # valid MessagePack, or the frame would not decode
    assert hears(mesh, *good) == []
    assert mesh.counts["garbage"] == len(rubbish)
    assert mesh.take(1000) == ()


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"origin": 3}, "stranger"),
        ({"to": b"\1\1"}, "stranger"),
        ({"to": b""}, "stranger"),
        ({"number": 1003 * PER_TICK}, "future"),
        ({"number": 959 * PER_TICK}, "stale"),
        ({"hops": 17}, "far"),
        ({"part": 1}, "garbage"),
    ],
)
def test_invalid_parcels_are_dropped_by_cause(change: dict[str, object], cause: str) -> None:
    mesh = awake()
    (sound,) = parcels(b"hello")
    assert hears(mesh, msgspec.structs.replace(sound, **change)) == []
    assert mesh.dropped() == dict.fromkeys(mesh.dropped(), 0) | {cause: 1}
    assert hears(mesh, sound) == [(1, b"hello")]


def test_a_forged_part_spoils_a_message_and_never_alters_it() -> None:
    mesh = awake()
    first, second = parcels(b"a" * FRAGMENT + b"b")
    forged = msgspec.structs.replace(second, data=b"c")
    assert hears(mesh, first, forged, second) == []
    assert mesh.dropped()["forged"] == 1


def test_parts_of_two_messages_of_one_number_do_not_mix() -> None:
    mesh = awake()
    one, other = parcels(b"a" * FRAGMENT + b"b"), parcels(b"c" * FRAGMENT + b"d")
    assert hears(mesh, one[0], other[1]) == []
    assert mesh.held <= 2 * FRAGMENT


def test_destinations_cannot_be_changed_in_transit() -> None:
    mesh = awake()
    (sound,) = parcels(b"hello", to=b"\4")
    assert hears(mesh, msgspec.structs.replace(sound, to=b"\5")) == []
    assert mesh.dropped()["forged"] == 1


KEYS = [PrivateKey(bytes((number + 1,)) * 32) for number in range(4)]
ROSTER = tuple(key.public for key in KEYS)


def signing(own: int) -> Mesh:
    mesh = Mesh(own, 4, MeshSettings(), 20, Authors(b"a", KEYS[own], ROSTER))
    mesh.begin(1000)
    return mesh


def passed_on(mesh: Mesh) -> list[Parcel]:
    return [each for raw in mesh.take(900) for entry in parcels_of(raw) if (each := read(entry))]


def parcels_of(raw: Raw) -> tuple[Raw, ...]:
    return msgspec.msgpack.decode(raw, type=Parcels).entries


@pytest.mark.parametrize("size", [1, 140, LARGEST])
def test_a_signed_message_keeps_its_origin_through_any_relay(size: int) -> None:
    author, relay, goal = signing(1), signing(2), signing(0)
    heard = []
    assert author.send([0, 3], bytes(size)) is not None
    for tick in range(1000, 1010):
        for mesh in (author, relay, goal):
            mesh.begin(tick)
        assert hears(relay, *passed_on(author), sender=1) == []
        heard += hears(goal, *passed_on(relay), sender=2)
    assert heard == [(1, bytes(size))]


def test_messages_of_an_added_robot_are_accepted_once_the_roster_has_grown() -> None:
    added, founder = signing(3), Mesh(0, 3, MeshSettings(), 20, Authors(b"a", KEYS[0], ROSTER[:3]))
    founder.begin(1000)
    added.send([0], b"hello")
    parcels = passed_on(added)
    assert hears(founder, *parcels, sender=1) == []
    founder.grow(4, Authors(b"a", KEYS[0], ROSTER))
    assert hears(founder, *parcels, sender=1) == [(3, b"hello")]


def test_no_robot_can_impersonate_another() -> None:
    """Robot 2 is compromised: it has its own key and every message that robot 1 has sent."""
    author, goal = signing(1), signing(0)
    author.send([3], b"my vote")
    (vote,) = passed_on(author)
    own = Authors(b"a", KEYS[2], ROSTER)
    forged = own.sign(head_of(1, vote.number + 1, b"\1"), b"my vote")
    lies = [
        *split(1, vote.number, b"\1", vote.data, UNKNOWN),  # a vote for 3, handed to 0
        *split(1, vote.number + 1, b"\1", forged, UNKNOWN),
        *split(1, vote.number + 2, b"\1", b"my vote", UNKNOWN),
        *split(1, vote.number + 3, b"\1", vote.data, UNKNOWN),
    ]
    assert hears(goal, *lies, sender=2) == []
    assert goal.dropped()["forged"] == 4


@pytest.mark.slow
def test_unfinished_messages_are_bounded_and_counted() -> None:
    parts, count = Reassembly(), 8
    for place in range(2000):
        for origin in range(count):
            for parcel in parcels(bytes(LARGEST), origin=origin, place=place)[:-1]:
                parts.add(parcel)
    assert parts.held <= count * UNFINISHED * LARGEST
    assert parts.unfinished == count * (2000 - UNFINISHED)


def test_tracked_and_forwarded_parcels_are_bounded() -> None:
    mesh = awake(count=3)
    for place in range(1000):
        hears(mesh, *parcels(bytes(FRAGMENT), place=place % PER_TICK, tick=1000 - place // PER_TICK, to=b"\4"))
    assert mesh.counts["crowded"] == 1000 - TRACKS
    assert mesh.held == TRACKS * FRAGMENT


def test_expired_parcels_are_forgotten_and_rejected() -> None:
    mesh = awake(count=3)
    (parcel,) = parcels(b"hello")
    assert hears(mesh, parcel) == [(1, b"hello")]
    for tick in range(1001, 1100):
        mesh.begin(tick)
        assert hears(mesh, parcel) == []
    assert not mesh._tracks[1]


def test_after_a_restart_its_messages_are_new() -> None:
    air = Air(row(2))
    air.send(0, [1], b"before")
    air.step(3)
    air.meshes[0] = Mesh(0, 2, MeshSettings(), 20)
    air.step()  # a restart takes at least one tick
    air.send(0, [1], b"after")
    air.step(5)
    assert [payload for _, payload in air.got[1]] == [b"before", b"after"]


@pytest.mark.parametrize("size", [0, LARGEST + 1])
def test_a_message_of_no_size_is_refused(size: int) -> None:
    mesh = awake()
    assert mesh.send([1], bytes(size)) is None


def test_messages_per_tick_are_limited() -> None:
    mesh = awake()
    assert [mesh.send([1], b"x") is None for _ in range(PER_TICK + 1)] == [False] * PER_TICK + [True]


def test_invalid_settings_are_named() -> None:
    with pytest.raises(InputError) as error:
        Mesh(0, 2, MeshSettings(bytes_s=10, tells=0), 20)
    assert error.value.problems == ("bytes_s is 10, must be from 500 to 1000000", "tells is 0, must be from 1 to 16")


def test_the_message_of_a_frame_is_what_is_counted() -> None:
    mesh = awake()
    mesh.send([1], b"hello")
    (raw,) = mesh.take(1000)
    assert mesh.sent == len(raw)
    assert packed(msgspec.msgpack.decode(bytes(raw), type=Parcels)) == raw


def test_signatures_beyond_the_budget_are_checked_in_the_next_tick_in_order() -> None:
    author, goal, sent = signing(1), signing(0), []
    for number in range(CHECKS + 5):
        author.begin(1000 + number)
        author.send([0], bytes((number,)))
        sent += passed_on(author)
    goal.begin(1000 + CHECKS + 5)
    assert hears(goal, *sent) == [(1, bytes((number,))) for number in range(CHECKS)]
    assert not list(goal.checked())
    goal.begin(1000 + CHECKS + 6)
    assert list(goal.checked()) == [(1, bytes((CHECKS + number,))) for number in range(5)]
