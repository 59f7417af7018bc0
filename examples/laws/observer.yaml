file_version: 1
name: observer
description: Three drones in a line estimate the velocity of the first, and follow it.
bounds_m: [[-6, -4], [10, 5]]
radio: {range_m: 15, loss: 0.2}
robots:
  - {name: leader, vehicle: multirotor, position_m: [2, 0, 1]}
  - {name: a, vehicle: multirotor, position_m: [0, 0, 1]}
  - {name: b, vehicle: multirotor, position_m: [-2, 0, 1]}
  - {name: c, vehicle: multirotor, position_m: [-4, 0, 1]}
mission: {behaviour: "observer:Observer", graph: line, assist: false}
expect: {connected: true, contacts: 0}
duration_s: 12
