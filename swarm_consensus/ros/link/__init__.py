"""The network link that carries frames between computers: a DDS topic, or UDP datagrams."""
