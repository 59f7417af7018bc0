"""The majority rule, on which it rests that at most one side of a partition moves."""


def is_majority(votes: int, against: int, voters: int) -> bool:
    """Return whether the robots `votes` outnumber those `against`. The first of the `voters` breaks a tie.

    All three are bitmaps of robot indices.
    """
    return 2 * votes.bit_count() + bool(votes & voters & -voters) > 2 * against.bit_count()
