"""The operator console: a web page with a live map of the swarm, from which operators give orders."""
