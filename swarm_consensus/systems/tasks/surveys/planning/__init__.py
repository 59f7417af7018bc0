"""The geometry of lanes, turns and pictures, and the rules for what is flown again."""
