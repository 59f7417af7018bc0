"""Refusals and warnings for a law's graph, gains and assistance."""

import re

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.graphs import schedule_of


def world(radio=None, **mission):
    robots = [{"name": name, "vehicle": "rover", "position_m": [2 * i, 0]} for i, name in enumerate("abcd")]
    return {
        "file_version": 1,
        "name": "law",
        "bounds_m": [[-5, -5], [15, 5]],
        "radio": {"range_m": 10} | (radio or {}),
        "robots": robots,
        "mission": {"behaviour": "consensus"} | mission,
        "duration_s": 5,
    }


def warnings(values):
    return progress_warnings(parse_values(values), "w")


@pytest.mark.parametrize(
    ("mission", "sentence"),
    [
        ({"graph": "rign"}, "mission.graph is 'rign', must be complete or line or ring or star.*'ring'"),
        ({"graph": [["a", "b"]]}, r"mission.graph is \[\['a', 'b'\]\], must be .*edges"),
        ({"graph": {"edges": [["a", "z"]]}}, r"mission.graph.edges\[0\] has 'z', there is no such robot"),
        ({"graph": {"edges": [["a", "a"]]}}, "joins 'a' to itself"),
        ({"graph": {"edges": [["a", "b", "c"]]}}, r"edges\[0\] has 3 values, must have 2"),
        ({"graph": {"edges": [[0, 1]]}}, r"edges\[0\]\[0\] is 0, must be text"),
        ({"graph": {"edgs": []}}, "edgs is not a known key.*edges"),
        ({"graph": {}}, "has neither edges nor graphs"),
        ({"graph": {"edges": "ring", "graphs": ["ring"], "switch_s": 1}}, "has both edges and graphs"),
        ({"graph": {"edges": "ring", "switch_s": 1}}, "switch_s is 1, but there is only one graph"),
        ({"graph": {"graphs": ["ring"]}}, "switch_s is missing"),
        ({"graph": {"graphs": ["ring"], "switch_s": 1, "directed": True}}, "move it into each of the graphs"),
        ({"graph": {"graphs": ["ring"] * 33, "switch_s": 1}}, "has 33 graphs, must have at most 32"),
        ({"graph": {"graphs": ["ring"], "switch_s": 0.01}}, "must be a whole number of ticks .* use 0.05"),
        ({"graph": {"graphs": [{"edges": [["a", "z"]]}], "switch_s": 1}}, r"graphs\[0\].edges\[0\] has 'z'"),
        ({"graph": {"graphs": ["ring", {"directed": True}], "switch_s": 1}}, r"graphs\[1\] has neither edges"),
        ({"options": {"gian": 1}}, "options.gian is given, but consensus has only .*'gain'"),
        ({"options": {"gain": -1}}, "options.gain is -1, must be a number from 0 to 1000"),
        ({"options": {"barrier": "high"}}, "options.barrier is 'high', must be a number"),
        ({"informed": ["a"]}, "there is no goal to know"),
        ({"behaviour": "coverage", "assist": False}, "assist is false, but coverage needs the path planner"),
    ],
)
def test_a_wrong_key_is_refused_with_its_repair(mission, sentence):
    with pytest.raises(InputError, match=sentence):
        parse_values(world(**mission))


@pytest.mark.parametrize(
    ("values", "sentence"),
    [
        (world(graph={"edges": [["a", "b"], ["c", "d"]]}), "no spanning tree: no robot's state reaches both a and c"),
        (world(graph={"edges": [["a", "b"], ["c", "b"], ["c", "d"]], "directed": True}), "no spanning tree"),
        (world({"range_m": 5}, graph="ring"), "joins a and d, which start 6.00 m apart, beyond radio.range_m"),
        (world(graph="ring", options={"gain": 11}), "gain is 11, which is unstable with a degree of 2.*at most 5"),
        (world(options={"gain": 11}), "gain is 11, which is unstable with a degree of 3"),
        (
            world({"delay_s": 0.4}, graph="ring", options={"gain": 3}),
            "gain is 3, which is nearly unstable.*at most 0.62",
        ),
        (world(graph="ring", behaviour="flocking"), "flocking does not read it"),
    ],
)
def test_a_law_that_will_not_converge_as_written_gets_a_warning(values, sentence):
    (warning,) = warnings(values)
    assert re.search(sentence, warning), warning


@pytest.mark.parametrize(
    "values",
    [
        world(),
        world(graph={"edges": "line", "directed": True}),
        world(graph={"switch_s": 1, "graphs": [{"edges": [["a", "b"], ["c", "d"]]}, {"edges": [["b", "c"]]}]}),
        world(graph="ring", options={"gain": 5}),
        world({"delay_s": 0.4}, graph="ring", options={"gain": 0.62}),
        world(options={"gain": 0}),
    ],
)
def test_a_sound_law_and_each_suggested_gain_get_no_warning(values):
    assert warnings(values) == []


def test_a_graph_has_its_robots_in_the_order_of_the_file():
    graph = {"switch_s": 0.5, "graphs": ["star", {"edges": [["d", "b"]], "directed": True}]}
    schedule = schedule_of(parse_values(world(graph=graph)))
    assert (schedule.graphs, schedule.dwell) == (((0b1110, 1, 1, 1), (0, 0b1000, 0, 0)), 10)
