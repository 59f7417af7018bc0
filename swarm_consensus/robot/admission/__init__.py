"""How a robot enters and leaves the swarm: by roll call, or by the ledger of a changing fleet."""
