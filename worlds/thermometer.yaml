file_version: 1
name: thermometer
description: Ten rovers and multirotors cover an area and, while moving, estimate the mean of their temperature readings.
bounds_m: [[-10, -7], [10, 7]]
altitude_m: [0.3, 3.0]
radio: {range_m: 7.0, loss: 0.3, delay_s: 0.1, jitter_s: 0.05}
robots:
  - {group: drone, vehicle: multirotor, count: 5, spawn: {polygon_m: [[-8, -3], [-3, -3], [-3, 3], [-8, 3]], spacing_m: 1.0, altitude_m: 1.2}}
  - {group: rover, vehicle: rover, count: 5, spawn: {polygon_m: [[-8, -3], [-3, -3], [-3, 3], [-8, 3]], spacing_m: 1.0}}
mission: {behaviour: coverage}
quantities:
  - name: temperature
    unit: °C
    law: mean
    source: field
    field: {base: 15, peaks: [{at_m: [5, 3], width_m: 4, weight: 12}, {at_m: [-6, -3], width_m: 3, weight: 5}]}
    noise_std: 0.05
  - {name: hottest, unit: °C, law: maximum, source: field, field: {base: 15, peaks: [{at_m: [5, 3], width_m: 4, weight: 12}]}}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, covered_within_m: 6.0, agreed_within: {temperature: 0.2, hottest: 0.001}, mean_within: {temperature: 0.12}, by_s: 50}
duration_s: 60
