file_version: 1
name: crash
description: Eight rovers gather; one fails permanently on the way and another restarts.
bounds_m: [[-10, -6], [10, 6]]
radio: {range_m: 7.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 8, spawn: {polygon_m: [[-9, -4], [-4, -4], [-4, 4], [-9, 4]], spacing_m: 1.2}}
mission: {behaviour: rendezvous, goal_m: [5, 0]}
faults:
  - {robot: rover_3, crash_s: 4}
  - {robot: rover_6, crash_s: 6, restart_s: 10}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.5, by_s: 55}
duration_s: 60
