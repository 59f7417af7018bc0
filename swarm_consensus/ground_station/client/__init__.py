"""A client of a running swarm, for any transport: it signs orders, and reads tasks and their events."""
