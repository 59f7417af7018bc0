"""Writes the tables of docs/benchmarks.md from the stored results: ``python bench/tables.py``.

The line ``<!--result:NAME-->`` gets the table of ``bench/results/NAME.json`` and its provenance, up to the line
``<!--end-->``. The rest of the page is written by hand, and has no measured figure.
"""

from __future__ import annotations

import argparse
import re
import sys

from stored import BENCH, Result, read_results

PAGE = BENCH.parent / "docs" / "benchmarks.md"
BLOCK = re.compile(r"^<!--result:(\w+)-->\n.*?^<!--end-->$", re.MULTILINE | re.DOTALL)


def provenance(result: Result) -> str:
    """Return the line below a table."""
    if result.commit is None:
        facts = [f"published with {str(result.published_with).split()[0]}"]
    else:
        facts = [f"commit `{result.commit[:8]}`" + (" with uncommitted changes" if result.changed else "")]
    if result.build is not None:
        facts.append("uncompiled" if result.build == "source" else f"{result.build} build")
    if result.processor is not None:
        facts.append(result.processor)
    return f"`{result.command}`: {', '.join(facts)}."


def table(result: Result) -> str:
    """Return the rows in Markdown. A row may lack a column."""
    headings = list(dict.fromkeys(heading for row in result.rows for heading in row))
    lines = [headings, *([row.get(heading) or "–" for heading in headings] for row in result.rows)]
    head, *body = (" | ".join(cell.replace("|", "&#124;") for cell in line) for line in lines)
    rule = "|".join(["---"] * len(headings))
    return "\n".join([head, rule, *body] if len(headings) > 1 else [f"| {line} |" for line in (head, rule, *body)])


def generated(page: str, results: dict[str, Result]) -> str:
    """Return the page with its tables rewritten. Raises `ValueError` unless each result has one place and a program."""
    names = BLOCK.findall(page)
    for name in sorted({*names, *results}):
        if name not in results:
            raise ValueError(f"{PAGE.name} shows '{name}', but there is no bench/results/{name}.json")
        if names.count(name) != 1:
            lines = f"the lines <!--result:{name}--> and <!--end-->"
            raise ValueError(f"{PAGE.name} shows '{name}' {names.count(name)} times, must have {lines} once")
        if not results[name].program.is_file():
            raise ValueError(f"{results[name].program} is missing; correct or delete bench/results/{name}.json")

    def block(found: re.Match[str]) -> str:
        result = results[found[1]]
        return f"<!--result:{found[1]}-->\n\n{table(result)}\n\n{provenance(result)}\n\n<!--end-->"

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
