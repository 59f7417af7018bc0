"""Orders the test files by how likely they are to detect a mutant, without importing any."""

from __future__ import annotations

import ast
import math
import re
from collections import Counter
from pathlib import Path

from mutants.catalogue import PACKAGE, Mutant

# They fail for any edit, or inspect the source instead of running it.
_NO_DETECTORS = re.compile(r"test/(mutants/|test_(architecture|benchmarks|compiled|light_install))")


def _words(text: str) -> set[str]:
    return {word.strip("_") for word in re.findall(r"\w{3,}", text)}


class Relevance:
    """Scores a test file by the rare words that it shares with the mutated code and its names."""

    def __init__(self, root: Path) -> None:
        self._root = root
        files = [path.relative_to(root).as_posix() for path in sorted((root / "test").rglob("test_*.py"))]
        self._words = {
            file: _words((root / file).read_text(encoding="utf-8")) for file in files if not _NO_DETECTORS.match(file)
        }
        counts = Counter(word for words in self._words.values() for word in words)
        self._rarity = {word: math.log(len(files) / count) for word, count in counts.items()}

    def ordered(self, mutant: Mutant) -> list[str]:
        """Return all test files. Those of the mutant's own package have twice the weight, so they tend to be first."""
        module = Path(mutant.file)
        weights = self._weights(mutant)
        own = "/".join(module.parts[: 2 if module.parts[0] == "systems" else 1])

        def score(file: str) -> float:
            shared = sum(weights[word] * self._rarity[word] for word in weights.keys() & self._words[file])
            shared += 20 * (module.stem in Path(file).stem)
            return 2 * shared + 10 if file.startswith(f"test/{own}/") else shared

        return sorted(self._words, key=score, reverse=True)

    def _weights(self, mutant: Mutant) -> dict[str, float]:
        source = (self._root / PACKAGE / mutant.file).read_text(encoding="utf-8")
        line = source[: source.index(mutant.old) + len(mutant.old.rstrip())].count("\n") + 1
        weights = dict.fromkeys(_words(mutant.old), 0.5)
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.ClassDef | ast.FunctionDef):
                weights[node.name.strip("_")] = 2.0 if node.lineno <= line <= node.end_lineno else 0.2
        return weights | {Path(mutant.file).stem: 2.0}
