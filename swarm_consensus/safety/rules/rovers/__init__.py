"""The rules for rovers on a site: the body, approach corridors, zones, and teammates that the radio does not reach."""
