"""``swarm decisions``: list the Byzantine decisions and equivocation proofs that the robots of a run stored.

Everything is verified again using only the members' public keys, so the reader need not trust any robot. A decision
without a quorum of signatures, or an invalid proof, is marked as such.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from rich.table import Table
from rich.text import Text

from swarm_consensus.agreement.byzantine.messages import ProvenDecision, Rules
from swarm_consensus.agreement.byzantine.votes import Conflict, KeyRing, Poll, SignedVote, is_proof
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.folder_disk import FOLDER, FolderDisk, why_empty
from swarm_consensus.agreement.quorum import byzantine_quorum
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.reading.find import load_run_world
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.decisions.configuration import question_of, ring_of
from swarm_consensus.systems.decisions.decisions import file_of, read_ballot
from swarm_consensus.systems.decisions.replicas import DecisionConfig, VotingRecord, spell


@dataclass(frozen=True, slots=True)
class Row:
    """A decided value or an equivocation proof that a robot stores."""

    decision: str
    robot: str
    what: str  # description
    sound: bool  # whether it verifies


def read_decisions(folder: str | Path) -> list[Row]:
    """Return, for each decision and robot of a run folder, the decided value and then the equivocation proofs.

    Raises
    ------
    InputError
        If `folder` is not a run folder, or its world has no decisions.
    StorageError
        If a robot's file is corrupt.
    """
    folder = Path(folder)
    scenario = load_run_world(folder)
    names = robot_names(scenario)
    if not scenario.decisions:
        raise InputError(
            [f"{folder}: the robots of this run decided nothing, because its world file has no section decisions"]
        )
    if not (folder / FOLDER).is_dir():
        raise InputError([f"{folder}: {why_empty(folder, 'ballot')}"])
    rows = []
    for decision in scenario.decisions:
        reader = BallotReader(question_of(scenario, decision), ring_of(scenario, decision), names)
        for robot in names:
            path = folder / FOLDER / robot / file_of(decision.name)
            try:
                ballot = read_ballot(FolderDisk(folder / FOLDER / robot).load(file_of(decision.name)))
            except StorageError as error:
                raise StorageError(f"{path}: {error}") from None
            rows += [] if ballot is None else [*reader.rows(robot, ballot)]
    return rows


@dataclass(frozen=True, slots=True)
class BallotReader:
    """Verifies and describes the robots' records of one decision."""

    question: DecisionConfig
    ring: KeyRing
    names: list[str]  # the roster

    def rows(self, robot: str, ballot: VotingRecord) -> Iterator[Row]:
        """Yield the rows for one robot's record."""
        name, decision = self.question.name, ballot.saved.decision
        if decision is None:
            yield Row(name, robot, f"nothing decided, in view {ballot.saved.view}", True)
        else:
            signed = ", ".join(map(self.member, decision.votes))
            view = decision.votes[0].view if decision.votes else 0
            text = f"decided {spell(decision.value)} in view {view}, signed by {signed}"
            yield Row(name, robot, text, self.is_signed_by_quorum(decision))
        for conflict in ballot.conflicts:
            yield Row(name, robot, self.lie(conflict), is_proof(conflict, self.ring))

    def is_signed_by_quorum(self, decision: ProvenDecision) -> bool:
        """Return whether a decision has valid signatures from a quorum."""
        question, count = self.question, len(self.question.members)
        is_sound = Poll(question.instance, self.ring).is_sound
        return Rules(count, byzantine_quorum(count, question.liars), is_sound).is_decision(decision)

    def lie(self, conflict: Conflict) -> str:
        """Describe an equivocation."""
        one, other = conflict.one, conflict.other
        what = f"two {one.kind} votes in view {one.view}"
        return f"{self.member(one)} signed {what}, for {one.digest.hex()[:8]} and {other.digest.hex()[:8]}"

    def member(self, vote: SignedVote) -> str:
        """Return the name of a vote's claimed signer."""
        known = vote.member < len(self.question.members)
        return self.names[self.question.members[vote.member]] if known else f"member {vote.member}"


def decisions_table(rows: list[Row]) -> Table:
    """Format the rows as a table."""
    shown = Table("decision", "kept by", "what", "")
    for row in rows:
        shown.add_row(row.decision, row.robot, row.what, "proven" if row.sound else Text("PROVES NOTHING", "bold red"))
    return shown
