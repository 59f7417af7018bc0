"""Vehicle calibration: a short automatic flight or drive that measures the vehicle data for the world file."""
