"""Nodes that drive vehicles."""
