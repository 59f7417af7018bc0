"""World-file validation of the bundle: its source, signer and log, and that its chunks fit into frames."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.agreement import activation, machines
from swarm_consensus.agreement.activation import Announce
from swarm_consensus.errors import nearest
from swarm_consensus.network.manifest import HASH, Manifest
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import label_problems, name_problems, unknown_problems
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.decisions.configuration import named
from swarm_consensus.systems.files.configuration import AROUND, SIGNING
from swarm_consensus.systems.files.distribution import TOPIC
from swarm_consensus.systems.files.schema import Bundle
from swarm_consensus.systems.shared_log.log_node import SESSION

_MAX_CHUNK_MESSAGE = 1000  # maximum bytes of a chunk message; the rest of a frame is for the beacon


def announcement(bundle: Bundle, count: int) -> int:
    """Return the size of the log entry that announces a bundle to `count` robots, bytes."""
    manifest = Manifest(bundle.name, 1, bundle.bytes, bundle.chunk_bytes, bytes(32), bytes(32), bytes(64))
    return len(machines.pack(TOPIC, activation.pack(Announce(manifest, tuple(range(count)), count, 2**40)))) + SESSION


def problems(scenario: Scenario) -> Iterator[str]:
    bundle, expect, names = scenario.bundle, scenario.expect, robot_names(scenario)
    if bundle is None:
        if expect.active_by_s is not None:
            yield "expect.active_by_s is given, but bundle is missing: there is nothing to activate"
        return
    if expect.active_by_s is not None and expect.active_by_s > scenario.duration_s:
        yield f"expect.active_by_s is {expect.active_by_s:g}, must be at most duration_s, {scenario.duration_s:g}"
    yield from name_problems("bundle.name", bundle.name)
    yield from unknown_problems("bundle.source is", bundle.source, names, "robot")
    yield from _signature_problems(scenario, bundle)
    yield from label_problems("bundle.corrupting", bundle.corrupting, names)
    if bundle.source in named(bundle.corrupting, names):
        yield f"bundle.corrupting has '{bundle.source}', which is the source: no robot would get a valid chunk"
    if scenario.agreement is None:
        yield "bundle is given, but agreement is missing: the replicated log activates a bundle"
    elif announcement(bundle, len(names)) > scenario.agreement.message_bytes:
        yield (
            f"agreement.message_bytes is {scenario.agreement.message_bytes}, must be at least "
            f"{announcement(bundle, len(names))}: one entry must hold the bundle's signed manifest and its "
            "recipients"
        )
    chunks = (bundle.bytes + bundle.chunk_bytes - 1) // bundle.chunk_bytes
    hashes = (chunks - 1).bit_length()
    needs = bundle.chunk_bytes + hashes * HASH + AROUND
    if needs > _MAX_CHUNK_MESSAGE:
        yield (
            f"bundle.chunk_bytes is {bundle.chunk_bytes}: each of {chunks} chunks needs up to {hashes} proof "
            f"hashes, {needs} bytes in all, must be at most {_MAX_CHUNK_MESSAGE} to fit into a frame"
        )


def _signature_problems(scenario: Scenario, bundle: Bundle) -> Iterator[str]:
    """Check that a commander signs the bundle; robots accept no other."""
    roles = {operator.name: operator.role for operator in scenario.operators}
    if bundle.signed_by is None:
        yield "bundle.signed_by is missing: robots accept only a bundle that a commander signed"
    elif bundle.signed_by not in roles:
        yield f"bundle.signed_by is {bundle.signed_by!r}, there is no such operator{nearest(bundle.signed_by, roles)}"
    elif roles[bundle.signed_by] not in SIGNING:
        yield (
            f"bundle.signed_by is {bundle.signed_by!r}, whose role is {roles[bundle.signed_by] or 'none'}, must be "
            f"{' or '.join(SIGNING)}"
        )
