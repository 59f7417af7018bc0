"""Import existing maps (Nav2 maps, GeoJSON, QGroundControl plans) as world files."""
