"""The extension for flight: take-off, return, landing, endurance, airspace and terrain."""
