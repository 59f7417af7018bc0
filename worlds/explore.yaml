file_version: 1
name: explore
description: Eight rovers explore an area with walls while connected to a stationary base, and return.
bounds_m: [[-7, -5], [7, 5]]
obstacles:
  - {polygon_m: [[-3, -5], [-2.7, -5], [-2.7, -1], [-3, -1]], height_m: 2.0}
  - {polygon_m: [[1, 1], [1.3, 1], [1.3, 5], [1, 5]], height_m: 2.0}
  - {polygon_m: [[3, -2.5], [5, -2.5], [5, -2.2], [3.3, -2.2], [3.3, 0], [3, 0]], height_m: 2.0}
radio: {range_m: 14.0, loss: 0.1, delay_s: 0.05}
robots:
  - {name: base, vehicle: rover, position_m: [-6, 0]}
  - {group: rover, vehicle: rover, count: 8, spawn: {polygon_m: [[-6.4, -3], [-3.6, -3], [-3.6, 3], [-6.4, 3]], spacing_m: 0.8}}
mission: {behaviour: explore, base: base}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, explored_share: 0.99}
duration_s: 60
