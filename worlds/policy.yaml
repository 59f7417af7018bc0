file_version: 1
name: policy
description: Eight rovers and multirotors with different costs agree on a cruise speed over a lossy radio, then travel at it; one fails on the way.
bounds_m: [[-11, -5], [11, 5]]
altitude_m: [0.3, 3.0]
radio: {range_m: 6.0, loss: 0.2, delay_s: 0.05, jitter_s: 0.05}
robots:
  - {group: courier, vehicle: multirotor, count: 3, spawn: {polygon_m: [[-10, -3], [-5, -3], [-5, 3], [-10, 3]], spacing_m: 1.0, altitude_m: 1.2}}
  - {group: scout, vehicle: multirotor, count: 2, spawn: {polygon_m: [[-10, -3], [-5, -3], [-5, 3], [-10, 3]], spacing_m: 1.0, altitude_m: 2.0}}
  - {group: hauler, vehicle: rover, count: 3, spawn: {polygon_m: [[-10, -3], [-5, -3], [-5, 3], [-10, 3]], spacing_m: 1.0}}
mission: {behaviour: go_to, goal_m: [7, 0], agreed_speed: cruise}
faults: [{robot: hauler_2, crash_s: 16}]
choices:
  - name: cruise
    kind: policy
    unit: m/s
    interests:
      courier: {hurry: 0.6, range: 0.5, payload: 0.2}
      scout: {hurry: 0.05}
      hauler: {hurry: 0.1, range: 0.5, payload: 1.5}
      hauler_1: {hurry: 0.2, range: 0.5, payload: 0.5, weight: 2}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 50, chosen_within: {cruise: 0.00001}, chosen_after_s: 12, flown_within_m_s: 0.04}
duration_s: 55
