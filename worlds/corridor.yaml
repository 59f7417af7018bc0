file_version: 1
name: corridor
description: Six multirotors and six rovers pass through a gap in a wall that blocks the radio, and gather around the corner.
bounds_m: [[-10, -6], [10, 6]]
altitude_m: [0.3, 2.5]
obstacles:
  - {polygon_m: [[-0.3, -6], [0.3, -6], [0.3, -1.1], [-0.3, -1.1]], height_m: 4.0}
  - {polygon_m: [[-0.3, 1.1], [0.3, 1.1], [0.3, 6], [-0.3, 6]], height_m: 4.0}
radio: {range_m: 6.0, walls: block, loss: 0.1, delay_s: 0.05}
robots:
  - {group: drone, vehicle: multirotor, count: 6, spawn: {polygon_m: [[-9, -4], [-3, -4], [-3, 4], [-9, 4]], spacing_m: 1.2, altitude_m: 1.2}}
  - {group: rover, vehicle: rover, count: 6, spawn: {polygon_m: [[-9, -4], [-3, -4], [-3, 4], [-9, 4]], spacing_m: 1.2}}
mission: {behaviour: rendezvous, goal_m: [5, -3]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 75}
duration_s: 80
