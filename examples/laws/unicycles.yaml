file_version: 1
name: unicycles
description: Four TurtleBots on a ring agree on a heading.
bounds_m: [[-5, -5], [7, 7]]
radio: {range_m: 15, loss: 0.2}
robots:
  - {name: a, vehicle: turtlebot3, position_m: [1, 1], heading_rad: 1.4}
  - {name: b, vehicle: turtlebot3, position_m: [-1, 1], heading_rad: 0.9}
  - {name: c, vehicle: turtlebot3, position_m: [-1, -1], heading_rad: -0.6}
  - {name: d, vehicle: turtlebot3, position_m: [1, -1], heading_rad: 0.3}
mission: {behaviour: "unicycles:align", graph: ring, assist: false}
expect: {connected: true, contacts: 0}
duration_s: 12
