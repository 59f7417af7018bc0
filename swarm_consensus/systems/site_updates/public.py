"""The interface of updates of the site: its content, its signed versions, their review and their progress."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.site_updates.component import SiteUpdatesComponent
    from swarm_consensus.systems.site_updates.content import LARGEST, read_site, site_of, with_site
    from swarm_consensus.systems.site_updates.exchange import PACKETS_S, upload_packets
    from swarm_consensus.systems.site_updates.progress import UpdateProgress, newest_report, progress_of
    from swarm_consensus.systems.site_updates.review import SiteReview
    from swarm_consensus.systems.site_updates.simulated import SiteAdministrator, SiteUpdate
    from swarm_consensus.systems.site_updates.status import SiteStatus
    from swarm_consensus.systems.site_updates.versions import ANYBODY
else:
    __getattr__ = lazy_exports(__file__)
