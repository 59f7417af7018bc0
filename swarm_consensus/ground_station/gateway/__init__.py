"""The order gateway: an HTTP service in front of a client of the swarm."""
