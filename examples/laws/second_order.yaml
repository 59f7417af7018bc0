file_version: 1
name: second_order
description: Four drones on a ring swing into a square.
bounds_m: [[-6, -6], [6, 6]]
radio: {range_m: 15, loss: 0.2}
robots:
  - {name: a, vehicle: multirotor, position_m: [3, 2.5, 1]}
  - {name: b, vehicle: multirotor, position_m: [-1, 3, 1]}
  - {name: c, vehicle: multirotor, position_m: [-3, -2, 1]}
  - {name: d, vehicle: multirotor, position_m: [1.5, -3, 1]}
mission: {behaviour: "second_order:SecondOrder", graph: ring, assist: false, slots_m: [[2, 2], [-2, 2], [-2, -2], [2, -2]]}
expect: {connected: true, contacts: 0}
duration_s: 16
