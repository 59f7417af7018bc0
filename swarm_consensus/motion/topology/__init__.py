"""Topology control: which radio links a robot maintains."""
