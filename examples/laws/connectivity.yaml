file_version: 1
name: connectivity
description: Five drones spread out until the algebraic connectivity that they estimate is 0.5.
bounds_m: [[-8, -8], [8, 8]]
radio: {range_m: 15, loss: 0.2}
robots:
  - {name: a, vehicle: multirotor, position_m: [-2.2, 0, 1]}
  - {name: b, vehicle: multirotor, position_m: [-1, 0.8, 1]}
  - {name: c, vehicle: multirotor, position_m: [0, -0.5, 1]}
  - {name: d, vehicle: multirotor, position_m: [1.2, 0.6, 1]}
  - {name: e, vehicle: multirotor, position_m: [2.2, -0.4, 1]}
mission: {behaviour: "connectivity:Connectivity", assist: false}
expect: {connected: true, contacts: 0}
duration_s: 30
