"""Charging docks, with leases from the replicated log or from the docks themselves."""
