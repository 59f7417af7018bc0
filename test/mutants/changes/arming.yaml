# Arming after a power-on, and orders without a log.
an arm from before the power-on starts a robot:
  file: robot/life/local_orders.py
  old: ' and given >= record.disarmed_at'
  new: ''
  origin: docs/specification/trust.md
  guarantee: S10
a power-on forgets a local disarm:
  file: robot/life/local_orders.py
  old: stops.armed = False
  new: pass
  origin: docs/specification/trust.md
  guarantee: S10
a real robot starts armed:
  file: ros/robot/robot_parameters.py
  old: return params.use_sim_time and folder_version(params.scenario) is None
  new: return True
  origin: docs/specification/trust.md
  guarantee: S10
a direct order needs no valid signature:
  file: systems/operators/direct_component.py
  old: return is_signed
  new: return True
  origin: docs/specification/trust.md
  guarantee: S10
a replay makes a direct order new:
  file: systems/operators/direct_orders.py
  old: return min(self.heard, (self.request.number + LATE) * rate // 1000)
  new: return self.heard
  origin: docs/specification/trust.md
  guarantee: S10
direct orders are not stored:
  file: systems/operators/direct_component.py
  old: self._orders.save()
  new: pass
  origin: docs/specification/trust.md
  guarantee: S10
