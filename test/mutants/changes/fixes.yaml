# Bug fixes, reverted.
an unstored release hides its territory:
  file: safety/rules/territories/rule.py
  old: (*self.table.entries.values(), *self.table.latest.values())
  new: self.table.latest.values()
  origin: reverts 268a0c87
  guarantee: S14
a territory dates from its claim:
  file: safety/rules/territories/rule.py
  old: stage=ClaimStage.HELD, tick=self._tick,
  new: stage=ClaimStage.HELD,
  origin: reverts eb13eed7
a patrol does not plan around one lost robot:
  file: robot/planning/navigation.py
  old: revisits = len(self._task.points) > 0
  new: revisits = False
  origin: reverts ebe16f2a
an idle robot keeps pushing towards its start:
  file: systems/tasks/worker/parking.py
  old: return replace(intent, goal=None) if trip.obstacle else intent
  new: return intent
  origin: reverts 41e2d9e0
two poses of one tick discredit the twist:
  file: robot/tracking/twist_check.py
  old: ' or 0 < pose.odometry.tick == last.odometry.tick'
  new: ''
  origin: reverts 8a484e11
a learner repeats a lost acknowledgement late:
  file: agreement/raft/follower.py
  old: agreed != self._index_answered
  new: agreed > self._index_answered
  origin: reverts 68c57a57
a returned fix is trusted at once:
  file: vehicles/mavlink/place.py
  old: (telemetry.has_fix and self._had_fix)
  new: telemetry.has_fix
  origin: reverts 7c6069b8
a drone in failsafe hovers for ever:
  file: robot/life/fault_timers.py
  old: 'if self._failsafe_ticks > _FAILSAFE_S * self._config.rate:'
  new: 'if False:'
  origin: reverts dfb32c5e
an echo has four reports at most:
  file: safety/lease.py
  old: size <= left and
  new: len(reports) < 4 and
  origin: reverts e9126b7a
a rover that starts alone reverses:
  file: robot/tracking/tracking.py
  old: ' and not self._has_set_out:'
  new: ' and False:'
  origin: reverts 32404268
the filter has no speed limit:
  file: safety/constraints.py
  old: 'if size > self._speed + _VIOLATED:'
  new: 'if False:'
  origin: reverts ef4c4f46
  guarantee: shield
a parcel that many have relayed does not yield:
  file: network/mesh.py
  old: len(track.heard_from) >= WITNESSES
  new: 'False'
  origin: reverts 030277fe
a robot that is behind keeps asking for reads:
  file: systems/shared_log/log_node.py
  old: len(replica.node.state.reads) >= UNSERVED
  new: 'False'
  origin: reverts 45d89739
snapshot chunks are repeated under congestion:
  file: agreement/raft/replication.py
  old: size=0)
  new: size=state.settings.message_bytes)
  origin: reverts 8b66fa1a
another log is reported at once:
  file: agreement/raft/named_node.py
  old: ' or state.now - self._foreign_since < RECENT * self._timeout'
  new: ''
  origin: reverts f0081f33
a slow snapshot causes an election:
  file: agreement/participant.py
  old: self._elapsed = min(self._elapsed, self._settings.heartbeat_ticks)
  new: pass
  origin: reverts bc4a706a
a placement ignores misplaced robots:
  file: safety/base_case.py
  old: (may_leave and (robot in peers.adrift or robot in peers.misplaced))
  new: robot in peers.adrift or robot in peers.misplaced
  origin: the contact search, seed 3545
  guarantee: S2
a lagging vehicle is slowed down:
  file: robot/tracking/tracking.py
  old: reached = reached_share(traits, pose, velocity)
  new: reached = 0.0
  origin: the positive feedback of version 0.4.0
an unconfirmed picture counts:
  file: systems/tasks/surveys/flight/shutter.py
  old: 'if self._needs_confirmation:'
  new: 'if False:'
  origin: the triggers of version 0.4.0
no pictures from the edge of a closed space:
  file: systems/tasks/surveys/flight/surveying.py
  old: if edge.advance(body[:2], 1.0 / self._rate) and is_level
  new: if edge.advance(body[:2], 1.0 / self._rate) and not is_level
  origin: a flight of three PX4 drones with one lost
a drone does not plan around one lost robot:
  file: robot/planning/navigation.py
  old: 0 if revisits or keeps_wide or is_indoors else 1
  new: 0 if revisits or is_indoors else 1
  origin: a flight of three ArduCopters with one lost
any picture beside a lane replaces its own:
  file: systems/tasks/surveys/planning/footprints.py
  old: '>= self.enough)).all())'
  new: '>= self.enough)).any())'
  origin: the rule for the edge of a closed space
a drone does not wait for a battery change:
  file: robot/life/fault_timers.py
  old: self.expects_battery_change and may_hover
  new: 'False'
  origin: the survey search, seed 24
a return times out during a radio outage:
  file: flight/landing.py
  old: not inputs.drained and (cut_off
  new: inputs.forced is Descent.NONE and (cut_off
  origin: the survey search, seed 102
a holder of a territory bids for nothing:
  file: systems/tasks/worker/worker.py
  old: (is_together or self.absence.works_alone)
  new: is_together
  origin: the survey search, seed 57
the trajectory of PX4 ignores its speed limits:
  file: vehicles/mavlink/pilot.py
  old: velocity = within_limits(velocity, self._tuning.limit)
  new: pass
  origin: the survey search, seed 108
a multirotor speeds up at any speed alike:
  file: robot/tracking/following.py
  old: 'if speed2 > most2:'
  new: 'if False:'
  origin: sudden stops of ArduCopter
a user's command accelerates a drone at once:
  file: robot/tracking/pass_through.py
  old: 'peak <= _OUTRUN * self._speed'
  new: 'True'
  origin: sudden stops with another seed
a robot proposes orders that are already committed:
  file: agreement/requests.py
  old: 'self._waiting.remove(data)'
  new: 'pass'
  origin: the gateway's tests with another seed
new entries outpace repairs:
  file: agreement/host.py
  old: 'lead.feed.owed > 0'
  new: 'False'
  origin: an overloaded log
the recorder keeps answers from between two calls:
  file: flight_record/recorded_agent.py
  old: 'if not self._is_busy:'
  new: 'if False:'
  origin: the replay of a delivery on real nodes
a landing ends with its cause:
  file: flight/sortie.py
  old: (cycle.descent is Descent.NONE and not cycle.released)
  new: cycle.descent is Descent.NONE
  origin: the survey search, seed 523
a path cannot end in the region of a lost drone:
  file: robot/planning/lost_robot_paths.py
  old: if len(point) == 2 or not
  new: if len(point) > 1 or not
  origin: the survey search, seed 256
a take-off ignores where a lost drone may be:
  file: flight/take_off.py
  old: contact[robot] + unsure -
  new: contact[robot] -
  origin: the survey search, seed 313
a voter with a log is forgotten between its vote requests:
  file: agreement/raft/node.py
  old: self.state.now - tick < memory
  new: self.state.now - tick < self._alone_after
  origin: new disks with a short absent_after_s
an action counts as published once it is durable:
  file: systems/tasks/topics.py
  old: self._last_seen if tick
  new: self._tasks.action if tick
  origin: a write that ends between two ticks
a lagging robot may deny a task:
  file: ground_station/client/swarm_client.py
  old: self._look_up(name, (yield from self._questions.commit_index()))
  new: self._look_up(name, index)
  origin: a cancellation just after a submission
a replica is current without a read:
  file: systems/shared_log/read_barrier.py
  old: is_current = self._served >= since
  new: is_current = True
  origin: a cancellation just after a submission
an internal error in the tick does not stop the robot:
  file: robot/stops.py
  old: |2
        StopRow.INTERNAL_ERROR: _internal_error,
  new: ''
  origin: an order that ended every node
a replica goes on after a failed entry:
  file: systems/shared_log/log_node.py
  old: replica.stopped = StorageError(
  new: _ = StorageError(
  origin: an order that ended every node
a task's data is rounded:
  file: systems/tasks/model/task_data.py
  old: ', float_hook=msgspec.Raw'
  new: ''
  origin: an order that ended every node
a stated load ends with its task:
  file: systems/tasks/model/deck.py
  old: self.state.load == task and self.state.is_load_assumed
  new: self.state.load == task
  origin: tasks with pick alone
a repeated transform counts as fresh:
  file: ros/robot/transforms.py
  old: _checked(pose), stamp, last.advanced)
  new: _checked(pose), stamp, now)
  origin: slam_toolbox without scans
