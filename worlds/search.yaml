file_version: 1
name: search
description: Three rovers search a yard in lanes; one fails, another takes over its lanes, and the search ends for all when that one finds the target.
bounds_m: [[-1, -3], [15, 10]]
radio: {range_m: 30, loss: 0.1}
control: {rate_hz: 10}
vehicles:
  scout: {kind: rover, like: jackal, tracking_m: 0.25}
obstacles:
  - {polygon_m: [[7, 6], [9, 6], [9, 7.5], [7, 7.5]]}
robots:
  - {name: rover_1, vehicle: scout, position_m: [0, -2]}
  - {name: rover_2, vehicle: scout, position_m: [2.5, -2]}
  - {name: rover_3, vehicle: scout, position_m: [5, -2]}
mission: {behaviour: tasks}
agreement: {}
tasks:
  - {name: keys, search: {polygon_m: [[0, 0], [14, 0], [14, 8], [0, 8]], swath_m: 2.8, target_m: [13, 0.6]}}
faults: [{robot: rover_1, crash_s: 12}]
expect: {contacts: 0, inside_fence: true, one_log: true, tasks_done: 1}
duration_s: 75
