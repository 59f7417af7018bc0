"""The OpenAPI description of the gateway. Its schemas are generated from the structs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from swarm_consensus import __version__
from swarm_consensus.ground_station.client.alarms import Alarm
from swarm_consensus.ground_station.client.site import SiteVersions
from swarm_consensus.ground_station.client.zones import ZoneState
from swarm_consensus.ground_station.gateway.forms import AlarmEvent, Committed, RequestFailure, RobotState
from swarm_consensus.scenario import NamedPlace
from swarm_consensus.systems.operators.public import CLOSE, FREE, REOPEN, ROBOT_ORDERS, ZONE_ORDERS
from swarm_consensus.systems.shared_log.public import LAST
from swarm_consensus.systems.tasks.public import EVENTS, NAME, NAMES, TaskEvent, TaskSpec, TaskState

_PREFIX = "#/components/schemas/"
_FAILURES = {
    400: "The request is invalid, or no robot can do the task.",
    401: "The token is missing or wrong.",
    403: "The role of the gateway's operator does not permit it.",
    404: "There is no such task, robot or zone.",
    409: "It conflicts with the state of the swarm.",
    413: "The body is too large.",
    429: "A limit is reached; repeat it later.",
    503: "The log has not confirmed it. It may still take effect, and repeating it is safe.",
}
_ORDERS = {
    "suspend": "Take a robot out of service. It first delivers its load.",
    "reinstate": "Put a robot back into service.",
    "empty": "Confirm that a robot's load has been taken off.",
    "close": "Keep robots out of a zone. Those inside may leave.",
    "reopen": "Reopen a zone, unless it was closed after `tick`.",
    "free": "Confirm that a robot that failed before `tick` has been taken out of a zone.",
}
_TASK = {
    "reinstate": "Also override this task's action, whose executor does not answer. First make the robot safe.",
    "empty": "The task whose load it was. Any other load stays.",
}


def _json(schema: str, meaning: str, is_list: bool = False) -> dict[str, Any]:
    item = {"$ref": _PREFIX + schema}
    return _response(meaning, "application/json", {"type": "array", "items": item} if is_list else item)


def _response(meaning: str, media_type: str, schema: Mapping[str, Any]) -> dict[str, Any]:
    return {"description": meaning, "content": {media_type: {"schema": schema}}}


def _operation(name: str, text: str, successes: Mapping[int, Any], *failures: int, **more: Any) -> dict[str, Any]:
    responses = {
        **successes,
        **{code: _json("RequestFailure", _FAILURES[code]) for code in sorted({401, 429, *failures})},
    }
    return {"operationId": name, "summary": text, "responses": {str(k): v for k, v in responses.items()}, **more}


def _without_tuples(schema: Any) -> Any:
    """Describe each tuple of one type as an array of fixed length. Client generators may refuse ``items: false``."""
    if isinstance(schema, list):
        return [_without_tuples(each) for each in schema]
    if not isinstance(schema, dict):
        return schema
    plain = {key: _without_tuples(value) for key, value in schema.items()}
    if (items := plain.get("prefixItems")) and all(each == items[0] for each in items):
        plain["items"] = plain.pop("prefixItems")[0]
    return plain


def _schemas() -> dict[str, Any]:
    kinds = (
        TaskSpec,
        TaskState,
        TaskEvent,
        Alarm,
        AlarmEvent,
        NamedPlace,
        RobotState,
        SiteVersions,
        ZoneState,
        Committed,
        RequestFailure,
    )
    schemas = msgspec.json.schema_components(kinds, ref_template=_PREFIX + "{name}")[1]
    for name in ("TaskSpec", "StopSpec", "SurveySpec", "SearchSpec"):
        schemas[name]["additionalProperties"] = False
    del schemas["TaskSpec"]["properties"]["at_s"], schemas["SearchSpec"]["properties"]["target_m"]
    schemas["TaskSpec"]["required"] = []  # the path has the name
    return {name: _without_tuples(schema) for name, schema in schemas.items()}


def _tasks() -> dict[str, Any]:
    state, body = _json("TaskState", "The task."), {"required": True, "content": _json("TaskSpec", "")["content"]}
    known = {200: _json("TaskState", "The swarm had the same task already."), 201: _json("TaskState", "It is new.")}
    submit = f"Submit a task. Repeating that is safe until {NAMES:,} further tasks have ended."
    return {
        "put": _operation("submit_task", submit, known, 400, 403, 404, 409, 413, 503, requestBody=body),
        "get": _operation("get_task", "Read a task.", {200: state}, 404, 503),
        "delete": _operation("cancel_task", "Cancel a task.", {200: state}, 403, 404, 409, 503),
    }


def _amendment(order: str, text: str, schema: Mapping[str, Any]) -> dict[str, Any]:
    closed = {"type": "object", "additionalProperties": False, **schema}
    body = {"required": True, "content": _response("", "application/json", closed)["content"]}
    changed = {200: _json("TaskState", "The log has the change.")}
    return {"post": _operation(f"{order}_task", text, changed, 400, 403, 404, 409, 413, 503, requestBody=body)}


def _amendments(named: Mapping[str, Any]) -> dict[str, Any]:
    point = {"type": "array", "items": {"type": "number"}, "minItems": 2, "maxItems": 3}
    place = {"properties": {"place": {"type": "string"}, "at_m": point}}
    priority = {"type": "integer", "minimum": -100, "maximum": 100}
    orders: dict[str, tuple[str, dict[str, Any]]] = {
        "redirect": ("Move the last stop of an open task to `place` or `at_m`.", place),
        "prioritise": (
            "Change an open task's priority.",
            {"properties": {"priority": priority}, "required": ["priority"]},
        ),
    }
    return {f"/tasks/{{name}}/{order}": {**named, **_amendment(order, *each)} for order, each in orders.items()}


def _events() -> dict[str, Any]:
    number, after = {"type": "integer", "minimum": 0, "maximum": LAST}, "The number of the last event that you have."
    follow, alarms = {"type": "boolean", "default": True}, {"type": "boolean", "default": False}
    parameters = [
        {"name": "after", "in": "query", "schema": number, "description": f"{after} Default: the newest."},
        {"name": "Last-Event-ID", "in": "header", "schema": number, "description": f"{after} It overrides `after`."},
        {"name": "follow", "in": "query", "schema": follow, "description": "false: end after the newest event."},
        {"name": "alarms", "in": "query", "schema": alarms, "description": "true: also the alarms."},
    ]
    content = {"anyOf": [{"$ref": f"{_PREFIX}TaskEvent"}, {"$ref": f"{_PREFIX}AlarmEvent"}]}
    data = {"type": "string", "contentMediaType": "application/json", "contentSchema": content}
    event = {"type": "object", "properties": {"event": {"type": "string"}, "id": {"type": "string"}, "data": data}}
    stream = _response("Server-sent events. Each `id` is a number.", "text/event-stream", event)
    text = f"Follow the events of tasks, of which the last {EVENTS:,} are kept, and the alarms."
    return {"get": _operation("follow_events", text, {200: stream}, 400, 503, parameters=parameters)}


def _order(order: str) -> dict[str, Any]:
    committed, is_required = {200: _json("Committed", "The log has the order.")}, order == "empty"
    text = {"type": "string", "minLength": int(is_required), "maxLength": NAME}
    task = {"name": "task", "in": "query", "required": is_required, "schema": text, "description": _TASK.get(order)}
    parameters = [task] if order in _TASK else []
    return _operation(f"{order}_robot", _ORDERS[order], committed, 400, 403, 404, 409, 503, parameters=parameters)


def _tick(source: str) -> dict[str, Any]:
    number, text = {"type": "integer", "minimum": 0, "maximum": LAST}, f"From {source}. Keep it in a repetition."
    return {"name": "tick", "in": "query", "required": True, "schema": number, "description": text}


def _free_robot() -> dict[str, Any]:
    text = "Confirm that a robot that failed before `tick` has been taken off the floor. Others then drive there."
    committed = {200: _json("Committed", "The log has the order.")}
    return _operation("free_robot", text, committed, 400, 403, 404, 409, 503, parameters=[_tick("/robots")])


def _zone_order(order: str) -> dict[str, Any]:
    tick, name = _tick("/zones"), {"type": "string", "minLength": 1, "maxLength": NAME}
    robot = {"name": "robot", "in": "query", "required": True, "schema": name}
    parameters = {CLOSE: [], REOPEN: [tick], FREE: [tick, robot]}[order]
    committed = {200: _json("Committed", "The log has the order.")}
    return _operation(f"{order}_zone", _ORDERS[order], committed, 400, 403, 404, 409, 503, parameters=parameters)


def description() -> dict[str, Any]:
    text = {"type": "string", "minLength": 1, "maxLength": NAME}
    named = {"parameters": [{"name": "name", "in": "path", "required": True, "schema": text}]}
    listing = "List the open tasks, and then the last 100 that have ended."
    itself = {200: _response("This description.", "application/json", {"type": "object"})}
    counters = {200: _response("In Prometheus's text format.", "text/plain", {"type": "string"})}
    paths = {
        "/tasks": {"get": _operation("list_tasks", listing, {200: _json("TaskState", "The tasks.", True)}, 503)},
        "/tasks/{name}": named | _tasks(),
        **_amendments(named),
        "/robots": {"get": _operation("list_robots", "List the robots.", {200: _json("RobotState", "Each.", True)})},
        **{f"/robots/{{name}}/{order}": named | {"post": _order(order)} for order in ROBOT_ORDERS},
        f"/robots/{{name}}/{FREE}": named | {"post": _free_robot()},
        "/alarms": {"get": _operation("list_alarms", "List the alarms.", {200: _json("Alarm", "Each.", True)})},
        "/site": {"get": _operation("get_site", "Read the site's versions.", {200: _json("SiteVersions", "All.")})},
        "/places": {"get": _operation("list_places", "List the places.", {200: _json("NamedPlace", "Each.", True)})},
        "/zones": {"get": _operation("list_zones", "List the zones.", {200: _json("ZoneState", "Each.", True)})},
        **{f"/zones/{{name}}/{order}": named | {"post": _zone_order(order)} for order in ZONE_ORDERS},
        "/events": _events(),
        "/metrics": {"get": _operation("get_metrics", "Read the counters.", counters)},
        "/openapi.json": {"get": _operation("get_description", "Read this description.", itself)},
    }
    return {
        "openapi": "3.1.0",
        "info": {"title": "swarm_consensus gateway", "version": __version__},
        "paths": paths,
        "components": {"schemas": _schemas(), "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}},
        "security": [{"token": []}],
    }
