"""Vehicle drivers (MAVLink, Crazyflie) and vehicle calibration."""
