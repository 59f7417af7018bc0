"""Checks of the time for which robots may work out of radio range."""
