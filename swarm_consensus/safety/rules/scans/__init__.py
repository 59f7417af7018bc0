"""Range sensing: from scans to the space that is known to be free, and to constraints of the safety filter."""
