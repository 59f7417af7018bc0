"""Features that take robots out of the mission's work."""

from campaign.feature import feature


@feature(lambda case: case.scenario.mission.base, robots=3)
def base(draft, rng):
    draft.set("mission", base=draft.workers.pop(0))


@feature(lambda case: case.scenario.mission.relays, needs="base", robots=3)
def relays(draft, rng):
    draft.set("mission", relays=[draft.workers.pop(0)])
