"""Programs may inspect the fields of the classes that behaviours receive."""

import msgspec
import pytest

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation


@pytest.mark.parametrize("kind", [Briefing, PreferredVelocity, Situation])
def test_the_annotations_resolve_at_run_time(kind):
    assert tuple(field.name for field in msgspec.structs.fields(kind)) == kind.__struct_fields__
