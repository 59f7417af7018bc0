file_version: 1
name: survey
description: Three drones take off, share out the lanes of a field with a pond and a no-fly zone, and land at home; one returns early with a low battery.
bounds_m: [[-10, -15], [70, 56]]
altitude_m: [2, 20]
radio: {range_m: 120, loss: 0.1, delay_s: 0.05}
control: {rate_hz: 10, margin_m: 0.2}
vehicles:
  copter: {kind: multirotor, like: copter_450, tracking_m: 0.8}
obstacles:
  - {polygon_m: [[40, 29], [48, 29], [48, 37], [40, 37]], keep_out: true}
robots:
  - {name: drone_1, vehicle: copter, position_m: [5, -7, 5]}
  - {name: drone_2, vehicle: copter, position_m: [25, -7, 5]}
  - {name: drone_3, vehicle: copter, position_m: [45, -7, 5]}
mission: {behaviour: tasks}
agreement: {}
tasks:
  - name: field
    survey:
      polygon_m: [[0, 0], [60, 0], [58, 46], [12, 46], [0, 30]]
      holes_m: [[[14, 9], [32, 9], [32, 20], [14, 20]]]
      swath_m: 10
      altitude_m: 8
      trigger_m: 5
sortie:
  faults: [{robot: drone_2, kind: low_battery, at_s: 40}]
expect: {contacts: 0, inside_fence: true, one_log: true, tasks_done: 1, covered_share: 0.99, landed: true, home_within_m: 1.5}
duration_s: 165
