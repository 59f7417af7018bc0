"""File distribution by gossip, activated for all robots at one index of the log."""
