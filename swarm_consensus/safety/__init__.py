"""The safety filter: discrete-time control barrier function (CBF) constraints, enforced by a quadratic program (QP).

Each constraint keeps a safe set forward invariant, and zero velocity satisfies all of them. Read `separation`
(collision avoidance) and `links` (connectivity) first, then `constraints` (the QP).
"""
