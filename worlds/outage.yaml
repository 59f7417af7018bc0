file_version: 1
name: outage
description: Ten rovers and multirotors gather over a lossy radio with two outages of three seconds.
bounds_m: [[-10, -7], [10, 7]]
altitude_m: [0.3, 4.0]
obstacles:
  - {polygon_m: [[-1, -0.6], [0, -0.6], [0, 1], [-1, 1]], height_m: 3.0}
radio:
  range_m: 7.0
  loss: 0.3
  delay_s: 0.1
  jitter_s: 0.1
  duplicate: 0.1
  reorder: 0.1
  partitions:
    - {from_s: 6, until_s: 9, groups: [[drone_1, drone_2, rover_1]]}
    - {from_s: 15, until_s: 18, groups: [[rover], [drone]]}
robots:
  - {group: drone, vehicle: multirotor, count: 4, spawn: {polygon_m: [[-9, -4], [-4, -4], [-4, 4], [-9, 4]], spacing_m: 1.2, altitude_m: 1.5}}
  - {group: rover, vehicle: rover, count: 6, spawn: {polygon_m: [[-9, -4], [-4, -4], [-4, 4], [-9, 4]], spacing_m: 1.2}}
mission: {behaviour: rendezvous, goal_m: [6, 0]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 75}
duration_s: 80
