"""The table of features and faults, in the order in which they change a draft, and the pairs that cannot meet."""

from itertools import combinations

from campaign.feature import features_of
from campaign.features import faults, fleet, missions, numbers, places, radio, roles, site, systems, zones

FLEET = features_of(fleet)
MISSIONS = features_of(missions)
FEATURES = features_of(fleet, roles, missions, systems, places, zones, numbers, site, radio, faults)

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
    ("squads", "zone_capacity"): "refused: the leases of a zone need one log",
    ("squads", "doors"): "refused: the leases of a door need one log",
    ("drones", "doors"): "refused: a drone may have to land while a door forbids every motion",
    ("drones", "scanner_separation"): "refused: a drone leaves the scan plane",
    ("apart", "scanner_separation"): "refused: such rovers need no territories",
    ("scanner_separation", "redundant_links"): "refused: such rovers keep no links",
    ("access_points", "redundant_links"): "refused: robots keep no links through access points",
    ("terrain", "people"): "refused: simulated pedestrians need level ground",
    ("terrain", "rectangles"): "only rovers are rectangles, and terrain is for drones alone",
    ("one_way_lanes", "terrain"): "only rovers obey lanes, and terrain is for drones alone",
    ("approaches", "terrain"): "only rovers have approaches, and terrain is for drones alone",
}
