"""Occupancy mapping: what the robots have seen of a site, as sparse tiles of a grid."""
