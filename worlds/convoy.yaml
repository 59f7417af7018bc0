file_version: 1
name: convoy
description: Eight robots follow a leader around two walls; only the leader knows the goal.
bounds_m: [[-12, -7], [12, 7]]
altitude_m: [0.3, 3.0]
obstacles:
  - {polygon_m: [[-4, -7], [-3.4, -7], [-3.4, 1.5], [-4, 1.5]], height_m: 3.5}
  - {polygon_m: [[2, -1.5], [2.6, -1.5], [2.6, 7], [2, 7]], height_m: 3.5}
radio: {range_m: 7.0, loss: 0.2, delay_s: 0.05, jitter_s: 0.05}
robots:
  - {name: leader, vehicle: rover, position_m: [-6, 0]}
  - {group: rover, vehicle: rover, count: 5, spawn: {polygon_m: [[-10.5, -2.5], [-7, -2.5], [-7, 2.5], [-10.5, 2.5]], spacing_m: 1.0}}
  - {group: drone, vehicle: multirotor, count: 3, spawn: {polygon_m: [[-10.5, -2.5], [-7, -2.5], [-7, 2.5], [-10.5, 2.5]], spacing_m: 1.0, altitude_m: 1.2}}
mission: {behaviour: follow, leader: leader, goal_m: [8, 0]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 70}
duration_s: 75
