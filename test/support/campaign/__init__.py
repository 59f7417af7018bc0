"""The mixed campaign: random worlds that combine features and faults, judged by ground truth.

A seed selects features (`selection`) from the table (`features`), which write a world (`draft`, `cases`). `runs`
simulates it until its outcome is settled, `judge` evaluates it, and `shrinking` reduces a failure to a small world.
"""
