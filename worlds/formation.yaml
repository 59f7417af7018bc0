file_version: 1
name: formation
description: Twelve rovers and multirotors assign the slots of a wedge and form it beyond a wall.
bounds_m: [[-12, -8], [12, 8]]
altitude_m: [0.3, 3.0]
obstacles:
  - {polygon_m: [[-1.5, -1.5], [-0.9, -1.5], [-0.9, 1.5], [-1.5, 1.5]], height_m: 3.5}
radio: {range_m: 9.0, loss: 0.2, delay_s: 0.05, jitter_s: 0.05, reorder: 0.1, duplicate: 0.1}
robots:
  - {group: drone, vehicle: multirotor, count: 6, spawn: {polygon_m: [[-10, -3], [-5, -3], [-5, 3], [-10, 3]], spacing_m: 1.0, altitude_m: 1.2}}
  - {group: rover, vehicle: rover, count: 6, spawn: {polygon_m: [[-10, -3], [-5, -3], [-5, 3], [-10, 3]], spacing_m: 1.0}}
mission:
  behaviour: formation
  goal_m: [5, 0]
  slots_m:
    - [2, 0]
    - [1, 1]
    - [1, -1]
    - [0, 2]
    - [0, -2]
    - [-1, 3]
    - [-1, -3]
    - [0, 0]
    - [-1, 1]
    - [-1, -1]
    - [-2, 2]
    - [-2, -2]
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.6, formation_error_m: 0.3, by_s: 55}
duration_s: 60
