"""The interface of systems, and the guard around those of users."""
