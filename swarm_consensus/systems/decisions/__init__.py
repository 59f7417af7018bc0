"""Byzantine fault-tolerant decisions (PBFT)."""
