"""Writes the tables of docs/benchmarks.md from the stored results: ``python bench/tables.py``.

The line ``<!--result:NAME-->`` gets the table of ``bench/results/NAME.json`` and its provenance, up to the line
``<!--end-->``. Several names give one table. The name ``headlines`` gives that of ``bench/results/headlines.yaml``,
whose texts quote cells as ``{NAME[row][heading]}``. The rest of the page is written by hand, and has no measured
figure.
"""

from __future__ import annotations

import argparse
import re
import sys

import yaml
from stored import BENCH, RESULTS, Result, read_results

PAGE = BENCH.parent / "docs" / "benchmarks.md"
BLOCK = re.compile(r"^<!--result:([\w ]+)-->\n.*?^<!--end-->$", re.MULTILINE | re.DOTALL)
HEADLINES = "headlines"
Row = dict[str, str]


def provenance(result: Result) -> str:
    """Return the commit, the build and the processor of a result."""
    changes = " with uncommitted changes" if result.changed else ""
    build = "uncompiled" if result.build == "source" else f"{result.build} build"
    return f"commit `{result.commit[:8]}`{changes}, {build}, {result.processor}"


def table(rows: list[Row]) -> str:
    """Return the rows in Markdown. A row may lack a column."""
    headings = list(dict.fromkeys(heading for row in rows for heading in row))
    lines = [headings, *([row.get(heading) or "–" for heading in headings] for row in rows)]
    head, *body = (" | ".join(cell.replace("|", "&#124;") for cell in line) for line in lines)
    rule = "|".join(["---"] * len(headings))
    return "\n".join([head, rule, *body] if len(headings) > 1 else [f"| {line} |" for line in (head, rule, *body)])


def merged(results: list[Result], common: str) -> list[Row]:
    """Return the rows of several results. The columns that only some of them have are joined in one."""
    rows = [(result, row) for result in results for row in result.rows]
    shared = [heading for heading in rows[0][1] if all(heading in row for _, row in rows)]
    found = []
    for result, row in rows:
        others = "; ".join(f"{heading}: {cell}" for heading, cell in row.items() if heading not in shared)
        found.append({"Program": command_of(result, common)} | {heading: row[heading] for heading in shared})
        found[-1] |= {"Other figures" if shared else "Figures": others} if others else {}
    return found


def command_of(result: Result, common: str) -> str:
    """Return the command of a result, with its provenance unless that is the `common` one."""
    return f"`{result.command}`" + ("" if provenance(result) == common else f": {provenance(result)}")


def headlines(results: dict[str, Result], common: str) -> str:
    """Return the table of headline figures, and what all results have in common."""
    path, cells = RESULTS / f"{HEADLINES}.yaml", {name: result.rows for name, result in results.items()}
    rows = []
    for subject, text in yaml.safe_load(path.read_text(encoding="utf-8")).items():
        try:
            rows.append({"Subject": subject, "Figure": text.format_map(cells)})
        except LookupError as error:
            raise ValueError(f"{path.name}: '{subject}' quotes a cell that no result has ({error})") from None
    if not common:
        return table(rows)
    hours = sum(result.seconds for result in results.values()) / 3600.0
    return f"{table(rows)}\n\nAll tables: {common}. Measuring them took {hours:.1f} hours."


def check_places(names: list[str], results: dict[str, Result]) -> None:
    """Raise `ValueError` unless each result has one place among the `names` on the page, and a program."""
    for name in sorted({*names, *results} - {HEADLINES}):
        if name not in results:
            raise ValueError(f"{PAGE.name} shows '{name}', but there is no bench/results/{name}.json")
        if names.count(name) != 1:
            lines = f"the lines <!--result:{name}--> and <!--end-->"
            raise ValueError(f"{PAGE.name} shows '{name}' {names.count(name)} times, must have {lines} once")
        if not results[name].program.is_file():
            raise ValueError(f"{results[name].program} is missing; correct or delete bench/results/{name}.json")


def generated(page: str, results: dict[str, Result]) -> str:
    """Return the page with its tables rewritten. Raises `ValueError` if it does not fit the results."""
    names = " ".join(BLOCK.findall(page)).split()
    check_places(names, results)
    sources = {provenance(result) for result in results.values()}
    common = sources.pop() if len(sources) == 1 and HEADLINES in names else ""

    def block(found: re.Match[str]) -> str:
        if found[1] == HEADLINES:
            text = headlines(results, common)
        elif found[1] in results:
            text = f"{table(results[found[1]].rows)}\n\n{command_of(results[found[1]], common)}."
        else:
            text = table(merged([results[name] for name in found[1].split()], common))
        return f"<!--result:{found[1]}-->\n\n{text}\n\n<!--end-->"

    return BLOCK.sub(block, page)


def write_page(only_check: bool = False) -> int:
    """Rewrite the page, or only check that it is up to date. Return the exit status."""
    page = PAGE.read_text(encoding="utf-8")
    try:
        text = generated(page, read_results())
    except ValueError as error:
        print(error, file=sys.stderr)
        return 2
    if not only_check:
        PAGE.write_text(text, encoding="utf-8")
    elif text != page:
        print(f"the tables of {PAGE.name} are outdated; run python bench/tables.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing; exit status 1 if the page is outdated")
    sys.exit(write_page(parser.parse_args().check))
