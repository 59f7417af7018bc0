"""Updates of the site while the fleet works. See docs/specification/site-updates.md."""
