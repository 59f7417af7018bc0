"""MkDocs hooks: generate reference pages, and make the site work from ``file://``."""

from __future__ import annotations

import argparse
import ast
import html
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from swarm_consensus.cli.program import build_parser

DIRECTIVE = "<!-- subcommands -->"
BENCHMARKS = "<!-- benchmarks -->"
WORKER_SHIM = """if (location.protocol === "file:") {
  const url = URL.createObjectURL(new Blob([SOURCE], {type: "text/javascript"}));
  window.Worker = class extends Worker { constructor() { super(url); } };
}
"""
OUTSIDE_LINK = re.compile(r"\[([^]]*)\]\(((?:\.\./)+)[^)]*\)")


def subcommands(parser: argparse.ArgumentParser) -> Iterator[tuple[str, str, argparse.ArgumentParser]]:
    """Yield the name, help text and parser of each direct subcommand."""
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            summaries = {choice.dest: choice.help or "" for choice in action._choices_actions}
            yield from ((name, summaries.get(name, ""), inner) for name, inner in action.choices.items())


def escape(text: str) -> str:
    """Return plain text as one line of Markdown that fits into a table cell."""
    return html.escape(" ".join(text.split()), quote=False).replace("|", "&#124;")


def option_rows(parser: argparse.ArgumentParser) -> Iterator[str]:
    """Yield a table row for each visible argument."""
    for action in parser._actions:
        if isinstance(action, argparse._HelpAction | argparse._SubParsersAction) or action.help == argparse.SUPPRESS:
            continue
        value = "" if action.nargs == 0 else str(action.metavar or action.dest.upper())
        if action.choices is not None and action.metavar is None:
            value = "{" + ",".join(map(str, action.choices)) + "}"
        name = " ".join(filter(None, [", ".join(action.option_strings), value]))
        yield f"| `{name}` | {escape((action.help or '') % {'default': action.default, 'prog': parser.prog})} |"


def sections(command: str, parser: argparse.ArgumentParser, level: int = 2) -> Iterator[str]:
    """Yield a Markdown section for each subcommand, recursively."""
    for name, summary, inner in subcommands(parser):
        description = escape(inner.description or summary).rstrip(".")
        yield f"{'#' * level} {command} {name}\n\n{description[:1].upper()}{description[1:]}.\n"
        if rows := list(option_rows(inner)):
            yield "\n".join(["| Argument | Meaning |", "|---|---|", *rows, ""])
        yield from sections(f"{command} {name}", inner, level + 1)


def benchmark_rows() -> Iterator[str]:
    """Yield a Markdown table of the programs in bench/, each with the first line of its docstring."""
    yield "| Command | Folder | Purpose |\n|---|---|---|"
    for path in sorted((Path(__file__).parents[1] / "bench").glob("*/*.py")):
        tree = ast.parse(path.read_text(encoding="utf-8"))
        if any(isinstance(node, ast.FunctionDef) and node.name == "main" for node in tree.body):
            purpose = (ast.get_docstring(tree) or "").partition("\n")[0]
            yield f"| `swarm bench {path.stem}` | `{path.parent.name}` | {escape(purpose)} |"


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """Expand the directives, and reduce links to files outside docs/, which the site lacks, to their text."""
    depth = page.file.src_uri.count("/")
    markdown = OUTSIDE_LINK.sub(lambda link: link[1] if link[2].count("/") > depth else link[0], markdown)
    markdown = markdown.replace("|\n#", "|\n\n#")  # a heading ends a table, as on GitHub
    if DIRECTIVE in markdown:
        markdown = markdown.replace(DIRECTIVE, "\n".join(sections("swarm", build_parser())))
    if BENCHMARKS in markdown:
        markdown = markdown.replace(BENCHMARKS, "\n".join(benchmark_rows()))
    return markdown


def on_page_content(content: str, **_: Any) -> str:
    """Show the reStructuredText formulas of docstrings as code, since a formula renderer would need a CDN."""
    return re.sub(r"<p>\.\. math::(.*?)</p>", r"<p><code>\1</code></p>", content, flags=re.S).replace(":math:", "")


def on_post_build(config: Any) -> None:
    """Embed the search worker in a script: browsers start no worker from ``file://``."""
    site = Path(config.site_dir)
    (worker,) = site.glob("assets/javascripts/workers/search.*.js")
    shim = WORKER_SHIM.replace("SOURCE", json.dumps(worker.read_text(encoding="utf-8")))
    (site / config.extra["polyfills"][0]).write_text(shim, encoding="utf-8")
