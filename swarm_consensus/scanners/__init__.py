"""The extension for robots with scanners."""
