file_version: 1
name: traitors
description: Nine rovers each propose a meeting point; two are Byzantine and try to draw the others away. With W-MSR the others meet within the range of the honest proposals.
bounds_m: [[-12, -8], [12, 8]]
radio: {range_m: 6.0, loss: 0.2, delay_s: 0.05}
robots:
  - {name: rover_1, vehicle: rover, position_m: [-6.0, -2.5]}
  - {name: rover_2, vehicle: rover, position_m: [-6.0, 0.0]}
  - {name: rover_3, vehicle: rover, position_m: [-6.0, 2.5]}
  - {name: rover_4, vehicle: rover, position_m: [-3.5, -2.5]}
  - {name: rover_5, vehicle: rover, position_m: [-3.5, 0.5]}
  - {name: rover_6, vehicle: rover, position_m: [-3.5, 2.5]}
  - {name: rover_7, vehicle: rover, position_m: [-1.0, -2.5]}
  - {name: traitor_1, vehicle: rover, position_m: [-1.0, 0.0]}
  - {name: traitor_2, vehicle: rover, position_m: [-1.0, 2.5]}
mission: {behaviour: rendezvous, agreed_goal: meeting}
quantities:
  - {name: meeting, unit: m, law: resilient, source: position, liars: 2}
lies:
  - {robot: traitor_1, quantity: meeting, kind: constant, value: [10, 6]}
  - {robot: traitor_2, quantity: meeting, kind: ramp, value: [0, 0], rate_per_s: [0.3, 0.2]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 2.5, agreed_within: {meeting: 0.01}, honest_range: [meeting], by_s: 50}
duration_s: 60
