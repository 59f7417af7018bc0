"""Scheduled jobs, each executed once by the robot that the log assigns."""
