file_version: 1
name: stranger
description: Eight rovers and multirotors gather near an attacker that replays, alters and forges their frames; they reject all of its packets.
bounds_m: [[-10, -6], [10, 6]]
altitude_m: [0.3, 3.0]
obstacles:
  - {polygon_m: [[1.0, -0.6], [1.8, -0.6], [1.8, 0.6], [1.0, 0.6]], height_m: 2.5}
radio: {range_m: 6.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: drone, vehicle: multirotor, count: 4, spawn: {polygon_m: [[-9, -3], [-5, -3], [-5, 3], [-9, 3]], spacing_m: 1.2, altitude_m: 1.5}}
  - {group: rover, vehicle: rover, count: 4, spawn: {polygon_m: [[-9, -3], [-5, -3], [-5, 3], [-9, 3]], spacing_m: 1.2}}
mission: {behaviour: rendezvous, goal_m: [5, 0]}
security: {seal: identity}
attackers:
  - {name: mallory, position_m: [-3, 0], does: [replay, garbage, alter, forge], range_m: 12.0, from_s: 2}
faults:
  - {robot: rover_2, crash_s: 10, restart_s: 13}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 45}
duration_s: 50
