"""The life cycle of a robot: arming, take-off, return and landing."""
