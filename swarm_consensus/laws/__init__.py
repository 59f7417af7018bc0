"""The extension through which a user's motion law begins together with its peers, and exchanges values with them."""
