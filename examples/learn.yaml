file_version: 1
name: learn
description: Four drones swap sides around a pillar, by a policy that learn.py has trained.
bounds_m: [[-6, -6], [6, 6]]
obstacles:
  - {polygon_m: [[-0.8, -0.8], [0.8, -0.8], [0.8, 0.8], [-0.8, 0.8]], height_m: 10}
radio: {range_m: 10, loss: 0.2, delay_s: 0.1}
control: {rate_hz: 10}
robots:
  - {name: west, vehicle: multirotor, position_m: [-3.5, 0, 1.5]}
  - {name: east, vehicle: multirotor, position_m: [3.5, 0, 1.5]}
  - {name: south, vehicle: multirotor, position_m: [0, -3.5, 1.5]}
  - {name: north, vehicle: multirotor, position_m: [0, 3.5, 1.5]}
mission:
  behaviour: "learn:Learned"
  goals_m: {west: [3.5, 0], east: [-3.5, 0], south: [0, 3.5], north: [0, -3.5]}
expect: {connected: true, links_kept: true, contacts: 0, arrived_within_m: 0.5, by_s: 15}
duration_s: 15
