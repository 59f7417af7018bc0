"""Byzantine fault tolerance: signed votes, reliable broadcast and single-value PBFT."""
