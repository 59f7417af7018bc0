"""Byzantine robots and corrupting relays in complete runs: detection, attribution, and runs outside the fault bound."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.network.gossip import FileChunk, Transfer
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.runner import run
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.refit import with_duration
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.systems.decisions.ballots import read_decisions
from swarm_consensus.systems.files.component import FilesComponent
from swarm_consensus.systems.files.configuration import data_of, manifest_of
from swarm_consensus.systems.shared_log.schema import Agreement

WORLDS = Path(__file__).parents[2] / "worlds"
change = msgspec.structs.replace


def failed(verdict: Verdict) -> set[str]:
    return {each.name for each in verdict.expectations if not each.held}


# --- the world `captured`


@pytest.mark.release
def test_both_byzantine_robots_are_identified_with_proof_in_the_run_folder(tmp_path: Path) -> None:
    options = Options(
        world=str(WORLDS / "captured.yaml"),
        transport="memory",
        physics="kinematic",
        duration=8.0,
        out=str(tmp_path / "run"),
    )
    result = run(options)
    notes = " ".join(result.verdict.notes)
    assert "rover_1 signed conflicting votes" in notes
    assert "rover_4 signed conflicting votes" in notes
    assert "rover_1 signed conflicting votes" in (result.folder / "report.html").read_text()
    rows = read_decisions(result.folder)
    assert all(row.sound for row in rows)
    assert {row.robot for row in rows} == {"rover_2", "rover_3", "rover_5", "rover_6", "rover_7"}
    assert {row.what.split()[0] for row in rows if "signed two" in row.what} == {"rover_1", "rover_4"}
    assert len({row.what.partition(" in view")[0] for row in rows if row.what.startswith("decided")}) == 1


def forced() -> Scenario:
    """Return the best case for the attackers: three of seven Byzantine, a complete graph and no packet loss."""
    world = with_duration(load(WORLDS / "captured.yaml"), 5.0)
    decision = change(world.decisions[0], captured=["rover_1", "rover_4", "rover_6"])
    assert any("3 of 7 members, which is too" in problem for problem in check(change(world, decisions=[decision])))
    radio = change(world.radio, range_m=12.0, loss=0.0)
    mesh = Agreement(budget_bytes_s=30_000)
    found = change(world, decisions=[change(decision, unsafe=True)], radio=radio, agreement=mesh)
    assert check(found) == []
    return found


@pytest.mark.release
def test_three_byzantine_of_seven_split_the_decision_and_the_verdict_reports_it() -> None:
    verdict = judged_run(forced(), 1)
    assert "decided_alike" in failed(verdict)
    (found,) = [each for each in verdict.expectations if each.name == "decided_alike"]
    assert found.value == "meeting 3.000 3.000 by 2 of 4; meeting -6.000 -3.000 by 2 of 4"
    unsafe = "decision 'meeting' is unsafe: 3 of 7 members are captured, 2 are tolerated"
    assert any(unsafe in note for note in verdict.notes)
    assert "has decided" in found.detail


# --- the world `bundle`


def small() -> Scenario:
    """Return the world with a smaller bundle that transfers in a few seconds; the crash occurs halfway."""
    world = with_duration(load(WORLDS / "bundle.yaml"), 18.0)
    assert world.bundle
    faults = [change(world.faults[0], crash_s=2.0, restart_s=5.0)]
    expect = change(world.expect, active_by_s=18.0)
    return change(
        world, bundle=change(world.bundle, bytes=12_000), faults=faults, expect=expect, security=Security(seal="none")
    )


@pytest.mark.release
def test_every_disk_holds_the_exact_map_and_the_corrupting_relay_is_identified() -> None:
    world = small()
    place_rng, run_rng = np.random.default_rng(2).spawn(2)
    robots, disks = place(world, place_rng), Disks()
    kinematic = KinematicWorld(world, robots)
    simulation, monitor = Engine(world, robots, kinematic, run_rng), Monitor(world, robots, kinematic.substeps)
    simulation.observers.append(monitor)
    run_in_memory(simulation, disks=disks)
    verdict = judge(monitor, kinematic.contacts, 2, {})
    assert verdict.held, failed(verdict)
    assert verdict.metrics["bundle_named"] == "rover_2"
    assert 0 < verdict.metrics["bundle_resumed_chunks"]["rover_7"] < 24
    manifest = manifest_of(world)
    assert manifest
    assert world.bundle
    for robot in range(1, 12):
        (shelf,) = disks.files[robot].shelves.values()
        assert Transfer(robot, manifest, shelf=shelf).data() == data_of(world.bundle)


class Believing(Transfer):
    """Baseline: accepts and relays every chunk without verifying it."""

    def __init__(self, *args: Any, **fields: Any) -> None:
        super().__init__(*args, **fields)
        self._nodes.path = lambda index, depth: ()  # type: ignore[method-assign]

    def _on_chunk(self, peer: int, chunk: FileChunk) -> None:
        self._note_served(peer, chunk.index)
        if chunk.index not in self._chunks and self._is_right(chunk):
            self._take(chunk)


@pytest.mark.release
def test_robots_without_chunk_verification_use_an_altered_map() -> None:
    def believing(config: AgentConfig, **parts: Any) -> Agent:
        bundle = config.orders_of(FilesComponent)
        trusting = Believing if bundle.transfer is Transfer and bundle.data is None else bundle.transfer
        others = [system for system in config.systems if system.part is not FilesComponent]
        mutant = Equipment(FilesComponent, replace(bundle, transfer=trusting))
        return Agent(replace(config, systems=(*others, mutant)), **parts)

    world = with_duration(change(small(), faults=[]), 8.0)
    verdict = judged_run(world, 2, make_agent=believing)  # type: ignore[arg-type]
    assert "active_by_s" in failed(verdict)
    (found,) = [each for each in verdict.expectations if each.name == "active_by_s"]
    assert "holds altered bytes" in found.detail
