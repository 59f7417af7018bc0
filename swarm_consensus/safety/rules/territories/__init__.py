"""The rule that lets a robot leave radio range, within a polygon that the others keep out of."""
