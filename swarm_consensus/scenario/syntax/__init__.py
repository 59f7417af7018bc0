"""The syntax of world files and maps: YAML, keys and types, and positions in degrees."""
