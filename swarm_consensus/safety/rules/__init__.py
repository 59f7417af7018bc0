"""The rules of the shield that only some robots have."""
