file_version: 1
name: swap
description: Two rovers and two multirotors swap positions, each pair head on.
bounds_m: [[-5, -5], [5, 5]]
radio: {range_m: 8.0, loss: 0.2, delay_s: 0.1, jitter_s: 0.05}
robots:
  - {name: rover_west, vehicle: rover, position_m: [-3, 0]}
  - {name: rover_east, vehicle: rover, position_m: [3, 0], heading_rad: 3.14159}
  - {name: drone_south, vehicle: multirotor, position_m: [0, -3, 1.2]}
  - {name: drone_north, vehicle: multirotor, position_m: [0, 3, 1.2]}
mission:
  behaviour: go_to
  goals_m: {rover_west: [3, 0], rover_east: [-3, 0], drone_south: [0, 3], drone_north: [0, -3]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 0.4, by_s: 25}
duration_s: 30
