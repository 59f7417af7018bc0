"""The extension for territories, in which a robot works out of radio range."""
