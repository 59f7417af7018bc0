"""Tasks: deliveries, surveys and searches that robots share out through the replicated log."""
