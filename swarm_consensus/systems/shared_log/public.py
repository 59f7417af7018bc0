"""The interface of the replicated log: its status, and queries to a robot or a run folder."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.shared_log.component import LogComponent
    from swarm_consensus.systems.shared_log.layout import layout_of
    from swarm_consensus.systems.shared_log.live import FIRST, Call, believed, call, check, log_of, refusals, standing
    from swarm_consensus.systems.shared_log.queries import (
        RADIO_ROOM,
        ROOM,
        Known,
        LogPage,
        LogQuestion,
        QueriedSection,
        Section,
        is_page_signed_by,
        pack_question,
        read_page,
    )
    from swarm_consensus.systems.shared_log.query_client import LAST, QueryClient, Wanted
    from swarm_consensus.systems.shared_log.read_barrier import Currency
    from swarm_consensus.systems.shared_log.reading import SharedLog, entries_table, read_log, robots_table
    from swarm_consensus.systems.shared_log.schema import Agreement
    from swarm_consensus.systems.shared_log.status import LogStatus
else:
    __getattr__ = lazy_exports(__file__)
