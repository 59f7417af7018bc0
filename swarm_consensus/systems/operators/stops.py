"""Turns the newest orders about motion and arming into a robot's active orders, with or without a log."""

from __future__ import annotations

from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.messages import Descent, Obeyed
from swarm_consensus.safety.reasons import Hold, Reason

DESCENTS = {"land": Descent.HERE, "home": Descent.HOME}


def copy_stops(active_orders: ActiveOrders, motion: Obeyed | None, arming: Obeyed | None, released: int) -> None:
    """Set the descent and the disarming, and whether a newer order about arming overrides the one about motion.

    `released` is the tick of the last order that lifted a halt. The caller sets the halt itself.
    """
    active_orders.released = released
    if motion is not None and motion.action == "resume":
        active_orders.resume_at = max(active_orders.resume_at, released)
    active_orders.descent = Descent.NONE if motion is None else DESCENTS.get(motion.action, Descent.NONE)
    active_orders.disarmed = None
    if arming is not None and arming.action == "disarm":
        active_orders.disarmed = Hold(Reason.DISARMED, f"disarmed by {arming.author}", arming.author)
    is_newer = arming is not None and (motion is None or arming.index > motion.index)
    active_orders.rearmed = is_newer and active_orders.disarmed is None
    active_orders.halt_yields = is_newer and active_orders.disarmed is not None
