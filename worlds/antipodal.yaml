file_version: 1
name: antipodal
description: Twenty robots on a circle, alternating multirotors and rovers, cross to the opposite side simultaneously.
bounds_m: [[-8, -8], [8, 8]]
radio: {range_m: 6.5, loss: 0.1, delay_s: 0.05}
robots:
  - {name: r1, vehicle: rover, position_m: [4, 0], heading_rad: 3.142}
  - {name: r2, vehicle: multirotor, position_m: [3.804, 1.236, 1.2]}
  - {name: r3, vehicle: rover, position_m: [3.236, 2.351], heading_rad: 3.77}
  - {name: r4, vehicle: multirotor, position_m: [2.351, 3.236, 1.2]}
  - {name: r5, vehicle: rover, position_m: [1.236, 3.804], heading_rad: 4.398}
  - {name: r6, vehicle: multirotor, position_m: [0, 4, 1.2]}
  - {name: r7, vehicle: rover, position_m: [-1.236, 3.804], heading_rad: 5.027}
  - {name: r8, vehicle: multirotor, position_m: [-2.351, 3.236, 1.2]}
  - {name: r9, vehicle: rover, position_m: [-3.236, 2.351], heading_rad: 5.655}
  - {name: r10, vehicle: multirotor, position_m: [-3.804, 1.236, 1.2]}
  - {name: r11, vehicle: rover, position_m: [-4, 0], heading_rad: 0}
  - {name: r12, vehicle: multirotor, position_m: [-3.804, -1.236, 1.2]}
  - {name: r13, vehicle: rover, position_m: [-3.236, -2.351], heading_rad: 0.628}
  - {name: r14, vehicle: multirotor, position_m: [-2.351, -3.236, 1.2]}
  - {name: r15, vehicle: rover, position_m: [-1.236, -3.804], heading_rad: 1.257}
  - {name: r16, vehicle: multirotor, position_m: [0, -4, 1.2]}
  - {name: r17, vehicle: rover, position_m: [1.236, -3.804], heading_rad: 1.885}
  - {name: r18, vehicle: multirotor, position_m: [2.351, -3.236, 1.2]}
  - {name: r19, vehicle: rover, position_m: [3.236, -2.351], heading_rad: 2.513}
  - {name: r20, vehicle: multirotor, position_m: [3.804, -1.236, 1.2]}
mission:
  behaviour: go_to
  goals_m:
    r1: [-4, 0]
    r2: [-3.804, -1.236]
    r3: [-3.236, -2.351]
    r4: [-2.351, -3.236]
    r5: [-1.236, -3.804]
    r6: [0, -4]
    r7: [1.236, -3.804]
    r8: [2.351, -3.236]
    r9: [3.236, -2.351]
    r10: [3.804, -1.236]
    r11: [4, 0]
    r12: [3.804, 1.236]
    r13: [3.236, 2.351]
    r14: [2.351, 3.236]
    r15: [1.236, 3.804]
    r16: [0, 4]
    r17: [-1.236, 3.804]
    r18: [-2.351, 3.236]
    r19: [-3.236, 2.351]
    r20: [-3.804, 1.236]
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 0.4, by_s: 55}
duration_s: 60
