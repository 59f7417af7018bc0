file_version: 1
name: alone
description: A single rover escapes from a U-shaped wall.
bounds_m: [[-6, -5], [6, 5]]
obstacles:
  - {polygon_m: [[-2, -2], [1.5, -2], [1.5, 2], [-2, 2], [-2, 1.5], [1, 1.5], [1, -1.5], [-2, -1.5]], height_m: 1.0}
radio: {range_m: 5.0}
robots:
  - {name: rover, vehicle: rover, position_m: [0, 0]}
mission: {behaviour: go_to, goal_m: [4, 0]}
expect: {contacts: 0, inside_fence: true, arrived_within_m: 0.3, by_s: 30}
duration_s: 35
