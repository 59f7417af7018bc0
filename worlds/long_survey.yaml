file_version: 1
name: long_survey
description: Four drones survey a field that is four radio ranges long, each out of range in its own territory, and land at home.
bounds_m: [[-25, -45], [130, 45]]
altitude_m: [2, 20]
radio: {range_m: 30, loss: 0.1, delay_s: 0.05}
control: {rate_hz: 10, margin_m: 0.2, apart_s: 180}
robots:
  - {name: drone_1, vehicle: copter_450, position_m: [-10, -12, 5]}
  - {name: drone_2, vehicle: copter_450, position_m: [-10, -4, 5]}
  - {name: drone_3, vehicle: copter_450, position_m: [-10, 4, 5]}
  - {name: drone_4, vehicle: copter_450, position_m: [-10, 12, 5]}
mission: {behaviour: tasks}
agreement: {}
tasks:
  - name: field
    survey: {polygon_m: [[0, -30], [120, -30], [120, 30], [0, 30]], swath_m: 8, altitude_m: 8}
sortie: {}
expect: {connected: true, contacts: 0, inside_fence: true, one_log: true, tasks_done: 1, covered_share: 0.99, landed: true, home_within_m: 1.5}
duration_s: 175
