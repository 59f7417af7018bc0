# Random changes, none selected or dropped.
random 1.01:
  file: safety/ledger.py
  old: |2
                    self.put(robot, replace(seat, pending=False))
  new: |2
                    self.put(robot, replace(seat, pending=True))
  origin: drawn with seed 1
random 1.02:
  file: safety/rules/territories/table.py
  old: |2
                self._digest = msgspec.msgpack.encode(blake2b(data, digest_size=8).digest())
  new: |2
                pass
  origin: drawn with seed 1
random 1.03:
  file: safety/cylinder.py
  old: |2
        if into.flies:
            into.add(0.0, 0.0, -gap.side, 0.0, 0.0, limit)
  new: |2
        if into.flies:
            into.add(0.0, 1.0, -gap.side, 0.0, 0.0, limit)
  origin: drawn with seed 1
random 1.04:
  file: safety/rules/scans/memory.py
  old: |2
                if len(self._thin) <= _MOST_POINTS and self._thin[key][3] >= view.time:
  new: |2
                if False:
  origin: drawn with seed 1
random 1.05:
  file: safety/lease.py
  old: max(last, self._boot) + self._length + 2)
  new: max(last, self._boot) + self._length - 2)
  origin: drawn with seed 1
random 1.06:
  file: safety/sight/pairs.py
  old: |2
                touches = np.abs(wrapped(middle - self.cone)) <= self.width + half
  new: |2
                touches = (np.abs(wrapped(middle - self.cone)) < self.width + half)
  origin: drawn with seed 1
  equivalent: The two sides differ only if two computed angles are equal to the last bit, and the bound already includes the tolerance EPSILON.
random 1.07:
  file: safety/shield.py
  old: |2
                    self._setpoint = (x + period * u, y + period * v, z + period * w)
  new: |2
                    self._setpoint = (x + period * u, y + period * v, z + (period / w))
  origin: drawn with seed 1
random 1.08:
  file: safety/sight/cells.py
  old: |2
        return first - moved, max(length, tail.real) + link.rho - last
  new: |2
        return first - moved, (max(length, tail.real) + link.rho + last)
  origin: drawn with seed 1
random 1.09:
  file: safety/walls.py
  old: |2
                self.offset = (0.0, 0.0, 0.0)
  new: |2
                self.offset = (0.0, 1.0, 0.0)
  origin: drawn with seed 1
random 1.10:
  file: safety/rules/scans/shared_views.py
  old: |2
            if vehicle.dims == 3 or max(model.min_range, scan.range_min) + math.hypot(*model.position) > vehicle.radius:
  new: |2
            if vehicle.dims == 3 or (max(model.min_range, scan.range_min) + math.hypot(*model.position) >= vehicle.radius):
  origin: drawn with seed 1
random 1.11:
  file: safety/peer_table.py
  old: |2
                self._learn(sender, tick, x, y, z, 0.0)
  new: |2
                self._learn(sender, tick, x, y, z, 1.0)
  origin: drawn with seed 1
random 1.12:
  file: safety/area_rules.py
  old: into.add(0.0, 0.0, -1.0, 0.0,
  new: into.add(0.0, 0.0, 1.0, 0.0,
  origin: drawn with seed 1
random 1.13:
  file: robot/life/control.py
  old: |2
            if started and (disarmed is not None or self._arming.stage != "armed"):
  new: |2
            if started and ((disarmed is not None and self._arming.stage != 'armed')):
  origin: drawn with seed 1
random 1.14:
  file: robot/admission/membership.py
  old: |2
            return self._leaving or (self.is_retired and self.ledger.is_gone(self._own))
  new: |2
            return self._leaving or ((self.is_retired or self.ledger.is_gone(self._own)))
  origin: drawn with seed 1
random 1.15:
  file: robot/plugins/components.py
  old: |2
                    x, y = float(each.direction[0]), float(each.direction[1])
  new: |2
                    x, y = float(each.direction[0]), float(each.direction[2])
  origin: drawn with seed 1
random 1.16:
  file: robot/radio/transceiver.py
  old: |2
            if hold is not None and self._security.disk_fails:
  new: |2
            if False:
  origin: drawn with seed 1
random 1.17:
  file: flight/column.py
  old: 'if abs(bottom - resting) < LIFT:'
  new: 'if False:'
  origin: drawn with seed 1
random 1.18:
  file: robot/tracking/pose_monitor.py
  old: min(_LEAST_TURN, 0.5 * vehicle.yaw_rate)
  new: min(_LEAST_TURN, 1.5 * vehicle.yaw_rate)
  origin: drawn with seed 1
random 1.19:
  file: robot/tracking/pose_monitor.py
  old: self._period >= PAUSE_S
  new: self._period >= math.inf
  origin: drawn with seed 1
random 1.20:
  file: robot/active_orders.py
  old: |2
            self.cruises = False  # the robot neither is on the ground, nor takes off, returns or lands
  new: |2
            self.cruises = True  # the robot neither is on the ground, nor takes off, returns or lands
  origin: drawn with seed 1
random 1.21:
  file: robot/tracking/pass_through.py
  old: |2
            most = min(max(abs(forward), gain * abs(ahead)), self._speed)
  new: |2
            most = min(min(abs(forward), gain * abs(ahead)), self._speed)
  origin: drawn with seed 1
random 1.22:
  file: robot/shapes.py
  old: |2
        above = (at[0], at[1], at[2] + radius + _LETTER)
  new: |2
        above = (at[0], at[1], at[3] + radius + _LETTER)
  origin: drawn with seed 1
random 1.23:
  file: robot/peers/link_sight.py
  old: |2
            cells = beside(CELL * (x + 1j * y + complex(i + 0.5, j + 0.5)), own, other, radius)
  new: |2
            cells = beside((CELL / (x + 1j * y + complex(i + 0.5, j + 0.5))), own, other, radius)
  origin: drawn with seed 1
random 1.24:
  file: robot/tracking/response_monitor.py
  old: |2-
            if self._flies:
                cosine,
  new: |2-
            if False:
                cosine,
  origin: drawn with seed 1
random 1.25:
  file: agreement/raft/election.py
  old: |2
            least = self._backoff * self._election_ticks
  new: |2
            least = (self._backoff / self._election_ticks)
  origin: drawn with seed 1
random 1.26:
  file: agreement/lease_client.py
  old: |2
            self._since = tick if self._since is None else self._since
  new: |2
            self._since = tick if False else self._since
  origin: drawn with seed 1
random 1.27:
  file: agreement/raft/named_node.py
  old: |2
                self._claim(member, asks=True)
  new: |2
                self._claim(member, asks=False)
  origin: drawn with seed 1
random 1.28:
  file: agreement/byzantine/decision.py
  old: |2
            if known and change.vote.view < known.vote.view:
  new: |2
            if (known or change.vote.view < known.vote.view):
  origin: drawn with seed 1
random 1.29:
  file: agreement/byzantine/decision.py
  old: |2
            if vote.member >= self._members or vote.kind != ("prepare" if isinstance(message, Prepare) else "commit"):
  new: |2
            if False:
  origin: drawn with seed 1
random 1.30:
  file: agreement/byzantine/decision.py
  old: |2
            if view < self.view or not self._poll.take(vote):
  new: |2
            if (view <= self.view) or not self._poll.take(vote):
  origin: drawn with seed 1
random 1.31:
  file: agreement/byzantine/broadcast.py
  old: |2
            if self.delivered is None and ready >= self._quorum:
  new: |2
            if False:
  origin: drawn with seed 1
random 1.32:
  file: agreement/raft/replication.py
  old: |2
                self._send_chunk(state, round_, size=0)  # repeating chunks to several followers would never let it drain
  new: |2
                pass  # repeating chunks to several followers would never let it drain
  origin: drawn with seed 1
random 1.33:
  file: agreement/pipeline.py
  old: |2
            if not self._flights or tick >= self._repeat_at:
  new: |2
            if False:
  origin: drawn with seed 1
random 1.34:
  file: agreement/semaphore.py
  old: |2
                f"place '{name}' has {count} permits, must have at least 1" for name, count in permits.items() if count < 1
  new: |2
                f"place '{name}' has {count} permits, must have at least 1" for name, count in permits.items() if count < 2
  origin: drawn with seed 1
random 1.35:
  file: agreement/byzantine/decision.py
  old: |2
            if accepted:
  new: |2
            if False:
  origin: drawn with seed 1
random 1.36:
  file: agreement/pipeline.py
  old: |2
                elif outcome.session == self._session and outcome.verdict != "opened":
  new: |2
                elif outcome.session == self._session and (outcome.verdict == 'opened'):
  origin: drawn with seed 1
random 1.37:
  file: systems/tasks/worker/rounds.py
  old: "        if not (should_leave or self._excursion.is_held_back):\n"
  new: "        if (should_leave or self._excursion.is_held_back):\n"
  origin: drawn with seed 1
random 1.38:
  file: systems/tasks/surveys/flight/surveying.py
  old: |2
            (x, y), (u, v) = (body[:2] - self._pass.origin).tolist(), self._pass.along.tolist()
  new: |2
            (x, y), (u, v) = (body[:3] - self._pass.origin).tolist(), self._pass.along.tolist()
  origin: drawn with seed 1
random 1.39:
  file: systems/tasks/model/task.py
  old: |2
            return np.array([self.x / 100.0, self.y / 100.0, altitude if self.z is None else self.z / 100.0])
  new: |2
            return np.array([self.x / 100.0, self.y / 101.0, altitude if self.z is None else self.z / 100.0])
  origin: drawn with seed 1
random 1.40:
  file: systems/tasks/evaluation/timeline.py
  old: |2
                self._spans.append(span)
  new: |2
                pass
  origin: drawn with seed 1
random 1.41:
  file: systems/tasks/surveys/planning/lanes.py
  old: |2
            line = np.arange(len(edge)) + (last - (last - first).cumsum())[edge]
  new: |2
            line = (np.arange(len(edge)) - (last - (last - first).cumsum())[edge])
  origin: drawn with seed 1
random 1.42:
  file: systems/tasks/evaluation/judge.py
  old: |2
                        self._conclude(outcome)
  new: |2
                        pass
  origin: drawn with seed 1
random 1.43:
  file: systems/tasks/deliveries/execution.py
  old: within = 100.0 * (
  new: within = 101.0 * (
  origin: drawn with seed 1
  equivalent: The distance within which two stops count as one place grows from 55 cm by 5.5 mm, less than the centimetre to which places are rounded. It only decides which robots queue behind each other.
random 1.44:
  file: systems/tasks/board/signed.py
  old: |2
            if outcome is not None:
  new: |2
            if False:
  origin: drawn with seed 1
random 1.45:
  file: systems/tasks/surveys/planning/lanes.py
  old: |2
            return np.asarray(start + (end - start) * min(max((progress - first) / max(last - first, 1), 0.0), 1.0))
  new: |2
            return np.asarray(start + (end - start) * min(max(((progress - first) * max(last - first, 1)), 0.0), 1.0))
  origin: drawn with seed 1
random 1.46:
  file: systems/tasks/deliveries/pricing.py
  old: 'or self._worker.avoids(entry, part, tick):'
  new: 'or not self._worker.avoids(entry, part, tick):'
  origin: drawn with seed 1
random 1.47:
  file: systems/tasks/worker/rounds.py
  old: "        self.waits = not (self._is_requested and self._excursion.phase is ExcursionPhase.APART)\n"
  new: "        self.waits = (self._is_requested and self._excursion.phase is ExcursionPhase.APART)\n"
  origin: drawn with seed 1
random 1.48:
  file: systems/tasks/surveys/kind.py
  old: return area_in(task).is_search
  new: return False
  origin: drawn with seed 1
