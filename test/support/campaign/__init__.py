"""Random worlds with faults, judged by ground truth.

In the pairwise campaign, a seed selects features (`selection`) from the table (`features`), which write a world
(`draft`, `cases`). Each other folder is a search, with worlds of its own and a `Script` that aims its faults. `runs`
simulates any of these cases until its outcome is settled, `judge` evaluates it, and `shrinking` reduces a failure to a
small world.
"""
