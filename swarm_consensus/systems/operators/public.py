"""The interface of operators' orders: signing, roles, rulings and the journal."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.operators.audit_log import BadSignature
    from swarm_consensus.systems.operators.commands import ABOUT, RESTRAINTS
    from swarm_consensus.systems.operators.device import GroundStations, SimulatedStation
    from swarm_consensus.systems.operators.feasibility import free_objection, release_objection, unknown_zone
    from swarm_consensus.systems.operators.in_force import RELEASING, applying, follows_others, in_force
    from swarm_consensus.systems.operators.journal import check, flaw, journal_table, notes, rulings, rulings_table
    from swarm_consensus.systems.operators.order_syntax import Goto, OnlyTask, ZoneArgs, dated, order
    from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
    from swarm_consensus.systems.operators.polygons import inside
    from swarm_consensus.systems.operators.roles import (
        ACTIONS,
        ALL,
        ALWAYS,
        CLOSE,
        DELEGATED,
        FREE,
        ONCE,
        RELEASE,
        REOPEN,
        ROBOT_ORDERS,
        ROLES,
        ZONE_ORDERS,
        Body,
        Order,
        Ruling,
        addressed,
        concerns,
        includes,
        sign,
    )
    from swarm_consensus.systems.operators.schema import CommandSpec, Operator
    from swarm_consensus.systems.operators.station import OperatorStation, Seal, desk, listener, said
    from swarm_consensus.systems.operators.system import SYSTEM
else:
    __getattr__ = lazy_exports(__file__)
