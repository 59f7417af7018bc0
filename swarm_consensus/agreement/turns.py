"""Former names of `lease_client`."""

from swarm_consensus.agreement.lease_client import RELEASED, lock_reply

GIVEN, told = RELEASED, lock_reply
