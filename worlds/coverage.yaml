file_version: 1
name: coverage
description: Ten rovers and multirotors cover an area, more densely around a peak.
bounds_m: [[-6, -4], [6, 4]]
obstacles:
  - {polygon_m: [[-1, 0.5], [0, 0.5], [0, 1.5], [-1, 1.5]], height_m: 3.0}
radio: {range_m: 12.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: drone, vehicle: multirotor, count: 4, spawn: {polygon_m: [[-5.5, -2], [-2, -2], [-2, 2], [-5.5, 2]], spacing_m: 0.8, altitude_m: 1.2}}
  - {group: rover, vehicle: rover, count: 6, spawn: {polygon_m: [[-5.5, -2], [-2, -2], [-2, 2], [-5.5, 2]], spacing_m: 0.8}}
mission: {behaviour: coverage, density: [{at_m: [4, 2], width_m: 1.5, weight: 8}]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, covered_within_m: 4.0, coverage_rms_m: 1.5}
duration_s: 40
