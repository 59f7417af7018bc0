file_version: 1
name: waypoints
description: Two Crazyflies circle each other by a timetable.
bounds_m: [[-3, -3], [3, 3]]
altitude_m: [0.3, 2.5]
radio: {range_m: 15, loss: 0.2}
robots:
  - {name: a, vehicle: crazyflie, position_m: [-1, 0, 0.8]}
  - {name: b, vehicle: crazyflie, position_m: [1, 0, 0.8]}
mission: {behaviour: "waypoints:follow", files: [waypoints.csv], assist: false, dimensions: 3}
expect: {connected: true, contacts: 0}
duration_s: 15
