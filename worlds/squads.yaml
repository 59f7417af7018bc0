file_version: 1
name: squads
description: Forty-eight rovers in six squads, each with its own log, share six docks; one squad is cut off for two barriers, and two lose a voter each.
bounds_m: [[-13.5, -7.5], [13.5, 7.5]]
radio:
  range_m: 8.0
  loss: 0.1
  delay_s: 0.05
  partitions:
    - {from_s: 20, until_s: 41, groups: [[f]]}
robots:
  - {group: a, vehicle: rover, count: 8, spawn: {polygon_m: [[-13, 0.8], [-5.5, 0.8], [-5.5, 7], [-13, 7]], spacing_m: 1.2}}
  - {group: b, vehicle: rover, count: 8, spawn: {polygon_m: [[-3.5, 0.8], [3.5, 0.8], [3.5, 7], [-3.5, 7]], spacing_m: 1.2}}
  - {group: c, vehicle: rover, count: 8, spawn: {polygon_m: [[5.5, 0.8], [13, 0.8], [13, 7], [5.5, 7]], spacing_m: 1.2}}
  - {group: d, vehicle: rover, count: 8, spawn: {polygon_m: [[-13, -7], [-5.5, -7], [-5.5, -0.8], [-13, -0.8]], spacing_m: 1.2}}
  - {group: e, vehicle: rover, count: 8, spawn: {polygon_m: [[-3.5, -7], [3.5, -7], [3.5, -0.8], [-3.5, -0.8]], spacing_m: 1.2}}
  - {group: f, vehicle: rover, count: 8, spawn: {polygon_m: [[5.5, -7], [13, -7], [13, -0.8], [5.5, -0.8]], spacing_m: 1.2}}
mission: {behaviour: patrol, points_m: [[-12, 7], [-6, 7], [0, 7], [6, 7], [12, 7], [12, -7], [6, -7], [0, -7], [-6, -7], [-12, -7]]}
agreement:
  permits: {lease_s: 12, renew_s: 1, delay_s: 2}
  jobs:
    - {name: report, every_s: 10, missed: each}
    - {name: weather, every_s: 15, missed: each}
    - {name: backup, every_s: 20, missed: each}
squads: {size: 8, barrier_s: 12}
battery: {capacity_j: 900, idle_w: 1, motion_j_m: 5, charge_w: 60, start: {a_3: 0.45, b_3: 0.45, c_3: 0.45, d_3: 0.45, e_3: 0.45, f_3: 0.45, a_4: 0.55, c_4: 0.55}}
docks:
  - {name: dock_a, position_m: [-9, 4], reach_m: 1.0, power_w: 50}
  - {name: dock_b, position_m: [0, 4], reach_m: 1.0, power_w: 50}
  - {name: dock_c, position_m: [9, 4], reach_m: 1.0, power_w: 50}
  - {name: dock_d, position_m: [-9, -4], reach_m: 1.0, power_w: 50}
  - {name: dock_e, position_m: [0, -4], reach_m: 1.0, power_w: 50}
  - {name: dock_f, position_m: [9, -4], reach_m: 1.0, power_w: 50}
faults: [{robot: a_5, crash_s: 15}, {robot: d_5, crash_s: 17}]
expect:
  {connected: true, links_kept: true, contacts: 0, inside_fence: true, one_log: true, run_dry: 0, over_places: 0, stale_charges: 0, patrol_within_s: 55, barriers_at_least: 4, jobs_within_s: 8}
control: {rate_hz: 10, lost_after_s: 4, max_age_s: 0.5}
duration_s: 62
