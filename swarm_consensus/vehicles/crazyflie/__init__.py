"""Driver for a Crazyflie behind Crazyswarm2."""
