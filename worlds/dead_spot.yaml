file_version: 1
name: dead_spot
description: Two rovers with lidars fetch loads from behind a rack, where the Wi-Fi does not reach.
bounds_m: [[-1, -4], [12, 4]]
obstacles:
  - {polygon_m: [[5, -1.2], [6, -1.2], [6, 1.2], [5, 1.2]], height_m: 2.0}
vehicles:
  cart: {kind: rover, like: jackal, speed_m_s: 0.85, localisation_m: [0.05, 0], scanner: {range_m: 6}}
radio: {range_m: 5.0, loss: 0.1, access_points_m: [[0, 0]]}
control: {rate_hz: 10, separation: scanner}
robots:
  - {name: server, vehicle: rover, position_m: [-0.4, 0]}  # a stationary computer
  - {name: cart_1, vehicle: cart, position_m: [1, 2]}
  - {name: cart_2, vehicle: cart, position_m: [1, -2]}
mission: {behaviour: tasks, base: server}
agreement: {voters: [server]}
tasks:
  - {name: bolts, stops: [{at_m: [8, 1.5], action: load}, {at_m: [3, -2.5], action: unload}]}
  - {name: nuts, stops: [{at_m: [10, -1.5], action: load}, {at_m: [3, 2.5], action: unload}]}
expect: {contacts: 0, inside_fence: true, tasks_done: 2}
duration_s: 80
