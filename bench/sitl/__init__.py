"""What ``flights.py`` needs to fly the real autopilot programs in their own simulators."""
