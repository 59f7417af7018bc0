"""Short runs of bench/campaigns/inputs.py: no data raises on a robot, and a task's data returns unchanged."""

from __future__ import annotations

from contextlib import closing

import pytest
from experiments.altered_records import WITH_FILES, altered_entries, altered_files, altered_orders
from experiments.awkward_inputs import through_gateway, through_topics
from experiments.gateway import Depot, delivery, depot


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(("seed", "count"), [(0, 12), (1, 100)])
def test_generated_json_returns_from_the_gateway_unchanged_or_is_refused(seed, count):
    outcomes = through_gateway(seed, count)
    assert {key for key in outcomes if key.startswith("data")} == {"data: 201", "data: 400"}


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(("seed", "count"), [(0, 15), (1, 300)])
def test_generated_json_on_each_text_topic_is_used_unchanged_or_refused(seed, count):
    outcomes = through_topics(seed, count)
    assert min(outcomes["data: accepted"], outcomes["data: refused"]) > 0


def test_an_order_with_a_number_beyond_64_bits_can_be_read():
    with closing(Depot(depot())) as swarm:
        client, data = swarm.connect("wms"), {"pallet": 9400111222333444555666}
        swarm.submit(client, delivery("a", data=data))
        assert swarm.result(client.find("a")).data == data


@pytest.mark.release
def test_altered_orders_are_ruled_on():
    assert set(altered_orders(0, 100)) == {"allowed", "denied"}


@pytest.mark.release
def test_altered_entries_are_applied_or_ignored():
    assert altered_entries(0, 150)["submitted"] > 0


@pytest.mark.release
@pytest.mark.parametrize("seed", range(len(WITH_FILES)))
def test_a_robot_with_an_altered_file_starts_or_says_why_not(seed):
    assert altered_files(seed, 30).total() > 0
