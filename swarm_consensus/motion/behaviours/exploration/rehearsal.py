"""Plays a joint plan through in steps: each robot follows its route, and waits whenever a step would split the team.

The team holds a spanning tree of links. A step that overstretches one of them is taken only if another link, which is
already there before the step, joins the two parts. Relays and changes of links therefore need no rules of their own.
A robot also waits behind one that is ahead of it in a queue, or where their ways merge.
Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.sight.wall_count import CELL_RADIUS, Band, FreeCells, LinkReach

GOOD: Final = 0  # a link that would survive one more wall, so that both robots are free to move on
TIGHT: Final = 1  # one that the shield allows, with a margin
BROKEN: Final = 2
_SPARE_LENGTH: Final = 0.7  # m by which a link is shorter than the shield allows
_SPARE_SHARE: Final = 0.15  # the same as a share of the longest link, if that is less
_SPARE_THROUGH: Final = 0.25  # m by which a band is wider than the shield's margin, if links may cross walls
_SPARE_IN_SIGHT: Final = 0.1  # and if they may not
_MERGING: Final = 0.6  # m beyond the gap, within which a robot lets one go first that goes the same way
_PARTING: Final = 0.05  # m by which two robots must part in a step for both to go on
_ENDS: Final = -0.15  # m by which a band extends beyond the robots; walls keep farther from them
_GRID: Final = 5.0  # 1/m; links whose ends round to the same points share their grade
_COLUMN_COST: Final = 20  # of a column of cells, in the units of `frontiers`
_LINK_COST: Final = 30


class LinkGrades:
    """Grades links of at most `longest`, m. One up to `beside`, m, is between adjacent robots, and always good.

    `walls` is None if they do not weaken the radio.
    """

    def __init__(self, longest: float, beside: float, walls: tuple[LinkReach, FreeCells] | None) -> None:
        self._walls = walls
        self._longest = longest - min(_SPARE_LENGTH, _SPARE_SHARE * longest)
        self._short = self._longest  # m, up to which every link is good
        self._half_width = 0.0  # m
        if walls is not None:
            reach = walls[0]
            self._short = min(self._longest, max(beside, self._longest - reach.ranges[0] + reach.unseen))
            self._half_width = reach.margin + CELL_RADIUS + (_SPARE_THROUGH if reach.unseen else _SPARE_IN_SIGHT)
        self._known: dict[tuple[int, int, int, int], int] = {}
        self.cost = 0  # of all calls so far

    def grade(self, one: complex, other: complex) -> int:
        self.cost += _LINK_COST
        length = abs(other - one)
        if length <= self._short:
            return GOOD
        if self._walls is None or length > self._longest:
            return BROKEN
        x, y, u, v = one.real, one.imag, other.real, other.imag
        key = (round(_GRID * x), round(_GRID * y), round(_GRID * u), round(_GRID * v))
        grade = self._known.get(key)
        if grade is None:
            reach, cells = self._walls
            before = reach.visited
            found = reach.along(cells, Band(x, y, u, v, self._half_width, self._half_width, _ENDS, _ENDS))
            needed = length + reach.ranges[0] - self._longest  # m of the radio's range
            shorter = max([each for each in reach.ranges if each < found], default=0.0)
            is_good = needed <= shorter or not reach.unseen  # without that range, every link would be tight
            grade = GOOD if is_good else TIGHT
            if needed > found:
                grade = BROKEN
            self._known[key] = grade
            self.cost += _COLUMN_COST * (reach.visited - before)
        return grade


class TreeLink:
    def __init__(self, one: int, other: int, grade: int) -> None:
        self.one = one
        self.other = other
        self.grade = grade


class Rehearsal:
    """A team at `places`. No link may break, and one that is broken may only become shorter.

    Robots in a queue keep a `gap`, m.

    Attributes
    ----------
    tree
        The best spanning tree at the start.
    """

    def __init__(self, grades: LinkGrades, places: list[complex], gap: float) -> None:
        self._gap = gap
        self._grades = grades
        self._places = places
        self.tree = self._best_tree(places)

    def _best_tree(self, places: list[complex]) -> list[TreeLink]:
        """Return the spanning tree of the best grades, and among those of the shortest links."""
        tree: list[TreeLink] = []
        groups = list(range(len(places)))
        for worst in (GOOD, TIGHT, BROKEN):
            for _, one, other in _pairs_apart(places, groups):
                if groups[one] != groups[other] and self._grades.grade(places[one], places[other]) <= worst:
                    tree.append(TreeLink(one, other, worst))
                    _join(groups, one, other)
        return tree

    def run(self, routes: list[list[complex]], queues: list[list[int]], steps: int) -> tuple[list[list[int]], int]:
        """Return each robot's index in its route after 0 to `steps` steps, and the sum of the last links' grades.

        Each of the `queues` lists robots from the first to the last, and each robot is in one.
        """
        tree, at, done = self.tree, self._places, [0] * len(routes)
        progress = [done]
        while len(progress) <= steps:
            wanted = [route[min(index + 1, len(route) - 1)] for route, index in zip(routes, done, strict=True)]
            under_way = [robot for robot, route in enumerate(routes) if done[robot] + 1 < len(route)]
            free = [robot for robot in self._free_to_move(queues, at, wanted) if robot in under_way]
            moved, tree, at = self._step(free, tree, at, wanted)
            if len(moved) < len(free):  # a link holds one back, so those that wait behind others come nearer
                closer, tree, at = self._step([each for each in under_way if each not in free], tree, at, wanted)
                moved += closer
            done = [index + (robot in moved) for robot, index in enumerate(done)]
            progress += [done] * (1 if moved else steps + 1 - len(progress))
        return progress, sum([link.grade for link in self._best_tree(at)])

    def _step(
        self, robots: list[int], tree: list[TreeLink], at: list[complex], wanted: list[complex]
    ) -> tuple[list[int], list[TreeLink], list[complex]]:
        """Move some robots together, or else one by one. Return those that could, and the new tree and places."""
        moved: list[int] = []
        for group in [robots, *[[robot] for robot in robots if len(robots) > 1]]:
            ahead = [wanted[robot] if robot in group else place for robot, place in enumerate(at)]
            links = self._links_after(tree, at, ahead)
            if links is not None:
                tree = links
                at = ahead
                moved += group
                if len(moved) == len(robots):
                    break
        return moved, tree, at

    def _free_to_move(self, queues: list[list[int]], at: list[complex], wanted: list[complex]) -> list[int]:
        """Return the robots whose step does not end at one before them in their queue, the last ones first."""
        free = []
        for queue in queues:
            taken: list[complex] = []
            for robot in queue:
                step = wanted[robot]
                if any(abs(step - each) < min(self._gap, abs(at[robot] - each)) for each in taken):
                    taken.append(at[robot])
                else:
                    taken.append(step)
                    free.append(robot)
        return [robot for robot in free[::-1] if not any(self._merges(at, wanted, robot, other) for other in free)]

    def _merges(self, at: list[complex], wanted: list[complex], robot: int, other: int) -> bool:
        """Return whether a robot closes in on another that goes the same way and is ahead, as before a door."""
        distance = abs(wanted[other] - wanted[robot])
        if not self._gap or distance >= min(self._gap + _MERGING, abs(at[other] - at[robot]) + _PARTING):
            return False
        own = wanted[robot] - at[robot]
        theirs = wanted[other] - at[other]
        is_ahead = ((at[other] - at[robot]) * (own + theirs).conjugate()).real > 0.0
        return is_ahead and (own * theirs.conjugate()).real > 0.0

    def _links_after(self, tree: list[TreeLink], at: list[complex], ahead: list[complex]) -> list[TreeLink] | None:
        """Return a spanning tree after a step, or None if the step splits the team."""
        grades, kept = self._grades, []
        for link in tree:
            one, other = link.one, link.other
            if ahead[one] == at[one] and ahead[other] == at[other]:
                kept.append(link)
                continue
            grade = grades.grade(ahead[one], ahead[other])
            is_shorter = abs(ahead[one] - ahead[other]) <= abs(at[one] - at[other])
            if grade < BROKEN or (link.grade == BROKEN and is_shorter):
                kept.append(link if grade == link.grade else TreeLink(one, other, grade))
        if len(kept) == len(tree):
            return kept
        groups = list(range(len(at)))
        for link in kept:
            _join(groups, link.one, link.other)
        for _, one, other in _pairs_apart(ahead, groups):
            if groups[one] != groups[other]:
                grade = grades.grade(ahead[one], ahead[other])
                if grade < BROKEN and grades.grade(at[one], at[other]) < BROKEN:
                    kept.append(TreeLink(one, other, grade))
                    _join(groups, one, other)
        return kept if len(kept) == len(tree) else None


def _pairs_apart(places: list[complex], groups: list[int]) -> list[tuple[float, int, int]]:
    """Return the distance and both robots of each pair from different groups, the nearest first."""
    pairs = [(one, other) for one in range(len(places)) for other in range(one) if groups[one] != groups[other]]
    return sorted([(abs(places[one] - places[other]), one, other) for one, other in pairs])


def _join(groups: list[int], one: int, other: int) -> None:
    old, new = groups[other], groups[one]
    for robot in range(len(groups)):
        if groups[robot] == old:
            groups[robot] = new
