"""Path planning, the map and the geofence of one robot, which behaviours and systems share."""
