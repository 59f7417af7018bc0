"""A search for faults of deliveries, judged by the physical loads."""
