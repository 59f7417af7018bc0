file_version: 1
name: docks
description: Ten patrolling rovers lease two docks through the replicated log; one fails while charging and one is cut off on a dock, but no dock exceeds its capacity.
bounds_m: [[-7, -5], [7, 5]]
radio:
  range_m: 14.0
  loss: 0.1
  delay_s: 0.05
  partitions:
    - {from_s: 13, until_s: 43, groups: [[cut]]}
robots:
  - {name: mortal, vehicle: rover, position_m: [-3, -2]}
  - {name: cut, vehicle: rover, position_m: [3, -2]}
  - {group: rover, vehicle: rover, count: 8, spawn: {polygon_m: [[-5, 1.5], [5, 1.5], [5, 4], [-5, 4]], spacing_m: 1.0}}
mission: {behaviour: patrol, points_m: [[5, -3.5], [5, 0], [5, 3.5], [0, 3.5], [-5, 3.5], [-5, 0], [-5, -3.5], [0, -3.5]]}
agreement:
  voters: [rover_1, rover_2, rover_3, rover_4, rover_5]
  permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}
battery:
  {capacity_j: 400, idle_w: 1, motion_j_m: 5, charge_w: 50, start: {mortal: 0.35, cut: 0.35, rover_1: 0.52, rover_2: 0.58, rover_3: 0.64, rover_4: 0.7, rover_5: 0.76, rover_6: 0.82, rover_7: 0.9}}
docks:
  - {name: west, position_m: [-2.4, 0], reach_m: 1.4, places: 2, power_w: 25}
  - {name: east, position_m: [2.4, 0], reach_m: 1.4, places: 2, power_w: 25}
faults: [{robot: mortal, crash_s: 13, restart_s: 45}]
expect:
  {connected: true, links_kept: true, contacts: 0, inside_fence: true, one_log: true, run_dry: 0, over_places: 0, stale_charges: 0, permit_back_s: 20, patrol_within_s: 75}
control: {rate_hz: 10, lost_after_s: 4, max_age_s: 0.5}
duration_s: 100
