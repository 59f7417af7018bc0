"""The hook of a shipped component that derives something from the site."""

from __future__ import annotations

from typing import Any


class SiteFollower:
    """A base class beside `SystemComponent`, so that the hook takes no name from a user's component."""

    def follow_site(self, settings: Any, robot: Any, is_new_map: bool) -> None:
        """Take over the site that ``robot.config`` has now.

        `settings` are the system's for that site, and `robot` is its `RobotContext`. `is_new_map`: walls, the
        geofence, parking areas or zones have changed, and the planner has new paths.
        """
        raise NotImplementedError
