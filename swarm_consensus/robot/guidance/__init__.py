"""What a robot proposes to the shield. Nothing here can break a guarantee."""
