"""One robot's work: it bids, carries out what the board awards it, reports, and rests."""
