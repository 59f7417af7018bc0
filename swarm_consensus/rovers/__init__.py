"""The extension for rovers on a site: trips, docking, passages, dead spots, Nav2 and updates of the site."""
