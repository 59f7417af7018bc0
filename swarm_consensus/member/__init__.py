"""Distributed locks, a replicated log and jobs for your own robots: see `swarm_consensus.member.member`."""
