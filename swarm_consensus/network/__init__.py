"""Radio networking: frame format, authentication, replay protection, mesh routing and a simulated lossy channel."""
