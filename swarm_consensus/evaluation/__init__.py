"""Evaluates a run against the ground truth, and writes its verdict, report and recording."""
