file_version: 1
name: attrition
description: Fifteen rovers explore while five fail in turn; the network tolerates any single failure and the rest stay connected.
bounds_m: [[-8, -5], [8, 5]]
obstacles:
  - {polygon_m: [[-3, -5], [-2.7, -5], [-2.7, -1], [-3, -1]], height_m: 2.0}
  - {polygon_m: [[2, 1], [2.3, 1], [2.3, 5], [2, 5]], height_m: 2.0}
radio: {range_m: 8.0, loss: 0.1, delay_s: 0.05}
robots:
  - {name: base, vehicle: rover, position_m: [-7, 0]}
  - {group: rover, vehicle: rover, count: 14, spawn: {polygon_m: [[-7.4, -4], [-3.5, -4], [-3.5, 4], [-7.4, 4]], spacing_m: 0.8}}
# A failed robot's neighbours stop until it is presumed lost, so the timeout only just exceeds this radio's longest gap.
control: {redundancy: 2, max_age_s: 0.5, lost_after_s: 2}
mission: {behaviour: explore, base: base}
faults:
  - {robot: rover_2, crash_s: 5}
  - {robot: rover_5, crash_s: 12}
  - {robot: rover_7, crash_s: 19}
  - {robot: rover_9, crash_s: 26}
  - {robot: rover_11, crash_s: 33}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, explored_share: 0.99}
duration_s: 70
