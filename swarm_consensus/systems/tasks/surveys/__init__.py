"""Surveys and searches: areas whose lanes several robots share."""
