"""The shared map: robots exchange what their scanners have seen, by anti-entropy gossip within a byte budget."""
