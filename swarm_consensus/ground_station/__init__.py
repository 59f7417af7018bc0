"""The operator's tools: the console, fleet folders, preflight checks and interactive simulation."""
