# What is unknown about a vehicle, taken as harmless.
a reported position error widens no margin:
  file: robot/tracking/body.py
  old: max(control.horizontal, self.reported.margin)
  new: control.horizontal
  origin: docs/specification/ros-interface.md
a rover drives along a wall while its error grows:
  file: robot/tracking/reported_error.py
  old: and self._is_within(beyond)
  new: and False
  origin: docs/specification/ros-interface.md
assumed brakes allow the full speed:
  file: scenario/assumed_brakes.py
  old: replace(before, speed=own)
  new: before
  origin: docs/specification/vehicles.md
a drone arms with an unknown charge:
  file: vehicles/mavlink/pilot.py
  old: task.needs_charge and math.isnan(telemetry.charge)
  new: 'False'
  origin: docs/autopilots.md
a drone flies on after its battery has fallen silent:
  file: flight/sortie.py
  old: self._endurance.must_return or self._faults.has_lost_charge
  new: self._endurance.must_return
  origin: docs/flying.md
a frozen pose is retried without end:
  file: robot/tracking/pose_monitor.py
  old: BudgetStage.GIVEN_UP if self.is_blocked else BudgetStage.PAUSES
  new: BudgetStage.PAUSES
  origin: docs/specification/ros-interface.md
slow commands creep on a frozen pose:
  file: robot/tracking/pose_monitor.py
  old: self._rests = True
  new: self._rests = False
  origin: docs/specification/ros-interface.md
a flipped heading is believed:
  file: robot/tracking/pose_jumps.py
  old: if abs(turned) > _TURN + self._could_turn
  new: if False
  origin: docs/specification/ros-interface.md
a jump into another robot is not named:
  file: robot/tracking/pose_jumps.py
  old: and robot not in peers.lost
  new: and False
  origin: docs/specification/ros-interface.md
