file_version: 1
name: plume
description: Eight rovers and multirotors map a gas plume without sharing their measurements, and gather at its source.
bounds_m: [[-8, -5], [8, 5]]
altitude_m: [0.3, 3.0]
radio: {range_m: 7.0, loss: 0.2, delay_s: 0.05, jitter_s: 0.05}
robots:
  - {group: drone, vehicle: multirotor, count: 4, spawn: {polygon_m: [[-7, -3], [-3.5, -3], [-3.5, 3], [-7, 3]], spacing_m: 1.0, altitude_m: 1.2}}
  - {group: rover, vehicle: rover, count: 4, spawn: {polygon_m: [[-7, -3], [-3.5, -3], [-3.5, 3], [-7, 3]], spacing_m: 1.0}}
mission: {behaviour: seek, agreed_goal: gas, spread_s: 25, goal_m: [4, 2]}
choices:
  - name: gas
    kind: map
    unit: ppm
    bump_m: 2
    ridge: 0.1
    noise_std: 0.1
    field: {peaks: [{at_m: [4, 2], width_m: 2.2, weight: 8}, {at_m: [1, 0.8], width_m: 2.5, weight: 4}, {at_m: [-2.5, -0.5], width_m: 3, weight: 2}]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 50, chosen_within: {gas: 0.1}, chosen_after_s: 55, mapped_within: {gas: 1.0}}
duration_s: 60
