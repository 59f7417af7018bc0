"""Finding, loading and adapting world files."""
