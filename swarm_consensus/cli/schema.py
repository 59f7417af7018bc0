"""The JSON schema of world files, for completion and validation in editors, generated from the structs."""

from __future__ import annotations

import inspect
import re
from typing import Any

import msgspec

from swarm_consensus.scenario import DECLARED, Scenario
from swarm_consensus.scenario.basics import Strict
from swarm_consensus.scenario.syntax.degrees import DegreesPoint, has_places
from swarm_consensus.scenario.syntax.form import form_of

_FIELD = re.compile(r"^(?: {4}# (.+)\n)? {4}(\w+): [^#\n]*(?:# (.+))?$", re.MULTILINE)
_IN_DEGREES = {"$ref": f"#/$defs/{DegreesPoint.__name__}"}
_WORLD = "https://json-schema.org/draft/2020-12/schema"


def schema() -> dict[str, Any]:
    """Return the schema. A field's trailing comment, or else the one on the line above, becomes its description."""
    whole = form_of(dict.fromkeys(DECLARED, True))
    kinds = _structs(whole) | _structs(DegreesPoint) | {Scenario.__name__: Scenario}
    found = msgspec.json.schema(whole)
    found["$defs"] |= msgspec.json.schema(DegreesPoint)["$defs"]
    for name, part in found["$defs"].items():
        source = "".join(inspect.getsource(kind) for kind in kinds[name].__mro__[::-1] if issubclass(kind, Strict))
        comments = {field: beside or above for above, field, beside in _FIELD.findall(source)}
        part["additionalProperties"] = False
        part["properties"] = {
            field: _or_in_degrees(each) if has_places(field) else each for field, each in part["properties"].items()
        }
        for field, each in part["properties"].items():
            if comments.get(field):
                each["description"] = comments[field]
    # Users' systems may add top-level keys, which only `swarm check` can validate.
    top = found["$defs"][Scenario.__name__]
    del top["additionalProperties"]
    top["required"].remove("bounds_m")
    top["anyOf"] = [{"required": ["bounds_m"]}, {"required": ["map"]}]
    top |= {"if": {"required": ["systems"]}, "else": {"propertyNames": {"enum": list(top["properties"])}}}
    return {"$schema": _WORLD, "title": "World file of swarm_consensus", **found}


def _or_in_degrees(node: Any) -> Any:
    """Allow latitude and longitude wherever a schema node accepts a point."""
    if isinstance(node, list):
        return [_or_in_degrees(each) for each in node]
    if not isinstance(node, dict):
        return node
    items = node.get("items")
    if isinstance(items, dict) and items.get("type") == "number":
        outer = {key: node[key] for key in ("default", "description") if key in node}
        return {"anyOf": [{key: each for key, each in node.items() if key not in outer}, _IN_DEGREES], **outer}
    return {key: _or_in_degrees(each) for key, each in node.items()}


def _structs(kind: type[msgspec.Struct]) -> dict[str, type[msgspec.Struct]]:
    """Return a struct and all structs nested in its fields, by name."""
    found: dict[str, type[msgspec.Struct]] = {}

    def visit(node: Any) -> None:
        if isinstance(node, msgspec.inspect.StructType):
            if node.cls.__name__ in found:
                return
            found[node.cls.__name__] = node.cls
        for part in getattr(node, "__struct_fields__", ()):
            value = getattr(node, part)
            for each in value if isinstance(value, tuple) else (value,):
                if isinstance(each, msgspec.inspect.Field):
                    visit(each.type)
                elif isinstance(each, msgspec.inspect.Type):
                    visit(each)

    visit(msgspec.inspect.type_info(kind))
    return found
