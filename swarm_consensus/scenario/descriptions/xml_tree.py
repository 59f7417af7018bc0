"""The elements of an SDF or URDF file, with errors that name the file and the line."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn
from xml.parsers import expat

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.map_limits import DEPTH, at_most, read_bounded
from swarm_consensus.scenario.syntax.form import spell

_EXPAND = "expand the file first, with 'xacro FILE > robot.urdf'"
_INERT = ("xacro:arg", "xacro:property")  # they only define values, and a use in a number or a path is refused


@dataclass(slots=True, eq=False)
class Element:
    """An XML element."""

    path: Path
    line: int
    tag: str
    attributes: dict[str, str]
    text: str = ""
    children: list[Element] = field(default_factory=list)

    @property
    def name(self) -> str:
        return self.attributes.get("name", "")

    def all(self, *tags: str) -> Iterator[Element]:
        """Yield the children that have one of the tags."""
        return (child for child in self.children if child.tag in tags)

    def first(self, *tags: str) -> Element | None:
        """Return the first element at the end of a path of tags, if there is one."""
        found = next(self.all(tags[0]), None)
        return found if found is None or len(tags) == 1 else found.first(*tags[1:])

    def child(self, tag: str) -> Element:
        """Return the first child with a tag; else raise `InputError`."""
        if (found := self.first(tag)) is None:
            raise self.error(f"has no <{tag}>; add one")
        return found

    def text_of(self, tag: str) -> str:
        """Return the text of the first child with a tag; '' without one."""
        found = self.first(tag)
        return "" if found is None else found.text

    def numbers(self, count: int, attribute: str = "", default: str = "") -> list[float]:
        """Return the numbers of an attribute, or else of the text; else raise `InputError`."""
        text = (self.attributes.get(attribute, "") if attribute else self.text).strip() or default
        try:
            numbers = [float(word) for word in text.split()]
        except ValueError:
            numbers = [math.nan]
        if len(numbers) != count or not all(abs(number) <= LARGEST for number in numbers):
            wanted = f"{count} numbers with spaces between them" if count > 1 else "a number"
            repair = _EXPAND if "$" in text else "correct it, with a point as the decimal mark"
            raise self.error(
                f"{attribute or 'its text'} is {spell(text)}, must be {wanted}, within ±{LARGEST:,.0f}; {repair}"
            )
        return numbers

    def error(self, problem: str) -> InputError:
        """Return the error for a problem of this element."""
        named = f" name={spell(self.name)}" if self.name else ""
        return InputError([f"{self.path}, line {self.line}: <{self.tag}{named}>: {problem}"])


class _Builder:
    """Builds the tree from the events of an XML parser. Prefixes need no declaration, as in Gazebo."""

    def __init__(self, path: Path, skipped_lines: int) -> None:
        self.open = [Element(path, 0, "", {})]
        self._path = path
        self._skipped_lines = skipped_lines
        self.parser = expat.ParserCreate()
        self.parser.buffer_text = True
        self.parser.StartDoctypeDeclHandler = self._refuse_doctype
        self.parser.StartElementHandler = self._start
        self.parser.EndElementHandler = self._end
        self.parser.CharacterDataHandler = self._add_text

    def _refuse_doctype(self, *_: object) -> NoReturn:
        raise InputError([f"{self._path}: has a <!DOCTYPE>, which neither SDF nor URDF uses; remove it"])

    def _start(self, tag: str, attributes: dict[str, str]) -> None:
        element = Element(self._path, self.parser.CurrentLineNumber + self._skipped_lines, tag, attributes)
        if tag.startswith("xacro:") and tag not in _INERT:
            raise element.error(f"is a macro, and macros are not run; {_EXPAND}")
        self.open[-1].children.append(element)
        self.open.append(element)
        at_most(len(self.open), DEPTH, "levels of nesting", self._path, "flatten it")

    def _end(self, _: str) -> None:
        element = self.open.pop()
        element.text = element.text.strip()

    def _add_text(self, text: str) -> None:
        if not self.open[-1].children:
            self.open[-1].text += text


def read_xml(path: Path) -> Element:
    """Return the root element of a file; else raise `InputError`."""
    with path.open("rb") as stream:
        data = read_bounded(stream, path)
    document = data.lstrip()
    builder = _Builder(path, data[: len(data) - len(document)].count(b"\n"))
    try:
        builder.parser.Parse(document, True)
    except (expat.ExpatError, ValueError, LookupError) as error:  # the last two: an unsupported encoding
        raise InputError([f"{path}: can't be read as XML: {error}"]) from None
    return builder.open[0].children[0]
