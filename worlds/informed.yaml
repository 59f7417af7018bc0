file_version: 1
name: informed
description: Only two of ten robots know the goal, and the others do not know which two; all arrive, around a pillar.
bounds_m: [[-12, -7], [12, 7]]
altitude_m: [0.3, 3.0]
obstacles:
  - {polygon_m: [[-1, -1], [1, -1], [1, 1], [-1, 1]], height_m: 3.5}
radio: {range_m: 7.0, loss: 0.2, delay_s: 0.1}
robots:
  - {group: rover, vehicle: rover, count: 6, spawn: {polygon_m: [[-10, -2.5], [-6, -2.5], [-6, 2.5], [-10, 2.5]], spacing_m: 1.0}}
  - {group: drone, vehicle: multirotor, count: 4, spawn: {polygon_m: [[-10, -2.5], [-6, -2.5], [-6, 2.5], [-10, 2.5]], spacing_m: 1.0, altitude_m: 1.2}}
mission: {behaviour: go_to, goal_m: [7, 0], informed: [rover_1, drone_1]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 65}
duration_s: 70
