"""Receiving and sending frames: authentication, the byte budget, and the comparison of world files."""
