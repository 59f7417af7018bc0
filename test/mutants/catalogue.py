"""The mutants: small faults, each a replacement of one piece of text in the package, and the tests that detect them.

The files of ``changes/`` map each mutant's name to a `Mutant`. ``detectors.yaml`` maps it to the test that detected it
last; ``bench/campaigns/source_mutants.py`` writes that file. If an edit removes a mutant's old text, make the same
fault in the new code.
"""

from __future__ import annotations

import textwrap
from collections.abc import Mapping
from pathlib import Path

import msgspec
import yaml

FOLDER = Path(__file__).parent
ROOT = FOLDER.parents[1]
PACKAGE = "swarm_consensus"
DETECTORS = FOLDER / "detectors.yaml"
_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class Mutant(msgspec.Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    file: str  # relative to the package
    old: str  # occurs exactly once in the file
    new: str
    origin: str
    guarantee: str = ""  # that it breaks
    equivalent: str = ""  # why no test can detect it

    def applied_to(self, source: str) -> str:
        """Return the mutated source. Raises `ValueError` unless the old text occurs exactly once."""
        if (count := source.count(self.old)) != 1:
            raise ValueError(f"{self.file} has this text {count} times, must have it once: {self.old!r}")
        return source.replace(self.old, self.new)


class _Dumper(yaml.SafeDumper):
    """Writes text of several lines as a block, so that source code stays readable."""

    def represent_text(self, text: str) -> yaml.ScalarNode:
        return self.represent_scalar("tag:yaml.org,2002:str", text, "|" if "\n" in text else None)


_Dumper.add_representer(str, _Dumper.represent_text)


def as_yaml(values: Mapping[str, object], comment: str) -> str:
    heading = textwrap.fill(comment, 120, initial_indent="# ", subsequent_indent="# ")
    return f"{heading}\n{yaml.dump(msgspec.to_builtins(values), Dumper=_Dumper, sort_keys=False, width=1000)}"


def read_groups() -> dict[str, dict[str, Mutant]]:
    """Return the mutants of each file of ``changes/``, by name."""
    return {
        path.stem: msgspec.convert(yaml.load(path.read_bytes(), _LOADER), dict[str, Mutant])
        for path in sorted((FOLDER / "changes").glob("*.yaml"))
    }


def read_mutants() -> dict[str, Mutant]:
    return {name: mutant for group in read_groups().values() for name, mutant in group.items()}


def read_detectors() -> dict[str, str]:
    """Return pytest's identifier of each mutant's detecting test."""
    return yaml.load(DETECTORS.read_bytes(), _LOADER) or {}


def write_detectors(detectors: Mapping[str, str]) -> None:
    comment = "The test that detected each mutant. These tests stay in CI. Written by the benchmark source_mutants."
    DETECTORS.write_text(as_yaml(dict(sorted(detectors.items())), comment), encoding="utf-8")
