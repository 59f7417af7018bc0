"""The table of features and faults, in the order in which they change a draft, and the pairs that cannot meet."""

from itertools import combinations

from campaign.feature import features_of
from campaign.features import faults, fleet, missions, numbers, radio, roles, site, systems

FLEET = features_of(fleet)
MISSIONS = features_of(missions)
FEATURES = features_of(fleet, roles, missions, systems, numbers, site, radio, faults)

INCOMPATIBLE = {
    **dict.fromkeys(combinations(MISSIONS, 2), "a world has one mission"),
    ("no_links", "redundant_links"): "they are two values of control.redundancy",
    ("permits", "claims"): "a dock's leases come either from the log or from the dock",
    ("claims", "blocking_walls"): "refused: a claim needs a direct link to the dock from everywhere",
    ("common_speed", "added_robot"): "refused: a choice needs a fixed number of robots",
    ("shared_power", "added_robot"): "refused: a choice needs a fixed number of robots",
    ("squads", "tasks"): "refused: tasks need one log",
    ("squads", "anywhere"): "refused: squads are formed from the start positions of a fixed roster",
    ("decision", "added_robot"): "refused: the quorum of a decision is a share of a fixed set of voters",
}
