"""Nodes on an operator's computer."""
