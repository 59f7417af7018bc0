file_version: 1
name: power
description: Twelve robots share a limited charger by price. Despite packet loss, two failures and one restart, the total draw never exceeds the limit.
bounds_m: [[-8, -6], [8, 6]]
altitude_m: [0.3, 3.0]
radio: {range_m: 7.0, loss: 0.3, delay_s: 0.1, jitter_s: 0.1}
battery: {capacity_j: 20000, idle_w: 2, motion_j_m: 5, charge_w: 25, start: {hungry: 0.1, tired: 0.4, fresh: 0.8}}
robots:
  - {group: hungry, vehicle: rover, count: 4, spawn: {polygon_m: [[-4.5, -3], [-0.5, -3], [-0.5, 3], [-4.5, 3]], spacing_m: 1.0}}
  - {group: tired, vehicle: multirotor, count: 4, spawn: {polygon_m: [[-4.5, -3], [-0.5, -3], [-0.5, 3], [-4.5, 3]], spacing_m: 1.0, altitude_m: 1.0}}
  - {group: fresh, vehicle: rover, count: 4, spawn: {polygon_m: [[-4.5, -3], [-0.5, -3], [-0.5, 3], [-4.5, 3]], spacing_m: 1.0}}
mission: {behaviour: rendezvous, goal_m: [2, 0]}
faults: [{robot: hungry_2, crash_s: 14}, {robot: hungry_3, crash_s: 15, restart_s: 19}]
choices:
  - {name: charge, kind: power, unit: W, limit_w: 90, charger_m: [2, 0], reach_m: 4.5, urgency: {tired: 1.2}, saturation_1_w: 0.015, ramp_w_s: 10}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 4.0, by_s: 30, overloaded: false, chosen_within: {charge: 0.1}, chosen_after_s: 14, run_dry: 0}
duration_s: 38
