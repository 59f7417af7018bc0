"""Small modules that belong to no layer: arrays, geodesy, formats, pausable work, and the loading of users' code."""
