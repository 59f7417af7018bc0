"""What a station concludes about its update from the robots' statuses."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Literal, NamedTuple

from swarm_consensus.network.manifest import Manifest
from swarm_consensus.robot.messages import Status
from swarm_consensus.systems.site_updates.status import SiteStatus
from swarm_consensus.systems.site_updates.versions import update_id


class UpdateProgress(NamedTuple):
    state: Literal["sending", "fetch", "joint", "in_force", "refused"] = "sending"
    waiting: tuple[str, ...] = ()  # the robots that have not completed the stage
    why: str = ""  # it was refused


def newest_report(statuses: Iterable[Status | None]) -> SiteStatus:
    """Return the report of the robot whose log is furthest ahead; an empty one before the first update."""
    reports = [report for status in statuses if status and (report := status.report_of(SiteStatus))]
    return max(reports, key=lambda e: (e.newest, not e.coming, e.stage, -len(e.waiting)), default=SiteStatus())


def progress_of(manifest: Manifest, statuses: Mapping[str, Status | None]) -> UpdateProgress:
    """A refusal counts once no robot that reports is still taking the update."""
    own, newest = update_id(manifest), newest_report(statuses.values())
    if newest.in_force == own:
        return UpdateProgress("in_force")
    if newest.coming == own:
        return UpdateProgress("joint" if newest.stage == "joint" else "fetch", newest.waiting)
    if newest.newest >= manifest.number:
        return UpdateProgress("refused", why=f"another update has become version {newest.newest}")
    reports = [status.report_of(SiteStatus) or SiteStatus() for status in statuses.values() if status]
    heard = [each for each in reports if each.digest and each.newest == newest.newest]
    if heard and all(each.refused.startswith(f"{own} ") for each in heard):
        return UpdateProgress("refused", why=heard[0].refused.partition(" ")[2])
    return UpdateProgress()
