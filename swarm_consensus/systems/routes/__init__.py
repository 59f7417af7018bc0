"""Routes: waypoints that a robot visits in order."""
