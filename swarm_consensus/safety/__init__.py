"""The audited core: the shield, and everything that its guarantees rest on. It imports nothing that proposes motion.

The safety filter is a quadratic program (QP) over discrete-time control barrier function (CBF) constraints. Each keeps
a safe set forward invariant, and zero velocity satisfies all of them. Read `shield` and `rule` first, then `separation`
(collision avoidance), `links` (connectivity), `constraints` (the QP) and `lease` (why a lost robot stands).
"""
