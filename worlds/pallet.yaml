file_version: 1
name: pallet
description: A pallet that is not on the map closes the near aisle. Two rovers with scanners take the other aisle.
bounds_m: [[-6, -2], [6, 5]]
radio: {range_m: 8.0, loss: 0.2, delay_s: 0.1}
vehicles:
  lidar_rover: {kind: rover, like: rover, scanner: {range_m: 5.0, field_of_view_rad: 4.71, beams: 270, rate_hz: 5}}
obstacles:
  - polygon_m: [[-2, -2], [2, -2], [2, -1], [-2, -1]]
  - polygon_m: [[-2, 1], [2, 1], [2, 2], [-2, 2]]
  - {polygon_m: [[-0.4, -0.6], [0.4, -0.6], [0.4, 0.6], [-0.4, 0.6]], known: false}
  - {polygon_m: [[2.6, 3.4], [3.2, 3.4], [3.2, 4.0], [2.6, 4.0]], known: false}
robots:
  - {name: rover_1, vehicle: lidar_rover, position_m: [-3.5, 0]}
  - {name: rover_2, vehicle: lidar_rover, position_m: [-5, -0.5]}
mission:
  behaviour: go_to
  goals_m: {rover_1: [5, -0.5], rover_2: [3.5, 0]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 0.3}
duration_s: 28
