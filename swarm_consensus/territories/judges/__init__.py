"""The judge of robots that leave radio range by agreement."""
