"""The swarm's replicated log (Raft): the replica on each robot, replacement of failed voters, and queries."""
