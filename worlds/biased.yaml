file_version: 1
name: biased
description: One of six drones has an altimeter bias of 1.2 m. Proportional action leaves a steady-state disagreement about the altitude; integral action removes it.
bounds_m: [[-8, -5], [8, 5]]
altitude_m: [0.3, 3.0]
radio: {range_m: 5.0, loss: 0.1}
robots:
  - {name: drone_1, vehicle: multirotor, position_m: [-5.0, 0.0, 1.5]}
  - {name: drone_2, vehicle: multirotor, position_m: [-3.0, 2.0, 1.5]}
  - {name: drone_3, vehicle: multirotor, position_m: [-3.0, -2.0, 1.5]}
  - {name: drone_4, vehicle: multirotor, position_m: [0.0, 1.5, 1.5]}
  - {name: drone_5, vehicle: multirotor, position_m: [0.0, -1.5, 1.5]}
  - {name: drone_6, vehicle: multirotor, position_m: [3.0, 0.0, 1.5]}
mission: {behaviour: rendezvous, goal_m: [4, 0]}
quantities:
  - {name: level_p, unit: m, law: proportional, source: altitude, biases: {drone_6: 1.2}, leak_1_s: 1.0}
  - {name: level_pi, unit: m, law: integral, source: altitude, biases: {drone_6: 1.2}, leak_1_s: 1.0}
# The biased drone's steady-state offset is 1.2 m / (6 + 1) = 0.17 m on the complete graph, and larger otherwise.
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 2.0, apart_by: {level_p: 0.15}, agreed_within: {level_pi: 0.01}, by_s: 40}
duration_s: 45
