# The faults that tests and benchmarks plant by patching or subclassing, as changes of the source.
raft votes twice in a term:
  file: agreement/raft/node.py
  old: 'state.voted_for in (None, request.sender) and '
  new: ''
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft counts a vote as often as it arrives:
  file: agreement/raft/election.py
  old: self._answers.setdefault(voter, granted)
  new: self._answers.setdefault(voter + (voter in self._answers), granted)
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft counts a vote of an older term:
  file: agreement/raft/node.py
  old: |2-
            if isinstance(message, VoteRequest):
                state.send(
  new: |2-
            if isinstance(message, VoteReply) and message.granted and not message.pre:
                self._on_vote_reply(message)
            elif isinstance(message, VoteRequest):
                state.send(
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft votes for any log:
  file: agreement/raft/node.py
  old: return fits and state.knows(
  new: return state.knows(
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft votes without its disk:
  file: agreement/raft/node.py
  old: return fits and state.knows(request.disks, request.last_index)
  new: return fits
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft counts a vote from another disk:
  file: agreement/raft/node.py
  old: 'if reply.granted and state.log.last and reply.disk != state.members.current.disk_of(reply.sender):'
  new: 'if False:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft founds a log with a majority:
  file: agreement/raft/election.py
  old: 'if not any(self.disks.values()):'
  new: 'if True:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft forgets its vote in a crash:
  file: agreement/raft/node.py
  old: voted = stored.term != state.term or stored.voted_for != state.voted_for
  new: voted = stored.term != state.term
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft acknowledges before it stores:
  file: agreement/memory_storage.py
  old: 'if cut != "before":'
  new: 'if cut != "before" and (cut or ready.vote or ready.snapshot):'
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft cuts the log without a conflict:
  file: agreement/raft/follower.py
  old: conflict = state.log.conflict(message.previous_index, entries)
  new: conflict = first
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft appends without comparing the previous term:
  file: agreement/raft/follower.py
  old: 'elif log.term_at(previous) != message.previous_term:'
  new: 'elif log.term_at(previous) < 0:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft commits more than was compared:
  file: agreement/raft/follower.py
  old: min(message.commit, agreed)
  new: min(message.commit, log.last)
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft counts an answer of an older term:
  file: agreement/raft/node.py
  old: |2
            elif isinstance(message, Append | Chunk):
  new: |2
            elif isinstance(message, AppendReply):
                self._on_append_reply(AppendReply(state.term, message.sender, state.own, message.success, message.index, 0))
            elif isinstance(message, Append | Chunk):
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft commits an older term by counting:
  file: agreement/raft/leader.py
  old: 'if index > log.commit and log.term_at(index) == self._state.term:'
  new: 'if index > log.commit:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft counts learners:
  file: agreement/raft/leader.py
  old: reached_by_majority([self._match(voter) for voter in self._state.members.current.voters])
  new: sorted(map(self._match, {*self.followers, self._state.own}))[::-1][len(self._state.members.current.voters) // 2]
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft votes before the vote is durable:
  file: agreement/replica.py
  old: for each in ready.messages]
  new: |-
    for each in ready.messages]
                waiting = [(None if type(each).__name__ == "VoteReply" else awaited, each) for awaited, each in waiting]
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft acknowledges before the entries are durable:
  file: agreement/replica.py
  old: for each in ready.messages]
  new: |-
    for each in ready.messages]
                waiting = [(None if type(each).__name__ == "AppendReply" else awaited, each) for awaited, each in waiting]
  origin: test/support/experiments/raft_mutants.py
  guarantee: S3
raft overlaps membership changes:
  file: agreement/raft/leader.py
  old: |-
    if state.members.index > state.log.commit:
                raise
  new: |-
    if False:
                raise
  origin: test/support/experiments/raft_mutants.py
  guarantee: membership changes
raft changes members before its term has a commit:
  file: agreement/raft/leader.py
  old: |-
    if not self.is_established:
                raise
  new: |-
    if False:
                raise
  origin: test/support/experiments/raft_mutants.py
  guarantee: membership changes
raft keeps a configuration that was cut off:
  file: agreement/raft/state.py
  old: self.members.cut(first)
  new: pass
  origin: test/support/experiments/raft_mutants.py
  guarantee: membership changes
raft puts the newest configuration into a snapshot:
  file: agreement/raft/node.py
  old: self.state.members.at(log.applied)
  new: self.state.members.current
  origin: test/support/experiments/raft_mutants.py
  guarantee: membership changes
raft reads without asking anybody:
  file: agreement/raft/leader.py
  old: 'if self.has_lease():'
  new: 'if True:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft reads before its term has a commit:
  file: agreement/raft/leader.py
  old: |
    if not self.is_established:
                return
  new: |
    if not (self.is_established or self.has_lease()):
                return
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft lease outlasts the election timeout:
  file: agreement/raft/leader.py
  old: < settings.lease_ticks
  new: < 1.3 * settings.election_ticks
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft lease counts from the answer:
  file: agreement/raft/leader.py
  old: '        for read in rounds.count(answers):'
  new: |2-
            if reached_by_majority(answers) > rounds.answered:
                rounds._began[reached_by_majority(answers)] = self._state.now
            for read in rounds.count(answers):
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft lease outlives a transfer:
  file: agreement/raft/leader.py
  old: self._timeout_now_sent = self._lease_given_up = True
  new: self._timeout_now_sent = True
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft lease is forgotten in a crash:
  file: agreement/raft/election.py
  old: self._contact = 0
  new: self._contact = -1000
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft lease is broken by any candidate:
  file: agreement/raft/node.py
  old: return not request.forced and self.trusts_leader()
  new: return False
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
raft lease is broken by a candidate of the same term:
  file: agreement/raft/node.py
  old: 'if self._ignores(request):'
  new: 'if False:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: linearizable reads
sessions are left out of snapshots:
  file: agreement/sessions.py
  old: list(self._table.items())
  new: '[]'
  origin: test/support/experiments/raft_mutants.py
  guarantee: commands take effect once
a repeated command runs again:
  file: agreement/sessions.py
  old: 'if request.number > session.number:'
  new: 'if True:'
  origin: test/support/experiments/raft_mutants.py
  guarantee: commands take effect once
voters change at once:
  file: agreement/raft/membership.py
  old: 'if len(changed) > 1:'
  new: 'if False:'
  origin: test/systems/shared_log/test_fleet_log.py
  guarantee: membership changes
a returning voter campaigns:
  file: agreement/raft/state.py
  old: return self.term - self.log.last_term >= GENERATION // 2
  new: return False
  origin: test/systems/shared_log/test_fleet_log.py
  guarantee: S3
tokens continue from the recovered copy:
  file: agreement/semaphore.py
  old: self._last_token = max(self._last_token, token)
  new: pass
  origin: test/systems/shared_log/test_fleet_log.py
  guarantee: S4
any copy is recovered:
  file: systems/shared_log/recovery.py
  old: return max(ranks, key
  new: return min(ranks, key
  origin: test/systems/shared_log/test_fleet_log.py
  guarantee: S3
a link through walls has any length:
  file: safety/sight/links.py
  old: '        if lengths:'
  new: '        if False:'
  origin: test/safety/test_links_through_walls.py
  guarantee: S1
every link through walls counts as short:
  file: safety/sight/links.py
  old: return bool(places.far[robot] + places.rho_running[robot] + self.step <= self._length(robot, radio_range))
  new: return True
  origin: test/safety/test_links_through_walls.py
  guarantee: S1
a link crosses one wall at most:
  file: safety/sight/links.py
  old: 0.0)[:count]
  new: '0.0)[: min(count, 1)]'
  origin: test/safety/test_links_through_walls.py
  guarantee: S1
unmapped walls have no fallback:
  file: safety/sight/cells.py
  old: for normal, gap in rows]
  new: for normal, gap in rows if gap > 0.0]
  origin: test/safety/test_sight_cells.py
  guarantee: S1
unmapped walls have no certificate:
  file: safety/sight/cells.py
  old: for normal, gap in rows]
  new: for normal, gap in rows if gap == 0.0]
  origin: test/safety/test_sight_cells.py
  guarantee: S1
a link among unmapped walls trusts old data:
  file: safety/sight/cells.py
  old: '    cells = beside(cells, link.own, link.other, link.reach)'
  new: |2-
        link = __import__("copy").copy(link)
        link.rho = 1e-6
        cells = beside(cells, link.own, link.other, link.reach)
  origin: test/safety/test_sight_cells.py
  guarantee: S1
a link among unmapped walls ignores the tail:
  file: safety/sight/cells.py
  old: '    cells = beside(cells, link.own, link.other, link.reach)'
  new: |2-
        link = __import__("copy").copy(link)
        link.tail = link.other
        cells = beside(cells, link.own, link.other, link.reach)
  origin: test/safety/test_sight_cells.py
  guarantee: S1
wall cells are points:
  file: safety/sight/cells.py
  old: '    cells = beside(cells, link.own, link.other, link.reach)'
  new: |2-
        link = __import__("copy").copy(link)
        link.radius = 0.0
        cells = beside(cells, link.own, link.other, link.reach)
  origin: test/safety/test_sight_cells.py
  guarantee: S1
the ends of a link have more room:
  file: safety/sight/cells.py
  old: '    cells = beside(cells, link.own, link.other, link.reach)'
  new: |2-
        link = __import__("copy").copy(link)
        link.rooms = (0.5, 0.5)
        cells = beside(cells, link.own, link.other, link.reach)
  origin: test/safety/test_sight_cells.py
  guarantee: S1
a robot moves without a lease:
  file: safety/lease.py
  old: return self._is_quorum(bits_from(self.granted, tick))
  new: return True
  origin: test/safety/test_motion_lease.py
  guarantee: motion lease
a robot moves on a link without an echo:
  file: safety/lease.py
  old: return self.granted[robot] >= tick or self.is_granted(tick)
  new: return True
  origin: test/safety/test_motion_lease.py
  guarantee: motion lease
any link with a witness is released:
  file: safety/topology_control.py
  old: |2
                    and self._size(own, witness) < largest
                    and self._size(robot, witness) < largest
  new: ''
  origin: test/safety/test_topology_control.py
  guarantee: S1
advertisements of any epoch count:
  file: safety/topology_control.py
  old: self._label[robot] == self._epoch
  new: self._label[robot] >= 0
  origin: test/safety/test_topology_control.py
  guarantee: S1
a late advertisement replaces a newer one:
  file: safety/topology_control.py
  old: 'if epoch < self._label[sender]:'
  new: 'if False:'
  origin: test/safety/test_topology_control.py
  guarantee: S1
own links near walls rank higher:
  file: safety/topology_control.py
  old: (self._walled and self._walls.near(one, other))
  new: (self._walled and self._own in (first, second) and self._walls.near(one, other))
  origin: test/safety/test_topology_control.py
  guarantee: S1
separation trusts old data:
  file: safety/separation.py
  old: '    if span.gap - rho - apart >= 0.0:'
  new: |2-
        rho = 0.0
        if span.gap - rho - apart >= 0.0:
  origin: test/safety/test_segment_distances.py
  guarantee: S2
the fallback of separation ignores the other tail:
  file: safety/separation.py
  old: '    if other.trails:'
  new: '    if False:'
  origin: test/safety/test_segment_distances.py
  guarantee: S2
a link trusts old data:
  file: safety/links.py
  old: radius = max(max_length - rho, 0.0)
  new: radius, rho = max_length, 0.0
  origin: test/safety/test_segment_distances.py
  guarantee: S1
a link ignores the tails:
  file: safety/links.py
  old: 'if not (own.trails or other.trails):'
  new: 'if True:'
  origin: test/safety/test_segment_distances.py
  guarantee: S1
line of sight trusts old data:
  file: safety/sight/__init__.py
  old: self._pairs(own, others[link], uncertainty[link]
  new: self._pairs(own, others[link], 0.0 * uncertainty[link]
  origin: test/safety/test_sight.py
  guarantee: S1
line of sight ignores the tails:
  file: safety/sight/__init__.py
  old: |2-
            if tails is None:
                return Pairs
  new: |2-
            if True:
                return Pairs
  origin: test/safety/test_trailing_sight.py
  guarantee: S1
the wall margin shrinks at once:
  file: safety/wall_margin.py
  old: 'max(spent, decayed, '
  new: 'max(spent, '
  origin: test/safety/test_wall_margin.py
  guarantee: S2
a timeout frees a territory:
  file: safety/rules/territories/rule.py
  old: 'if self.holds and robot != self._own:'
  new: 'if robot != self._own and (self.holds or peers.lease.last[robot] < self._tick - self._config.lost_after):'
  origin: test/support/experiments/excursions.py
  guarantee: S14
a claim holds without a grant:
  file: safety/rules/territories/rule.py
  old: own is stored and self._is_known(tick) and
  new: own is stored and
  origin: test/support/experiments/excursions.py
  guarantee: S14
a claim ignores other claims:
  file: safety/rules/territories/rule.py
  old: found = [each.robot for each in claims if each.shape.intersects(shape)]
  new: found = []
  origin: test/support/experiments/excursions.py
  guarantee: S14
a claim ignores robots inside it:
  file: safety/rules/territories/rule.py
  old: found.append(robot)
  new: pass
  origin: test/support/experiments/excursions.py
  guarantee: S14
a robot admits itself:
  file: safety/ledger.py
  old: self.change(robot, Stage.JOINING, second)
  new: |-
    self.change(robot, Stage.JOINING, second)
                self.admit(1 << robot)
  origin: test/support/experiments/fleet_changes.py
  guarantee: S13
a tie is a quorum:
  file: safety/ledger.py
  old: is_majority(self.members & present, counted & ~present, counted)
  new: (self.members & present).bit_count() >= max((counted & ~present).bit_count(), 1)
  origin: test/support/experiments/fleet_changes.py
  guarantee: S13
joiners vote:
  file: safety/ledger.py
  old: is_majority(self.members & present, counted & ~present, counted)
  new: is_majority((self.members | self.joiners) & present, counted & ~present, counted)
  origin: test/support/experiments/fleet_changes.py
  guarantee: S13
a robot forgets that it left:
  file: robot/admission/membership.py
  old: self.ledger = load_ledger(config, disk)
  new: |-
    self.ledger = load_ledger(config, disk)
            self.ledger.change(config.index, Stage.MEMBER, 0)
  origin: test/support/experiments/fleet_changes.py
  guarantee: S13
the ledger is not stored:
  file: robot/admission/membership.py
  old: self._receipt = save_ledger(self._config, seats, self._disk)
  new: self._receipt = None
  origin: test/support/experiments/fleet_changes.py
  guarantee: S13
unheard robots are ignored:
  file: robot/admission/membership.py
  old: waits = self._unheard.hold(neighbours, tick, tick >= self._due)
  new: waits = None
  origin: test/support/experiments/fleet_changes.py
  guarantee: S13
missing joiners are ignored:
  file: safety/ledger.py
  old: counted = self.members | self.joiners | self._pending
  new: counted = self.members | self._pending
  origin: test/robot/test_membership_ledger.py
  guarantee: S13
a fleet restarts without a majority:
  file: safety/ledger.py
  old: return is_majority(votes, seated & ~votes, seated) and not
  new: return not
  origin: test/robot/test_membership_ledger.py
  guarantee: S13
a fleet restarts without a joiner:
  file: safety/ledger.py
  old: ' and not (self.joiners | self._pending) & ~present'
  new: ''
  origin: test/robot/test_membership_ledger.py
  guarantee: S13
a removal counts at once:
  file: safety/ledger.py
  old: pending=counts and not forced
  new: pending=False
  origin: test/robot/test_membership_ledger.py
  guarantee: S13
only departures are merged:
  file: safety/ledger.py
  old: 'if seat != self.seats[robot]:'
  new: 'if seat.stage is Stage.LEFT:'
  origin: test/robot/test_membership_ledger.py
  guarantee: S13
freshness counts from the last request:
  file: systems/operators/authority.py
  old: self._fresh_as_of = when
  new: self._fresh_as_of = self._last_asked
  origin: test/support/experiments/revocation.py
  guarantee: S6
roles never become stale:
  file: systems/operators/authority.py
  old: else now - self._fresh_as_of
  new: else 0
  origin: test/support/experiments/revocation.py
  guarantee: S6
roles stay fresh twice as long:
  file: systems/operators/authority.py
  old: <= age <= self._settings.fresh_ticks
  new: <= age <= 2 * self._settings.fresh_ticks
  origin: test/support/experiments/revocation.py
  guarantee: S6
roles are fresh without a read:
  file: systems/operators/authority.py
  old: 'self._fresh_as_of: int | None = None'
  new: 'self._fresh_as_of: int | None = 0'
  origin: test/support/experiments/revocation.py
  guarantee: S6
the driver ignores switches:
  file: vehicles/mavlink/interlocks.py
  old: 'if self._switch or self._status == TERMINATED:'
  new: 'if False:'
  origin: test/vehicles/test_cancelled_orders.py
  guarantee: S10
the driver retries after a refusal:
  file: vehicles/mavlink/telemetry.py
  old: self.refused = now
  new: pass
  origin: test/vehicles/test_cancelled_orders.py
  guarantee: S10
the robot keeps a cancelled order:
  file: robot/life/life_cycle.py
  old: return self._cancelled is not None and (given is None or given <= self._cancelled)
  new: return False
  origin: test/vehicles/test_cancelled_orders.py
  guarantee: S10
an order to arm lasts for two minutes:
  file: robot/life/life_cycle.py
  old: round(ARM_VALID_S * rate)
  new: round(120.0 * rate)
  origin: test/vehicles/test_cancelled_orders.py
  guarantee: S10
a drone arms at its boot:
  file: robot/life/life_cycle.py
  old: |-
    self.motors = "disarmed"
            self.hold = inputs.unfit or
  new: |-
    self.motors = "disarmed" if inputs.located else "armed"
            self.hold = inputs.unfit or
  origin: test/support/experiments/sorties.py
  guarantee: S10
a robot stays below a descending drone:
  file: flight/giving_way.py
  old: if not neighbours.has_cylinders or
  new: if True or
  origin: test/support/experiments/sorties.py
a drone that is cut off does not descend:
  file: safety/shield.py
  old: is_heard = self.is_forced_down or (
  new: is_heard = (
  origin: test/support/experiments/sorties.py
a task holder acts without a lease:
  file: systems/tasks/board/client.py
  old: return self._holder.may_use(self._tick, part.renewed)
  new: return True
  origin: test/support/experiments/task_runs.py
  guarantee: actions run once
the lease of a task never expires:
  file: systems/tasks/board/board.py
  old: self._expire(found)
  new: pass
  origin: test/support/experiments/task_runs.py
a former task holder keeps its execution:
  file: systems/tasks/worker/worker.py
  old: "            self.state = next_state(self.state, [WorkerEvent.PART_ENDED])\n            self.execution = None\n            return None"
  new: '            return next((part for _, part in self._board.held.values()), None) if self.execution else None'
  origin: test/support/experiments/task_runs.py
  guarantee: actions run once
an invalid beam counts as free:
  file: safety/scan.py
  old: ranges[ranges >= most] = math.inf
  new: ranges[~(ranges < most)] = math.inf
  origin: test/support/experiments/unmapped_obstacles.py
  guarantee: S11
an old scan stays current:
  file: safety/rules/scans/perception.py
  old: 'if self._errors[scanner] or not -1.0 < now - self._times[scanner] <= self._timeouts[scanner]:'
  new: 'if self._errors[scanner] or self._times[scanner] == -math.inf:'
  origin: test/support/experiments/unmapped_obstacles.py
scans constrain nothing:
  file: safety/rules/scans/rule.py
  old: walls.sensed = None if is_off else perception.outline
  new: walls.sensed = None
  origin: test/support/experiments/unmapped_obstacles.py
  guarantee: S11
shared views hide the shadows:
  file: safety/rules/scans/shared_views.py
  old: '[outside, cut.difference(clear), clear.boundary.difference(mine.polygon())]'
  new: '[clear.boundary.difference(mine.polygon())]'
  origin: test/support/experiments/people.py
  guarantee: S12
a barrier closes without a majority:
  file: systems/squads/barriers.py
  old: has_majority(self.counting, self.reports)
  new: bool(self.reports)
  origin: test/support/simulator/planted.py
  guarantee: squads
a dock is given away before its title ends:
  file: systems/squads/barriers.py
  old: number > title.last + TERM
  new: number > title.last
  origin: test/support/simulator/planted.py
  guarantee: S4
a title to a dock has no end:
  file: systems/squads/permits.py
  old: until = self._until(queue)
  new: until = None
  origin: test/support/simulator/planted.py
  guarantee: S4
the tokens of a new owner begin anew:
  file: systems/squads/ledger.py
  old: self._semaphores.empty(thing, title.epoch * EPOCH)
  new: self._semaphores.empty(thing, 0)
  origin: test/support/simulator/planted.py
  guarantee: S4
a global change applies where it is asked for:
  file: systems/squads/ledger.py
  old: self.wishes[change.key] = change
  new: |-
    self.changes += 1
            self._common[change.machine].apply(self.changes, change.data)
  origin: test/support/simulator/planted.py
  guarantee: squads
a dock does not compare versions:
  file: agreement/claim.py
  old: 'if request.version != held.version:'
  new: 'if False:'
  origin: test/systems/charging/test_claims.py
  guarantee: S4
a dock accepts an old release:
  file: agreement/claim.py
  old: ' and request.asked > held.renewed'
  new: ''
  origin: test/systems/charging/test_claims.py
  guarantee: S4
a dock holder ignores its clock:
  file: agreement/lease.py
  old: <= now < renewed + self._settings.hold_ticks
  new: <= now
  origin: test/systems/charging/test_claims.py
  guarantee: S4
a dock holder resumes after a crash:
  file: agreement/lease.py
  old: max(self._since, 1) <= renewed
  new: 1 <= renewed
  origin: test/systems/charging/test_claims.py
  guarantee: S4
a dock forgets its claims:
  file: systems/charging/device.py
  old: '        self.state = state'
  new: '        pass'
  origin: test/systems/charging/test_claims.py
  guarantee: S4
a decision needs only a majority:
  file: agreement/byzantine/decision.py
  old: self._quorum = byzantine_quorum(members, liars)
  new: self._quorum = min(byzantine_quorum(members, liars), members // 2 + 1)
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a primary may propose any value:
  file: agreement/byzantine/messages.py
  old: return newest is None or newest.value == value
  new: return True
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a view change omits its certificate:
  file: agreement/byzantine/decision.py
  old: |2-
            certificate = self._state.certificate
            vote = cast
  new: |2-
            certificate = None
            vote = cast
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a member commits without a prepare quorum:
  file: agreement/byzantine/decision.py
  old: self._broadcast(Prepare(vote, proposal.vote))
  new: |-
    self._broadcast(Prepare(vote, proposal.vote))
            self._commit(proposal.vote.digest)
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a member votes for every proposal:
  file: agreement/byzantine/decision.py
  old: '        if view < self.view or not self._poll.take(vote):'
  new: |2-
            if view == self.view and self._state.accepted and self._state.accepted.vote != vote and self._poll.is_sound(vote):
                self._poll._newest.pop(("propose", vote.member), None)
                self._update(accepted=None)
            if view < self.view or not self._poll.take(vote):
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a proposed value is not validated:
  file: agreement/byzantine/decision.py
  old: 'self._is_valid(proposal.value) and '
  new: ''
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
votes are not verified:
  file: agreement/byzantine/votes.py
  old: 'if not is_signed(vote, self._ring):'
  new: 'if False:'
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
the oldest certificate counts:
  file: agreement/byzantine/messages.py
  old: return max(found, key
  new: return min(found, key
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a broadcast needs only a majority:
  file: agreement/byzantine/broadcast.py
  old: self._quorum = byzantine_quorum(members, liars)
  new: self._quorum = min(byzantine_quorum(members, liars), members // 2 + 1)
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
each vote counts twice:
  file: agreement/byzantine/votes.py
  old: return sorted(found, key
  new: return sorted(found * 2, key
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a broadcast delivers on echoes:
  file: agreement/byzantine/broadcast.py
  old: 'if self.delivered is None and ready >= self._quorum:'
  new: 'if self.delivered is None and max(ready, len(self.poll.votes("echo", 0, digest))) >= self._quorum:'
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
ready votes do not spread:
  file: agreement/byzantine/broadcast.py
  old: ' or ready >= self._honest'
  new: ''
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
a broadcast echoes every value:
  file: agreement/byzantine/broadcast.py
  old: '        self.poll.take(say.vouched)'
  new: |2-
            if say.vote.kind == "send":
                self._said.pop("echo", None)
                self.poll._newest.pop(("send", say.vote.member), None)
            self.poll.take(say.vouched)
  origin: test/support/experiments/byzantine_agreement.py
  guarantee: S9
one clock sets the time of the log:
  file: agreement/clocks.py
  old: rank = 2 if self._count > 2 else 1
  new: rank = 1
  origin: test/agreement/test_clocks.py
any chunk of a bundle is accepted:
  file: network/gossip.py
  old: verdict = self._nodes.verify(chunk.index, chunk.data, chunk.path) if
  new: verdict = True if
  origin: test/systems/files/test_bundles.py
  guarantee: S7
a minority is a quorum:
  file: safety/liveness.py
  old: return is_majority(robots, self._everybody & ~robots, self.casting)
  new: return bool(robots)
  origin: test/worlds/test_partitions.py
  guarantee: partitions
the region of a lost robot rests on dropped links:
  file: safety/advertisements.py
  old: ' if self._epochs[robot] >= epoch else 0'
  new: ''
  origin: test/worlds/test_presumed_dead.py
  guarantee: S2
the region of a lost robot ignores its lease:
  file: safety/lost_robots.py
  old: lease = config.linked_travel(robot) if links & self._lease.witnesses(robot, 0) else self._lost_after
  new: lease = config.linked_travel(robot)
  origin: test/worlds/test_presumed_dead.py
  guarantee: S2
