"""Splits the text of an edge list or a matrix into lines and fields."""

from __future__ import annotations

import csv
import re
import unicodedata
from typing import NamedTuple

from swarm_consensus.cli.graph_files.links import MOST_LINKS, too_large
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import count_lines

MOST_LINES = 2 * MOST_LINKS
LONGEST_LINE = 100_000  # characters; a row of the largest matrix has 50,000 as numpy.savetxt writes it
_QUOTED = re.compile(r'"[^"]*"')
_BEFORE_COMMENT = re.compile(r"""(?:[^"#{]++|"[^"]*+"|\{[^}]*+\})*+(?=#)""")
_MAYBE_A_FIELD = re.compile(r"[^ \t]#|.?#\d|\t#\S")  # such as C#, uav #1 or #N/A
_ATTRIBUTES = re.compile(r"(?<=[ \t,;])\{(?:'.*)?\}$")
_SEPARATING_TAB = re.compile(r"(?:^|[^,\s]) *+\t++ *+(?!,)")


class GraphLine(NamedTuple):
    """A line that has fields, without its comment."""

    number: int  # from 1
    text: str

    @property
    def separator(self) -> str:
        """The first of semicolon, tab and comma that the line has outside quotes; else the space."""
        text = _QUOTED.sub("x", self.text) if '"' in self.text else self.text
        if ";" in text:
            return ";"
        if "\t" in text and _SEPARATING_TAB.search(text):
            return "\t"
        return "," if "," in text else " "

    def fields(self) -> list[str]:
        """Return the fields without empty ones at the end. The attributes of a NetworkX link are one field."""
        if self.text.endswith("}") and (attributes := _ATTRIBUTES.search(self.text)):
            return [*GraphLine(self.number, self.text[: attributes.start() - 1]).fields(), attributes[0]]
        separator = self.separator
        text = self.text.strip() if separator == " " else self.text
        if '"' in text:
            text = re.sub(rf'" +(?=[{separator}])', '"', text)
        try:
            fields = next(csv.reader([text], delimiter=separator, skipinitialspace=True, strict=True), [])
        except csv.Error:
            problem = "a quote is not closed at the end of its field; close it, and use one kind of separator"
            raise InputError([f"{problem} (line {self.number})"]) from None
        return list(map(str.strip, fields))


def lines_of(text: str) -> list[GraphLine]:
    """Return the lines that have fields, or raise `InputError`."""
    if count_lines(text) > MOST_LINES:
        raise too_large("lines", MOST_LINES)
    lines: list[GraphLine] = []
    for number, whole in enumerate(text.replace("\r\n", "\n").replace("\r", "\n").split("\n"), 1):
        if len(whole) > LONGEST_LINE:
            raise too_large(f"characters in line {number}", LONGEST_LINE)
        line = _without_comment(unicodedata.normalize("NFC", whole).replace("\u00a0", " "), number).rstrip(" \t,;")
        if line.strip(' \t,;"') and not (not lines and re.fullmatch(r'"?sep=.?"?', line)):  # a hint for Excel
            lines.append(GraphLine(number, line))
    return lines


def _without_comment(line: str, number: int) -> str:
    before = _BEFORE_COMMENT.match(line) if "#" in line else None
    if before is None:
        return line
    if _MAYBE_A_FIELD.match(line, max(before.end() - 1, 0)) and not line.startswith("##"):
        repair = "quote the field, or put spaces around the # of a comment"
        raise InputError([f"a # may belong to a field or start a comment; {repair} (line {number})"])
    return before[0]
