file_version: 1
name: close_formation
description: Nine Crazyflies hover 0.7 m apart, and climb and drift together in their grid.
bounds_m: [[-2, -2], [3, 2]]
altitude_m: [0.3, 2.5]
radio: {range_m: 10, loss: 0.2}
robots:
  - {name: cf1, vehicle: crazyflie, position_m: [-0.7, -0.7, 0.8]}
  - {name: cf2, vehicle: crazyflie, position_m: [0, -0.7, 0.8]}
  - {name: cf3, vehicle: crazyflie, position_m: [0.7, -0.7, 0.8]}
  - {name: cf4, vehicle: crazyflie, position_m: [-0.7, 0, 0.8]}
  - {name: cf5, vehicle: crazyflie, position_m: [0, 0, 0.8]}
  - {name: cf6, vehicle: crazyflie, position_m: [0.7, 0, 0.8]}
  - {name: cf7, vehicle: crazyflie, position_m: [-0.7, 0.7, 0.8]}
  - {name: cf8, vehicle: crazyflie, position_m: [0, 0.7, 0.8]}
  - {name: cf9, vehicle: crazyflie, position_m: [0.7, 0.7, 0.8]}
mission:
  behaviour: go_to
  goals_m:
    cf1: [0.1, -0.7, 1.8]
    cf2: [0.8, -0.7, 1.8]
    cf3: [1.5, -0.7, 1.8]
    cf4: [0.1, 0, 1.8]
    cf5: [0.8, 0, 1.8]
    cf6: [1.5, 0, 1.8]
    cf7: [0.1, 0.7, 1.8]
    cf8: [0.8, 0.7, 1.8]
    cf9: [1.5, 0.7, 1.8]
expect: {connected: true, contacts: 0, inside_fence: true, arrived_within_m: 0.1, by_s: 12}
duration_s: 14
