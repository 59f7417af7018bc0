"""The parts of a configuration that only some worlds have. The core passes them on, and `rules` reads them."""
