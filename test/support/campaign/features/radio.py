"""Properties of the radio that last for the whole run, and the control settings that concern it."""

from campaign.draft import interval
from campaign.feature import feature


@feature(lambda case: case.scenario.radio.loss)
def packet_loss(draft, rng):
    draft.set("radio", loss=rng.choice([0.05, 0.1, 0.3, 0.5]))


@feature(lambda case: case.scenario.radio.delay_s)
def latency(draft, rng):
    draft.set("radio", delay_s=rng.choice([0.05, 0.15]), jitter_s=rng.choice([0, 0.1]), duplicate=0.05, reorder=0.05)


@feature(lambda case: case.scenario.radio.rate_mbit_s)
def airtime(draft, rng):
    draft.set("radio", rate_mbit_s=rng.choice([1, 2, 6]))


@feature(lambda case: case.scenario.radio.range_m < 2 * case.scenario.bounds_m[1][0])
def short_range(draft, rng):
    """The range is less than the site's length, but a dock that grants claims must reach every corner."""
    least = 1.6 if "claims" in draft.features else 0.9
    draft.set("radio", range_m=round(rng.uniform(least, least + 0.39) * draft.site.half_x, 1))


@feature(lambda case: case.scenario.radio.walls == "block", needs="obstacles")
def blocking_walls(draft, rng):
    draft.set("radio", walls="block", **rng.choice([{}, {}, {"wall_loss_db": 7}]))


@feature(lambda case: case.scenario.radio.access_points_m)
def access_points(draft, rng):
    """Even with a short range, they cover the floor where no wall is in the way.

    A computer that is wired to them may be the log's only voter, and may lose its power for a while.
    """
    draft.set("radio", access_points_m=[[round(side * 0.5 * draft.site.half_x, 2), 0.0] for side in (-1, 1)])
    is_refused = draft.drones or draft.features & {"apart", "added_robot", "squads"}
    if "log" in draft.features and not is_refused and rng.random() < 0.5:
        draft.set("agreement", computers=["office"])
        if "crashes" in draft.features:
            begin, end = interval(rng)
            draft.append("faults", robot="office", crash_s=begin, restart_s=end)


@feature(lambda case: case.scenario.control.redundancy == 0)
def no_links(draft, rng):
    draft.set("control", redundancy=0)


@feature(lambda case: case.scenario.control.redundancy == 2, robots=3)
def redundant_links(draft, rng):
    draft.set("control", redundancy=2)


@feature(lambda case: case.scenario.control.lost_after_s < 5)
def short_timeouts(draft, rng):
    draft.set("control", lost_after_s=rng.choice([2.5, 3, 4]), max_age_s=rng.choice([0.6, 1.0]), absent_after_s=3)
    draft.set("control", land_after_s=rng.choice([8, 60]), gain_1_s=rng.choice([1.5, 3, 8]))
