"""The JSON schema of world files accepts what the loader accepts, and describes the fields."""

from __future__ import annotations

import functools
import json
from pathlib import Path

import pytest
import yaml
from jsonschema import ValidationError
from jsonschema.protocols import Validator
from jsonschema.validators import validator_for

from swarm_consensus.cli import main
from swarm_consensus.cli.schema import schema

ROOT = Path(__file__).parents[2]
WORLDS = sorted([*ROOT.glob("worlds/*.yaml"), *ROOT.glob("examples/*.yaml")])


@functools.cache
def validator() -> Validator:
    """Check the schema itself only once: that takes much longer than validating a world."""
    kind = validator_for(found := schema())
    kind.check_schema(found)
    return kind(found)


@pytest.mark.release
@pytest.mark.parametrize("path", WORLDS, ids=lambda path: path.stem)
def test_every_world_that_ships_is_valid_by_the_schema(path: Path) -> None:
    validator().validate(yaml.safe_load(path.read_text()))


@pytest.mark.release
def test_schema_rejects_what_the_loader_rejects_structurally() -> None:
    world = yaml.safe_load((ROOT / "worlds" / "swap.yaml").read_text())
    for wrong in ({"radius": 3}, {"duration_s": -1}, {"radio": {"range_m": "8 m"}}, {"robots": None}):
        with pytest.raises(ValidationError):
            validator().validate(world | wrong)


@pytest.mark.slow
def test_command_prints_the_schema_with_field_descriptions(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["schema"]) == 0
    told = json.loads(capsys.readouterr().out)
    assert told["$defs"]["Radio"]["properties"]["loss"]["description"].startswith("probability of packet loss")
    assert told["$defs"]["Scenario"]["properties"]["obstacles"]["type"] == "array"


@pytest.mark.slow
def test_schema_accepts_degrees_for_positions_but_not_for_offsets() -> None:
    world = yaml.safe_load((ROOT / "worlds" / "swap.yaml").read_text())
    place = {"latitude_deg": 52.0, "longitude_deg": 4.0}
    validator().validate(world | {"mission": {"goal_m": place, "goals_m": {"a": place}, "points_m": [place, [1, 2]]}})
    for wrong in ({"goal_m": place | {"height_m": 1}}, {"slots_m": [place]}):
        with pytest.raises(ValidationError):
            validator().validate(world | {"mission": wrong})
