"""Generates JSON text that libraries disagree about: extreme numbers, surrogates, control characters and depth."""

from __future__ import annotations

import json
from decimal import Decimal
from random import Random
from typing import Any

NUMBERS = (
    *(str(sign * 2**bits + step) for sign in (1, -1) for bits in (31, 53, 63, 64) for step in (-1, 0, 1)),
    *("0", "-0.0", "1.50", "1E2", "0.1", "5e-324", "1e-400", "1.7976931348623157e308", "1e309", "-1e999999"),
    *("0.1234567890123456789012345", "9400111222333444555666", "9" * 150, "9" * 5000, "1" + "0" * 30 + ".0"),
)
PIECES = (
    *(
        "a",
        "\u00e4",
        "\U0001f4e6",
        "\u2028",
        "\ufeff",
        "\uffff",
        "\u202e",
        "\x7f",
        "\x85",
        "%s",
        "{0}",
        "[/red]",
        "<b>",
    ),
    *(r"\u0000", r"\u001b[2J", r"\n\ndata: {}", r"\r", r"\"", r"\\", r"\/", r"\ud83d\udce6", r"\u00e4"),
)
BROKEN = (r"\ud800", r"\udfff", r"\udc00\ud800", "\n", "\x00", r"\x", "\ud800")  # the last is no UTF-8
NOT_JSON = ("NaN", "Infinity", "-", "01", "1.", "tru", "'a'", "")


def text(rng: Random) -> str:
    pieces = [rng.choice(BROKEN if rng.random() < 0.03 else PIECES) for _ in range(rng.randrange(4))]
    return '"' + "".join(pieces) * rng.choice([1] * 12 + [16, 64, 300]) + '"'


def number(rng: Random) -> str:
    if rng.random() < 0.5:
        return rng.choice(NUMBERS)
    digits = str(rng.randrange(10 ** rng.randrange(1, 40)))
    fraction = rng.choice(["", f".{rng.randrange(10 ** rng.randrange(1, 25))}"])
    return rng.choice(["", "-"]) + digits + fraction + rng.choice(["", "", f"e{rng.randint(-420, 320)}"])


def value(rng: Random, depth: int = 2) -> str:
    kind = rng.choices(
        ["number", "text", "word", "array", "object", "deep", "broken"], [9, 6, 1, depth, depth, 1, 0.2]
    )[0]
    if kind == "array":
        return f"[{', '.join(value(rng, depth - 1) for _ in range(rng.randrange(3)))}]"
    if kind == "deep":
        levels, (opening, closing) = rng.choice([5, 13, 14, 15, 90, 2000]), rng.choice(["[]", ('{"":', "}")])
        return opening * levels + number(rng) + closing * levels
    if kind in ("word", "broken"):
        return rng.choice(("true", "false", "null") if kind == "word" else NOT_JSON)
    return number(rng) if kind == "number" else text(rng) if kind == "text" else mapping(rng, depth - 1)


def mapping(rng: Random, depth: int = 2) -> str:
    return "{" + ",\n ".join(f"{text(rng)} : {value(rng, depth)}" for _ in range(rng.randint(1, 2))) + "}"


def spoilt(rng: Random, content: Any) -> str:
    """Return valid content as JSON, with one value replaced or one key added."""
    if not (content and isinstance(content, dict | list)) or rng.random() < 0.05:
        return value(rng)
    if isinstance(content, list):
        chosen = rng.randrange(len(content))
        return (
            f"[{', '.join(spoilt(rng, each) if at == chosen else json.dumps(each) for at, each in enumerate(content))}]"
        )
    members = {json.dumps(key): json.dumps(each) for key, each in content.items()}
    if rng.random() < 0.1:
        members[text(rng)] = value(rng)
    else:
        key = rng.choice(list(content))
        members[json.dumps(key)] = spoilt(rng, content[key])
    return "{" + ", ".join(f"{key}: {each}" for key, each in members.items()) + "}"


def exactly(document: str | bytes) -> Any:
    """Parse JSON with the standard library, and keep each number's digits: 1.50 differs from 1.5."""
    return json.loads(document, parse_float=lambda literal: Decimal(literal).as_tuple())
