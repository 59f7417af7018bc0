"""Small modules that belong to no layer: arrays, geodesy, file and wire formats, and the loading of users' code."""
