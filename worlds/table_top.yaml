file_version: 1
name: table_top
description: Twenty small robots on a table of 3.2 by 2 m cross to the opposite side, all at once.
bounds_m: [[-1.6, -1], [1.6, 1]]
radio: {range_m: 5, loss: 0.05}
robots:
  - {name: r1, vehicle: table_top, position_m: [1.3, 0], heading_rad: 3.14}
  - {name: r2, vehicle: table_top, position_m: [1.24, 0.25], heading_rad: -2.94}
  - {name: r3, vehicle: table_top, position_m: [1.05, 0.47], heading_rad: -2.72}
  - {name: r4, vehicle: table_top, position_m: [0.76, 0.65], heading_rad: -2.43}
  - {name: r5, vehicle: table_top, position_m: [0.4, 0.76], heading_rad: -2.06}
  - {name: r6, vehicle: table_top, position_m: [0, 0.8], heading_rad: -1.57}
  - {name: r7, vehicle: table_top, position_m: [-0.4, 0.76], heading_rad: -1.09}
  - {name: r8, vehicle: table_top, position_m: [-0.76, 0.65], heading_rad: -0.71}
  - {name: r9, vehicle: table_top, position_m: [-1.05, 0.47], heading_rad: -0.42}
  - {name: r10, vehicle: table_top, position_m: [-1.24, 0.25], heading_rad: -0.20}
  - {name: r11, vehicle: table_top, position_m: [-1.3, 0], heading_rad: 0.00}
  - {name: r12, vehicle: table_top, position_m: [-1.24, -0.25], heading_rad: 0.20}
  - {name: r13, vehicle: table_top, position_m: [-1.05, -0.47], heading_rad: 0.42}
  - {name: r14, vehicle: table_top, position_m: [-0.76, -0.65], heading_rad: 0.71}
  - {name: r15, vehicle: table_top, position_m: [-0.4, -0.76], heading_rad: 1.09}
  - {name: r16, vehicle: table_top, position_m: [0, -0.8], heading_rad: 1.57}
  - {name: r17, vehicle: table_top, position_m: [0.4, -0.76], heading_rad: 2.06}
  - {name: r18, vehicle: table_top, position_m: [0.76, -0.65], heading_rad: 2.43}
  - {name: r19, vehicle: table_top, position_m: [1.05, -0.47], heading_rad: 2.72}
  - {name: r20, vehicle: table_top, position_m: [1.24, -0.25], heading_rad: 2.94}
mission:
  behaviour: go_to
  goals_m:
    r1: [-1.3, 0]
    r2: [-1.24, -0.25]
    r3: [-1.05, -0.47]
    r4: [-0.76, -0.65]
    r5: [-0.4, -0.76]
    r6: [0, -0.8]
    r7: [0.4, -0.76]
    r8: [0.76, -0.65]
    r9: [1.05, -0.47]
    r10: [1.24, -0.25]
    r11: [1.3, 0]
    r12: [1.24, 0.25]
    r13: [1.05, 0.47]
    r14: [0.76, 0.65]
    r15: [0.4, 0.76]
    r16: [0, 0.8]
    r17: [-0.4, 0.76]
    r18: [-0.76, 0.65]
    r19: [-1.05, 0.47]
    r20: [-1.24, 0.25]
expect: {connected: true, contacts: 0, inside_fence: true, arrived_within_m: 0.1, by_s: 70}
duration_s: 70
