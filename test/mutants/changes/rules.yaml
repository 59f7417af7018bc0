# Faults that each remove one rule on which a stated guarantee rests.
the shield ignores a stop:
  file: safety/shield.py
  old: return request if stop is None or stop.regains else None
  new: return request
  origin: docs/specification/guarantees.md
  guarantee: shield
the shield ignores an announced stop:
  file: safety/shield.py
  old: ' or self.stays or'
  new: ' or'
  origin: docs/specification/guarantees.md
  guarantee: shield
the shield ignores stale neighbours:
  file: safety/contact.py
  old: stale = peers.links.stale(peers.places, tick)
  new: stale = None
  origin: docs/specification/guarantees.md
  guarantee: shield
a robot moves before it is admitted:
  file: safety/shield.py
  old: if not self.admitted or not is_heard
  new: if not is_heard
  origin: docs/specification/guarantees.md
  guarantee: S2
unacknowledged travel is not limited:
  file: safety/shield.py
  old: ', self.travel_limit())'
  new: ', math.inf)'
  origin: docs/specification/guarantees.md
  guarantee: S2
a drone without a radio travels any distance:
  file: safety/blind_landing.py
  old: share = min(share, self.spare / (across * self._ahead))
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S10
a drone leaves its column unheard:
  file: safety/shield.py
  old: ' and self.pinned is None)'
  new: )
  origin: docs/specification/guarantees.md
  guarantee: S10
both robots of a pair win the tie:
  file: safety/rules/flight/grounded.py
  old: (is_down, self._is_other_grounded) if other else (self._is_other_grounded, is_down)
  new: bool(other), False
  origin: docs/specification/guarantees.md
  guarantee: partitions
links constrain nothing:
  file: safety/neighbour_rule.py
  old: if peers.links.holds[robot] and
  new: if False and
  origin: docs/specification/guarantees.md
  guarantee: S1
walls constrain nothing:
  file: safety/wall_rule.py
  old: self.space.keep_clear(into, self._own, self.clearance, self._horizon, self._gain)
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S2
the altitude band has no ceiling:
  file: safety/area_rules.py
  old: 'if above < self._lookahead.horizon:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S2
a position error is ignored:
  file: safety/margins.py
  old: horizontal, vertical = config.roster[robot].localisation
  new: horizontal, vertical = 0.0, 0.0
  origin: docs/specification/guarantees.md
  guarantee: position errors
uncertainty does not grow with age:
  file: safety/known_places.py
  old: 1 + max(tick - ticks[robot], 0)
  new: '1'
  origin: docs/specification/guarantees.md
  guarantee: S2
uncertainty omits the command timeout:
  file: safety/known_places.py
  old: min(age + silent, travel_ticks[robot])
  new: min(age, travel_ticks[robot])
  origin: docs/specification/guarantees.md
  guarantee: S2
a robot starts without a confirmed view:
  file: robot/admission/roll_call.py
  old: return not self._lacking & ~dead and is_majority(self._shared, everybody & ~self._shared, everybody)
  new: return True
  origin: docs/specification/guarantees.md
  guarantee: S2
a silent robot counts as stationary at once:
  file: safety/lease.py
  old: return self._is_quorum(self.witnesses(robot, tick - self._length + 2))
  new: return True
  origin: docs/specification/guarantees.md
  guarantee: motion lease
a robot does not wait after its lease has lapsed:
  file: safety/liveness.py
  old: |
    self._still_until = tick + self._lost_after
  new: |
    self._still_until = tick + 1
  origin: docs/specification/guarantees.md
  guarantee: motion lease
a different world file is accepted:
  file: robot/radio/world_check.py
  old: |-
    if report is not None and report.digest != self._digest:
                if not report
  new: |-
    if False:
                if not report
  origin: docs/specification/guarantees.md
  guarantee: world files
thin obstacles between beams are ignored:
  file: safety/rules/scans/view.py
  old: min(nearest, width / slit)
  new: nearest
  origin: docs/specification/guarantees.md
  guarantee: S11
people do not walk:
  file: safety/rules/scans/people.py
  old: 'self._walk: float = people.walking_speed'
  new: 'self._walk: float = 0.0'
  origin: docs/specification/guarantees.md
  guarantee: S12
the view of a teammate is not shrunk:
  file: safety/rules/scans/shared_views.py
  old: buffer(-self._margin(mine, each),
  new: buffer(0.0,
  origin: docs/specification/guarantees.md
  guarantee: S12
a border constrains nothing:
  file: safety/rules/territories/rule.py
  old: border.keep(into, peers.here, segment, clearance, horizon, gain)
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S14
a territory grows by narrowing:
  file: safety/rules/territories/rule.py
  old: ' and own.shape.covers(entry.shape)'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S14
a holder moves before its release is known:
  file: safety/rules/territories/rule.py
  old: 'if peers.is_confined and not (self.holds and self._own in self.borders):'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S14
frames with unknown territories are used:
  file: safety/rules/territories/table.py
  old: return not digest or digest in self._past
  new: return True
  origin: docs/specification/guarantees.md
  guarantee: S14
a return place constrains nothing:
  file: safety/rules/territories/rule.py
  old: 'for entry in () if self.holds else self.keeps:'
  new: 'for entry in ():'
  origin: docs/specification/guarantees.md
  guarantee: reconnection
a dock has one permit too many:
  file: agreement/semaphore.py
  old: Place(permits[name])
  new: Place(permits[name] + 1)
  origin: docs/specification/guarantees.md
  guarantee: S4
a stale fencing token is admitted:
  file: agreement/lease.py
  old: 'if token < max(self.highest, 1):'
  new: 'if token < 1:'
  origin: docs/specification/guarantees.md
  guarantee: S4
a lease ignores clock drift:
  file: agreement/lease.py
  old: ' * (1 - self.clock_drift) / (1 + self.clock_drift)'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: S4
a job takes effect twice:
  file: agreement/trigger.py
  old: 'if attempt.number <= self.done.get(job, 0):'
  new: 'if attempt.number < self.done.get(job, 0):'
  origin: docs/specification/guarantees.md
  guarantee: S5
a forged frame is accepted:
  file: network/seal.py
  old: 'if not self._check(known, data[:cut], data[cut:]):'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S7
a frame can be replayed:
  file: network/replay.py
  old: return mark > self._last
  new: return mark >= self._last
  origin: docs/specification/guarantees.md
  guarantee: S7
a forged manifest is accepted:
  file: network/manifest.py
  old: 'if not key.verify(PURPOSE, _signed(manifest), manifest.signature):'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S7
a forged journal head is accepted:
  file: systems/operators/audit_log.py
  old: 'elif not key.verify(PURPOSE, _covered(swarm, signed.head, signed.names), signed.signature):'
  new: 'elif False:'
  origin: docs/specification/guarantees.md
  guarantee: S7
one liar too few is trimmed:
  file: consensus/resilient.py
  old: _limits(ranked.shape[-2], liars)
  new: _limits(ranked.shape[-2], max(liars - 1, 0))
  origin: docs/specification/guarantees.md
  guarantee: S8
an order from before the landing arms a drone:
  file: robot/life/life_cycle.py
  old: |-
    self._spent = tick
                self._flown = True
  new: self._flown = True
  origin: docs/specification/guarantees.md
  guarantee: S10
lent power is still used:
  file: optimization/loans.py
  old: left = self._held(times) - self._lent.at(times - GUARD).sum(axis=1)
  new: left = self._held(times)
  origin: docs/specification/guarantees.md
  guarantee: charger's limit
robots that meet head on do not step aside:
  file: motion/deadlock/right_hand_rule.py
  old: 'if blocked and aside:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: L1
a command passes without a check of its arc:
  file: robot/tracking/pass_through.py
  old: 'if allowed.rows:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: commands that pass through
entries of another log are accepted:
  file: agreement/raft/named_node.py
  old: 'if theirs not in (state.identity, self._aliases.get(message.sender)):'
  new: 'if False:'
  origin: docs/specification/agreement.md
  guarantee: logs never mix
checksums ignore the data:
  file: agreement/storage.py
  old: return blake2b(b"".join(parts), digest_size=16).digest()
  new: return bytes(16)
  origin: docs/specification/agreement.md
  guarantee: damaged files
elections never time out apart:
  file: agreement/raft/election.py
  old: int(self._rng.integers(least, 2 * least))
  new: least
  origin: docs/specification/agreement.md
  guarantee: a leader emerges
a loaded task is given to another robot:
  file: systems/tasks/interface/kind.py
  old: return part.is_loaded or part.due > 0
  new: return part.due > 0
  origin: docs/specification/tasks.md
  guarantee: no load is taken twice
a load is taken before the log knows:
  file: systems/tasks/deliveries/execution.py
  old: return part.is_loaded and (is_known
  new: return (is_known
  origin: docs/specification/tasks.md
  guarantee: no load is taken twice
a blocked robot gives its load back:
  file: systems/tasks/worker/reports.py
  old: return "stranded" if is_loaded else "blocked"
  new: return "blocked"
  origin: docs/specification/tasks.md
  guarantee: no load is taken twice
a task update needs no token:
  file: systems/tasks/board/board.py
  old: 'update.token == part.token and '
  new: ''
  origin: docs/specification/tasks.md
  guarantee: actions run once
the work of a round can be taken:
  file: systems/tasks/board/board.py
  old: 'part is None or part.due:'
  new: 'part is None:'
  origin: docs/specification/tasks.md
  guarantee: rounds keep their work
a restarted robot has no doubt:
  file: safety/lease.py
  old: self._doubts[own] |= 1 << robot
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: motion lease
a report with doubt locates a robot:
  file: safety/lease.py
  old: ' and not (is_sure and doubts >> robot & 1)'
  new: ''
  origin: docs/specification/guarantees.md
  guarantee: motion lease
a report counts from the start of its author:
  file: safety/lease.py
  old: 'silent > 0 and tick >= self._boot + self._length + 2:'
  new: 'silent > 0:'
  origin: docs/specification/guarantees.md
  guarantee: motion lease
a report counts from the start of its reader:
  file: safety/lease.py
  old: max(last, self._boot) + self._length
  new: last + self._length
  origin: docs/specification/guarantees.md
  guarantee: motion lease
a robot grants one that its disk calls silent:
  file: robot/admission/silence_store.py
  old: ' and is_durable(self._receipt):'
  new: ':'
  origin: docs/specification/guarantees.md
  guarantee: motion lease
an old state outlasts a shutdown:
  file: safety/peer_table.py
  old: 'if 0 <= self.newest(robot) < stopped - self._config.rate:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S13
one grant counts as that of a quorum:
  file: safety/travel.py
  old: 'if lease.is_granted(middle):'
  new: 'if sorted(lease.granted)[-2] >= middle:'
  origin: docs/specification/guarantees.md
  guarantee: S2
a distance to an outdated state allows travel:
  file: safety/travel.py
  old: 'gap = gaps.get((granted, robot, places.ticks[robot]), gap)'
  new: 'gap = max(gaps.values())'
  origin: docs/specification/guarantees.md
  guarantee: S2
a distance from before a placement allows travel:
  file: safety/travel.py
  old: 'for gaps in self._gaps:'
  new: 'for gaps in ():'
  origin: docs/specification/guarantees.md
  guarantee: S2
a placement is not checked:
  file: safety/shield.py
  old: |-
    self.base_case.note_placement()
            self._odometer
  new: self._odometer
  origin: docs/specification/guarantees.md
  guarantee: S2
a fast robot uses its whole lease:
  file: safety/shield.py
  old: if odometer.is_fast else math.inf
  new: if False else math.inf
  origin: docs/specification/guarantees.md
  guarantee: S2
a placement ignores position errors:
  file: safety/peer_table.py
  old: 'if not (self.is_uncertain[robot] or self.places.lands[robot]):'
  new: 'if not self.places.lands[robot]:'
  origin: docs/specification/guarantees.md
  guarantee: position errors
a running robot ignores a placement beside it:
  file: safety/base_case.py
  old: self._is_due or self._is_crowded()
  new: self._is_due
  origin: docs/specification/guarantees.md
  guarantee: S2
a newcomer shrinks the region of a lost robot:
  file: safety/peer_table.py
  old: ' and self.knows_place(robot):'
  new: ':'
  origin: docs/specification/guarantees.md
  guarantee: S2
a drone keeps no column:
  file: safety/peer_table.py
  old: 'if not self.places.lands[robot] or self._config.stacked:'
  new: 'if True:'
  origin: docs/specification/guarantees.md
  guarantee: S10
a drone limits its travel by the distance in space:
  file: safety/known_places.py
  old: 'if self.lands[robot]:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S2
parking areas stay open for a robot with a state:
  file: robot/admission/membership.py
  old: '{*parked, *hidden}'
  new: parked
  origin: docs/specification/guarantees.md
  guarantee: S13
the gate passes a late command:
  file: safety/gate.py
  old: if now != self._tick or
  new: if self._tick is None or
  origin: docs/specification/guarantees.md
  guarantee: shield
the gate passes any speed:
  file: safety/gate.py
  old: return 1.0 if excess <= 1.0 + ROUNDING_SHARE else 1.0 / excess
  new: return 1.0
  origin: docs/specification/guarantees.md
  guarantee: shield
a restart presumes the near zone free:
  file: scanners/near_zone_store.py
  old: perception.presume_zones(is_free=False)
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S11
a robot goes on before its mark is durable:
  file: scanners/near_zone_store.py
  old: perception.stop(_STORING)
  new: pass
  origin: docs/specification/guarantees.md
  guarantee: S11
any resume confirms the near zone:
  file: scanners/near_zone_store.py
  old: tick if is_advised else None
  new: tick
  origin: docs/specification/guarantees.md
  guarantee: S11
a remembered scan has no margin across its beams:
  file: safety/rules/scans/perception.py
  old: 'if wide is scan:'
  new: 'if False:'
  origin: docs/specification/guarantees.md
  guarantee: S11
a placement ignores borders:
  file: safety/rules/territories/rule.py
  old: if is_binding and not border
  new: if False and not border
  origin: docs/specification/guarantees.md
  guarantee: S14
a rover may land blind:
  file: safety/shield.py
  old: is_forced and self.config.vehicle.dims == 3
  new: is_forced
  origin: docs/specification/guarantees.md
  guarantee: motion lease
the upper drone does not wait for the lower:
  file: flight/landing.py
  old: height / _SLOWEST if is_second else 0.0
  new: '0.0'
  origin: docs/specification/guarantees.md
a robot without a link stays where it is:
  file: robot/peers/neighbours.py
  old: unlinked or self._out_of_reach()
  new: unlinked
  origin: docs/specification/guarantees.md
a system gets the live parts:
  file: robot/plugins/guarded_component.py
  old: context_for_user(robot))
  new: robot)
  origin: docs/specification/guarantees.md
  guarantee: shield
every world has stacked flight:
  file: flight/checks/stacking.py
  old: return bool(scenario.control.stacked_flight)
  new: return True
  origin: docs/specification/guarantees.md
  guarantee: S10
a newcomer gets no advertisement of a lost robot:
  file: robot/peers/link_state.py
  old: ' or robot in self._lost'
  new: ''
  origin: docs/specification/guarantees.md
a loaded robot bids for another load:
  file: systems/tasks/deliveries/pricing.py
  old: 'if self._worker.deck.state.load and not self._suits_load(task, part.start):'
  new: 'if False:'
  origin: docs/specification/stations.md
  guarantee: loads stay with the robot
an old order empties a later load:
  file: systems/tasks/model/deck.py
  old: orders.service.emptied.covers(state.load, state.loaded_at)
  new: orders.service.emptied.covers(state.load, -1)
  origin: docs/specification/stations.md
  guarantee: loads stay with the robot
a new disk forgets the load:
  file: systems/tasks/worker/worker.py
  old: self._deck.adopt(self._logged_load(held))
  new: self._deck.adopt("")
  origin: docs/specification/stations.md
  guarantee: loads stay with the robot
a robot drives off during an action:
  file: robot/stops.py
  old: |2
        StopRow.ACTING: _acting,
  new: ''
  origin: docs/specification/stations.md
  guarantee: actions run at rest
an action begins on the way:
  file: systems/tasks/deliveries/execution.py
  old: 'elif trip.outcome is TripOutcome.ARRIVED:'
  new: 'elif True:'
  origin: docs/specification/stations.md
  guarantee: actions run at rest
a robot delivers a load that was taken off:
  file: systems/tasks/deliveries/execution.py
  old: 'self.task.carries(self.progress) and not deck.state.load:'
  new: 'False:'
  origin: docs/specification/stations.md
  guarantee: loads stay with the robot
an interrupted action counts as not begun:
  file: systems/tasks/model/deck.py
  old: 'result.error and action.key == self._interrupted:'
  new: 'False:'
  origin: docs/specification/stations.md
  guarantee: actions run at rest
a robot that keeps failing stays in service:
  file: systems/tasks/model/deck.py
  old: 'if self.state.strikes >= STRIKES:'
  new: 'if False:'
  origin: docs/specification/stations.md
a corridor has no sides and no end:
  file: safety/rules/rovers/corridor.py
  old: 'if corridor is None:'
  new: 'if True:'
  origin: docs/specification/guarantees.md
  guarantee: S2
a corridor has no speed limit:
  file: safety/rules/rovers/corridor.py
  old: |-
    if self.active is not None:
                caps
  new: |-
    if False:
                caps
  origin: docs/specification/guarantees.md
  guarantee: S2
a delayed submission is not checked again:
  file: systems/tasks/board/board.py
  old: 'self.ended - checked > KEPT:'
  new: 'False:'
  origin: docs/specification/gateway.md
  guarantee: orders run once
a robot with holes vouches for names:
  file: systems/tasks/board/history.py
  old: known = self.endings.first_hole
  new: known = self.endings.end
  origin: docs/specification/gateway.md
  guarantee: orders run once
a proposer ignores old names:
  file: systems/tasks/board/signed.py
  old: history.objection(task.name)
  new: '""'
  origin: docs/specification/gateway.md
  guarantee: orders run once
other content counts as a repetition:
  file: ground_station/client/swarm_client.py
  old: found.content != content_of(task)
  new: 'False'
  origin: docs/specification/gateway.md
  guarantee: orders run once
the gateway takes any token:
  file: ground_station/gateway/server.py
  old: hmac.compare_digest(token.encode(errors="replace"), self._token)
  new: 'True'
  origin: docs/specification/gateway.md
  guarantee: the gateway's token
a repeated order empties another load:
  file: systems/tasks/model/deck.py
  old: orders.service.emptied.covers(state.load, state.loaded_at)
  new: orders.service.emptied.tick > state.loaded_at
  origin: docs/specification/gateway.md
  guarantee: loads stay with the robot
a repeated order overrides another action:
  file: systems/tasks/model/deck.py
  old: orders.service.reinstated.covers(action.task, overdue_at)
  new: orders.service.reinstated.tick > overdue_at
  origin: docs/specification/gateway.md
  guarantee: loads stay with the robot
the log takes a part of a batch:
  file: systems/tasks/board/signed.py
  old: self._board.objection(task, tasks[:count])
  new: '""'
  origin: docs/specification/gateway.md
  guarantee: orders run once
a drone below the floor flies on:
  file: safety/rules/flight/terrain.py
  old: 'if is_low or is_high:'
  new: 'if is_high:'
  origin: docs/specification/guarantees.md
  guarantee: S15
the floor ignores the altitude of the tail:
  file: safety/rules/flight/terrain.py
  old: min(own.z, own.w) < floor
  new: own.z < floor
  origin: docs/specification/guarantees.md
  guarantee: S15
a drone above the ceiling flies on:
  file: safety/rules/flight/terrain.py
  old: 'if is_low or is_high:'
  new: 'if is_low:'
  origin: docs/specification/guarantees.md
  guarantee: S15
the ceiling ignores the altitude of the tail:
  file: safety/rules/flight/terrain.py
  old: max(own.z, own.w) > ceiling
  new: own.z > ceiling
  origin: docs/specification/guarantees.md
  guarantee: S15
the ceiling is measured from the highest ground:
  file: safety/rules/flight/terrain.py
  old: low + self._below
  new: high + self._below
  origin: docs/specification/guarantees.md
  guarantee: S15
