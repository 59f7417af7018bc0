"""The control loop of one robot: neighbour table, stop conditions, life cycle and tracking controller."""
