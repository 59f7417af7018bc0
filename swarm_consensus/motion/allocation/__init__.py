"""Assignment of robots to slots."""
