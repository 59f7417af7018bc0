# Changes that each switch off one heuristic against jams, one of its rules, or a rule for queues. The right-hand rule's
# is in rules.yaml. Those without a detector are missed only by release tests.
yield requests are not followed:
  file: robot/guidance/yield_requests.py
  old: 'if not callers:'
  new: 'if True:'
  origin: docs/specification/design.md
blocked robots take no turns to stop:
  file: motion/deadlock/time_slicing.py
  old: 'if stops and tick - self._free >= self._turn:'
  new: 'if False:'
  origin: docs/specification/design.md
sidestepping has no budget:
  file: robot/guidance/deadlock.py
  old: aside and not self._budget.is_spent
  new: aside
  origin: docs/specification/design.md
no robot asks others to make way:
  file: robot/radio/transceiver.py
  old: decision.pushing
  new: 'False'
  origin: docs/specification/design.md
linked robots pass a wall on both sides:
  file: robot/planning/same_side.py
  old: 'if followed is None or followed not in neighbours.links.maintained:'
  new: 'if True:'
  origin: docs/specification/design.md
robots do not keep right:
  file: robot/guidance/keeping_right.py
  old: best, least = (east, north, z), cost
  new: least = cost
  origin: docs/specification/design.md
stacked drones keep their altitude:
  file: flight/airspace.py
  old: 'if not side:'
  new: 'if True:'
  origin: docs/specification/design.md
unheard rovers give each other no berth:
  file: rovers/dead_spots.py
  old: return -side * min(max(lack, 0.0), _MOST + outward, _SIDEWAYS)
  new: return 0.0
  origin: docs/specification/design.md
unheard rovers do not back out:
  file: rovers/backing_out.py
  old: self.goal = next((place for point, place in tried if _is_open(paths, point, place)), None)
  new: self.goal = None
  origin: docs/specification/design.md
robots do not follow their planned course:
  file: systems/right_of_way/component.py
  old: |-
    if not self._is_detouring:
                return replace(preferred, keeps_course=True) if self._keeps_course else preferred
  new: |-
    if True:
                return preferred
  origin: docs/specification/traffic.md
multirotors do not pass at another level:
  file: systems/right_of_way/levels.py
  old: if band[0] <= edge <= band[1] and
  new: if False and
  origin: docs/specification/traffic.md
robots do not squeeze past each other:
  file: systems/right_of_way/priorities.py
  old: 'if bound > 1.05 * alone and self._plan_field is None:'
  new: 'if False:'
  origin: docs/specification/traffic.md
no robot goes ahead of another:
  file: systems/right_of_way/priorities.py
  old: 'if lost < 1.5 * _GAIN:'
  new: 'if True:'
  origin: docs/specification/traffic.md
a stuck robot keeps its priority:
  file: systems/right_of_way/component.py
  old: 'if min(stalled, now - self._tried) > STUCK:'
  new: 'if False:'
  origin: docs/specification/traffic.md
a wedged robot does not ask for room:
  file: systems/right_of_way/component.py
  old: preferred.pushing and self._is_wedged
  new: 'False'
  origin: docs/specification/traffic.md
a robot in a circular wait stays in its zone:
  file: systems/zones/retreat.py
  old: 'self._deadlocked > _DEADLOCKED_S or '
  new: ''
  origin: docs/specification/design.md
a blocked robot stays in its zone:
  file: systems/zones/retreat.py
  old: 'self._watch.idle > _BLOCKED_S or '
  new: ''
  origin: docs/specification/design.md
a stalled holder keeps its lease:
  file: systems/zones/approach.py
  old: ' or is_stalled or '
  new: ' or '
  origin: docs/specification/design.md
patience runs during the turn of another robot:
  file: rovers/destination_queue.py
  old: is_held_up and self._is_in_use(context)
  new: 'False'
  origin: docs/specification/traffic.md
rovers do not line up at a station:
  file: rovers/destination_queue.py
  old: self._keep_back(context) if corridor is None else self._line_up(context, corridor)
  new: '0'
  origin: docs/specification/traffic.md
an idle rover parks in the way into a station:
  file: systems/tasks/worker/parking.py
  old: 'if is_in_corridor(corridor, place.tolist(), apart):'
  new: 'if False:'
  origin: docs/specification/traffic.md
a robot drives by itself the path that its controller has aborted:
  file: rovers/delegation.py
  old: is_refused = self._failure is not None and self._failure.goal.action is ControllerAction.FOLLOW
  new: is_refused = False
  origin: docs/specification/nav2.md
rovers take no lanes:
  file: systems/right_of_way/passing.py
  old: 'if not meetings:'
  new: 'if True:'
  origin: docs/specification/design.md
