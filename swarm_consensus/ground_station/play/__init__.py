"""``swarm play``: a simulated swarm without an end, which the user commands and disturbs from the console."""
