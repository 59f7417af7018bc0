file_version: 1
name: maze
description: Eight rovers escape together from a U-shaped wall that opens away from the goal and blocks the radio.
bounds_m: [[-8, -6], [10, 6]]
obstacles:
  - {polygon_m: [[-4, 2.0], [2, 2.0], [2, -4], [-4, -4], [-4, -3.6], [1.6, -3.6], [1.6, 1.6], [-4, 1.6]], height_m: 2.0}
  - {polygon_m: [[4.5, -6], [4.9, -6], [4.9, 1.5], [4.5, 1.5]], height_m: 2.0}
radio: {range_m: 5.0, walls: block, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 8, spawn: {polygon_m: [[-3, -3.0], [1, -3.0], [1, 1], [-3, 1]], spacing_m: 0.9}}
mission: {behaviour: rendezvous, goal_m: [7.5, -2]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 2.0, by_s: 110}
duration_s: 120
